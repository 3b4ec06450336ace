package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"srr/internal/agent/kinds"
)

// proposal matches the replacement that a hint suggests.
var proposal = regexp.MustCompile(`(?:write (?:a unit: )?|own: |mean ")(\[.*\]|\{.*?\}|[^ ,";]+|"[^"]+")`)

// TestHintsTypedBack: the replacement that a hint suggests is valid.
func TestHintsTypedBack(t *testing.T) {
	looks := prober(func(_ context.Context, a kinds.Spec) error {
		if a.Kind == "run" {
			if _, err := os.Stat(a.Run[0]); err != nil {
				return fmt.Errorf("%s: %w", a.Run[0], fs.ErrNotExist)
			}
		}
		return nil
	})
	for _, c := range []struct{ line, wrong string }{
		{"run: %s", "[/bin/sleep infinity]"},
		{"run: %s", "[sleep infinity 7]"},
		{"run: [%s, infinity]", "sleep"},
		{"run: %s", "/bin/sleep 7"},
		{"run: %s", "\"/bin/sh -c 'sleep 7'\""},
		{"addresses: %s", "198.51.100.3, 198.51.100.4"},
		{"depends-on: %s", "\"web,app\""},
		{"run: [/bin/sleep, %s]", "7"},
		{"check: {command: %s}", "[/bin/test -e /]"},
		{"unit: %s", "nginx"},
		{"preference: %s", "0100"},
		{"dead-after: %s", "60"},
		{"dead-after: %s", "5100ms"},
		{"depends-on: %s", "web"},
		{"critical: %s", "yes"},
		{"on-medium-loss: %s", "go"},
		{"scope: %s", "area"},
		{"activate: %s", "atuo"},
	} {
		load := func(value string) Problems {
			addresses := "addresses: [198.51.100.2]\n    "
			if strings.HasPrefix(c.line, "addresses") {
				addresses = ""
			}
			inDir(t, head+"groups: {g: {}}\nservices:\n  web: {addresses: [198.51.100.1]}\n  app: {addresses: [198.51.100.5]}\n  a:\n    "+addresses+fmt.Sprintf(c.line, value)+"\n")
			loaded, err := Load(t.Context(), "srr.yaml", Source{Prober: looks})
			if ps, bad := errors.AsType[Problems](err); bad {
				return ps
			}
			return loaded.Warnings
		}
		was := load(c.wrong)
		if len(was) == 0 {
			t.Errorf("%s %s: nothing is wrong", c.line, c.wrong)
			continue
		}
		m := proposal.FindStringSubmatch(was[0].Hint)
		if m == nil {
			t.Errorf("%s %s: no proposal in %q", c.line, c.wrong, was[0].Hint)
			continue
		}
		for _, p := range load(m[1]) {
			if p.Message == was[0].Message || p.Position == was[0].Position {
				t.Errorf("%s %s: typed %s: %v", c.line, c.wrong, m[1], p)
			}
		}
	}
}

// TestUTF16: Windows editors may save as UTF-16. Without medium, the local ospfd is used.
func TestUTF16(t *testing.T) {
	inDir(t, head)
	want := mustLoad(t)
	for _, big := range []bool{false, true} {
		var b strings.Builder
		for _, u := range utf16.Encode([]rune("\ufeff" + strings.Replace(head, "medium: {}\n", "# für uns\r\n", 1))) {
			if big {
				b.Write([]byte{byte(u >> 8), byte(u)})
			} else {
				b.Write([]byte{byte(u), byte(u >> 8)})
			}
		}
		write(t, "srr.yaml", b.String())
		if c := mustLoad(t); c.Cluster != "shop" || c.Medium != want.Medium {
			t.Errorf("big-endian %t: %+v", big, c)
		}
	}
}
