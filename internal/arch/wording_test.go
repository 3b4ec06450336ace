package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mayMatchMessages lists the files that may search a message, and whose wording they look for.
var mayMatchMessages = map[string]string{
	"agent/container/stop.go": "Podman",
	"cli/run.go":              "cobra",
}

// messageFields are the names of the fields that hold text for people, in lower case.
var messageFields = []string{
	"text", "message", "detail", "reason", "holdreason", "endreason", "why", "problem", "advice", "fault", "ended", "unfit", "waits", "action",
}

// searches are the functions of package strings that look for their second argument in the first.
var searches = []string{
	"Contains", "HasPrefix", "HasSuffix", "Index", "LastIndex", "Cut", "CutPrefix", "CutSuffix", "TrimPrefix", "TrimSuffix", "Replace", "ReplaceAll",
}

// TestNoBranchOnWording finds the usual ways to depend on the wording of a message: searching the text of an error or a
// message field for words, or comparing it with a sentence. It does not follow a message through variables.
func TestNoBranchOnWording(t *testing.T) {
	fset := token.NewFileSet()
	err := filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, "../")
		isTest := strings.HasSuffix(name, "_test.go") || strings.HasSuffix(filepath.Dir(name), "test")
		if err != nil || filepath.Ext(name) != ".go" || isTest || mayMatchMessages[name] != "" {
			return err
		}
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			if dependsOnWording(n) {
				t.Errorf("%s depends on the wording of a message: use a type or a code, or package compat for an older version", fset.Position(n.Pos()))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

var (
	word     = regexp.MustCompile(`[a-z]{2}`) // a placeholder has only capitals
	sentence = regexp.MustCompile(`\w \w`)
)

func dependsOnWording(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		if !isSearch(n) {
			return false
		}
		text, wanted := n.Args[0], n.Args[1]
		return isErrorText(wanted) || isMessage(text) && isLiteral(wanted, word)
	case *ast.BinaryExpr:
		return (n.Op == token.EQL || n.Op == token.NEQ) && isMessage(n.X) && isLiteral(n.Y, sentence)
	}
	return false
}

func isSearch(call *ast.CallExpr) bool {
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	pkg, ok := f.X.(*ast.Ident)
	return ok && pkg.Name == "strings" && slices.Contains(searches, f.Sel.Name)
}

func isMessage(e ast.Expr) bool {
	field, ok := e.(*ast.SelectorExpr)
	return ok && slices.Contains(messageFields, strings.ToLower(field.Sel.Name)) || isErrorText(e)
}

// isErrorText reports whether e has the form x.Error().
func isErrorText(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	return ok && method.Sel.Name == "Error" && len(call.Args) == 0
}

func isLiteral(e ast.Expr, pattern *regexp.Regexp) bool {
	literal, ok := e.(*ast.BasicLit)
	return ok && pattern.MatchString(literal.Value)
}
