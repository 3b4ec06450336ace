package keepalived

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"srr/internal/migrate"
)

func outline(block []*Statement) string {
	var all []string
	for _, s := range block {
		text := strings.Join(s.Words, "|")
		if s.Block != nil {
			text += "{" + outline(s.Block) + "}"
		}
		all = append(all, text)
	}
	return strings.Join(all, " ")
}

var included = memory{"d/1.conf": "one\ninclude ../e", "d/2.conf": "two", "d/.3.conf": "hidden", "e": "e", "self": "include self"}

func readText(text, id string) ([]*Statement, []Note, error) {
	files := memory{"f": text}
	maps.Copy(files, included)
	return Read(files, "f", id)
}

var readable = map[string]string{
	"a\t1 # x\n! y\nb!z":                     "a|1 b",
	`a "b # c" d\#e`:                         "a|b # c|d#e",
	"a{b 1}c\n{\nd { }}":                     "a{b|1} c{d{}}",
	`a "{ {{x}} ${y} <z> }"`:                 "a|{ {{x}} ${y} <z> }",
	"a {\ninclude d/*.conf\n}":               "a{one e two}",
	"includea d/{2,1}.conf":                  "two one e",
	`include d/[\!1].conf`:                   "two",
	"@n1 a\n@n2 b\n@^n1 c\n@^n2 d":           "a d",
	"$A=1\n$B=$A 2\n$A=3\nb $B ${A}x $A/x":   "b|3|2|3x|$A/x",
	"$A=\\\na \\\n# b\nc\n$A\nd":             "a c d",
	"a ${_INSTANCE} \"${_HASH}\"":            "a|n1|#",
	"~SEQ(I, 2) ~SEQx(J, 11, -1, 10) a$I $J": "a1|b a1|a a2|b a2|a",
	"a { auth_pass p{q}r}":                   "a{auth_pass|xxxxx}",
}

func TestRead(t *testing.T) {
	for text, want := range readable {
		if block, _, err := readText(text, "n1"); err != nil || outline(block) != want {
			t.Errorf("%q: %s, %v, want %s", text, outline(block), err, want)
		}
	}
}

var unreadable = map[string]string{
	"a\n<<<<<<< HEAD":              "f:2: a git conflict marker",
	"auth_pass {{ SECRET }}":       "f:1: a placeholder",
	"{% if a %}":                   "f:1: a placeholder",
	"priority ${P}":                "f:1: a placeholder",
	"interface <your interface>":   "f:1: a placeholder",
	"a {\nb {\n}":                  "f:1: the block that begins here is not closed",
	"{":                            "f:1: there is no keyword",
	"\xff\xfea\x00":                "f:1: the line contains a zero byte",
	"@n1 a":                        "f:1: the line depends on the node",
	"\ninclude none":               "f:2: none cannot be read",
	"include self":                 "self:1: self includes itself",
	"include d/[":                  "f:1: include: syntax error",
	"$A=$A\n$A":                    "f:2: variables are nested",
	"$A=$A $A $A $A\n$A":           "f:2: the line is longer",
	"~SEQ(I, 1, 0, 2) a":           "f:1: ~SEQ needs",
	"~LST(I, a, b) a":              "f:1: only ~SEQ",
	strings.Repeat("a {", 17):      "f:1: blocks are nested",
	strings.Repeat("SECRET ", 200): "f:1: the line is longer",
}

func TestUnreadable(t *testing.T) {
	try := func(text, want string) {
		_, _, err := readText(text, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
	for text, want := range unreadable {
		try(text, want)
	}
	// These are too slow to be seeds.
	try("~SEQ(I, 2000000000)", "more than 200000 lines")
	try(strings.Repeat("\n", maxSize+1), "larger than 4 MiB")
	try(strings.Repeat("include e\n", maxFiles), "files are included")
	try("include "+strings.Repeat("{a,b}", 40), "files are included")
}

func TestDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "copy [1]")
	for name, text := range map[string]string{"f": "include *.conf", "a.conf": "a", "b.conf/c": "c", "g": "include pipe", "h": "include loop/h"} {
		if err := migrate.Write(dir, []File{{Name: name, Text: text}}, false); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600), os.Symlink(".", filepath.Join(dir, "loop"))); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"f": "a <nil>", "g": "not a regular file", "h": "nested more than 16 deep"} {
		block, _, err := Read(Disk{}, filepath.Join(dir, name), "")
		if got := fmt.Sprint(outline(block), " ", err); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func seeds(f *testing.F) (all []string) {
	archives, _ := filepath.Glob("testdata/*.txtar")
	for _, name := range archives {
		a, err := txtar.ParseFile(name)
		if err != nil {
			f.Fatal(err)
		}
		for _, file := range a.Files {
			all = append(all, string(file.Data))
		}
	}
	return all
}

// FuzzRead: the reader ends, and each statement and each error has a place.
func FuzzRead(f *testing.F) {
	for _, seed := range seeds(f) {
		f.Add(seed)
	}
	for _, table := range []map[string]string{readable, unreadable} {
		for seed := range table {
			f.Add(seed)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		block, _, err := readText(text, "n1")
		if bad, ok := errors.AsType[*Error](err); err != nil && (!ok || bad.File == "" || bad.Error() != migrate.Printable(bad.Error())) {
			t.Fatalf("%q", err)
		}
		for len(block) > 0 {
			s := block[0]
			block = append(block[1:], s.Block...)
			if len(s.Words) == 0 || s.Line == 0 {
				t.Fatalf("%+v", s)
			}
			_, _ = arguments(s.Text) // It must not panic.
		}
	})
}
