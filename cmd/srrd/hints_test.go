package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"srr/internal/cli"
	"srr/internal/config/wizard"
)

// TestHintsAreCommands: every srrctl or srrd command line in a message of the product names an existing command, with
// valid and sufficient arguments.
func TestHintsAreCommands(t *testing.T) {
	found := 0
	for _, root := range []string{"../../internal", "../../cmd"} {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(filepath.Dir(path), "test") {
				return err
			}
			files := token.NewFileSet()
			f, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for at, text := range texts(f) {
				for _, h := range hints(text) {
					found++
					if err := parseHint(h); err != nil {
						t.Errorf("%s: %q: %v", files.Position(at), h, err)
					}
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 150 {
		t.Errorf("only %d hints were found", found)
	}
}

// TestDocumentsNameCommands: the commands in the documentation exist. Those in a code block must be complete; inline
// ones may omit arguments.
func TestDocumentsNameCommands(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	internals, err := filepath.Glob("../../docs/internals/*.md")
	if err != nil {
		t.Fatal(err)
	}
	pages = append(pages, internals...)
	code := regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	found := 0
	for _, page := range append(pages, "../../README.md") {
		if name := filepath.Base(page); name == "cli.md" || name == "srrd.md" {
			continue // generated from the commands
		}
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range code.FindAllString(string(text), -1) {
			for line := range strings.Lines(strings.Trim(c, "`")) {
				for _, h := range hints(line) {
					found++
					err := parseHint(h)
					if command, _, _ := cli.Command().Find(strings.Fields(h)[1:]); !strings.HasPrefix(c, "```") && command.HasParent() {
						err = nil
					}
					if err != nil && !strings.Contains(h, "─►") { // a diagram
						t.Errorf("%s: %q: %v", filepath.Base(page), h, err)
					}
				}
			}
		}
	}
	if found < 100 {
		t.Errorf("only %d commands were found", found)
	}
}

// texts returns the string expressions of a file, with a placeholder word for each interpolated value.
func texts(f *ast.File) map[token.Pos]string {
	all := map[token.Pos]string{}
	ast.Inspect(f, func(n ast.Node) bool {
		e, is := n.(ast.Expr)
		if !is {
			return true
		}
		text, is := stringValue(e)
		if is {
			all[n.Pos()] = text
		}
		return !is
	})
	return all
}

// stringValue returns the text of an expression that contains at least one string literal.
func stringValue(e ast.Expr) (text string, is bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		if e.Kind == token.STRING {
			text, _ = strconv.Unquote(e.Value)
			return verbs.ReplaceAllString(glued.ReplaceAllString(text, "$1"), "x"), true
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			left, isLeft := stringValue(e.X)
			right, isRight := stringValue(e.Y)
			return left + right, isLeft || isRight
		}
	}
	return "x", false
}

var (
	// A verb directly after a word, as in "srrd check-config%s", may expand to nothing.
	glued = regexp.MustCompile(`([a-z])%s`)
	verbs = regexp.MustCompile(`%(\[\d\])?[-.\d]*[sdvq]`)
	hint  = regexp.MustCompile("(?:^|[^-\\w/.])(srrctl|srrd) ((?: \"[^\"]*\"|[^;:,()`'\"|<>&\\n#\\[]|:\\S)*)")
	// sentence matches prose that mentions srrd or srrctl without naming a command. It also matches a bare
	// confirm-stopped, whose arguments status.Named appends, and an --on whose command is a variable.
	sentence = regexp.MustCompile(`^(srrctl (x|and|shows|--on( x x| *$)|)|srrctl confirm-stopped\\?$|srrd *[a-z]*\.?)( |$)`)
)

func hints(text string) (all []string) {
	for _, m := range hint.FindAllStringSubmatch(text, -1) {
		c, _, _ := command().Find(strings.Fields(m[2]))
		if line := m[1] + " " + m[2]; !sentence.MatchString(line) || m[1] == "srrd" && c.HasParent() {
			all = append(all, line)
		}
	}
	return all
}

// parseHint succeeds if a prefix of the line is a valid command: prose may follow it.
func parseHint(line string) error {
	words := strings.Fields(strings.TrimRight(line, ". "))
	why := errors.New("no command")
	for n := len(words); n > 0; n-- {
		root := cli.Command()
		if words[0] == "srrd" {
			root = command()
		}
		if err := parse(root, words[1:n]); err == nil {
			return nil
		} else if n > 1 {
			why = err
		}
	}
	return why
}

func parse(root *cobra.Command, words []string) error {
	c, rest, err := root.Find(words)
	if err != nil {
		return err
	}
	if c == root || !c.Runnable() {
		return fmt.Errorf("%q is no command of %s", words, c.CommandPath())
	}
	if err := c.ParseFlags(rest); err != nil {
		return err
	}
	return errors.Join(c.ValidateArgs(c.Flags().Args()), c.ValidateRequiredFlags())
}

// TestNextCanBeTyped: the next step that init prints works verbatim in a shell.
func TestNextCanBeTyped(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "my files")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	o := wizard.Options{File: filepath.Join(dir, "srr.yaml"), Yes: true, RouterID: "10.0.0.1", VTY: dir, Service: wizard.FirstService{Name: "web", Address: "198.51.100.1"}}
	if err := wizard.Run(t.Context(), o, wizard.Env{In: strings.NewReader(""), Out: &out, Hostname: "n1"}); err != nil {
		t.Fatal(err)
	}
	_, next, _ := strings.Cut(out.String(), "\nNext:\n")
	line := regexp.MustCompile(`(?m)^  srrd (.*)$`).FindStringSubmatch(next)
	if line == nil {
		t.Fatal(next)
	}
	words, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '%s\\n' "+line[1]).Output()
	if err != nil {
		t.Fatal(err)
	}
	root := command()
	root.SetArgs(strings.Split(strings.TrimSpace(string(words)), "\n"))
	root.SetOut(t.Output())
	if err := root.Execute(); err != nil {
		t.Errorf("srrd %s: %v", line[1], err)
	}
}
