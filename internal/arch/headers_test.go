package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"testing"
)

// TestOneActionPerLine: the header of an if or switch statement may declare variables, or assign the error that it
// tests. Any other action has a line of its own.
func TestOneActionPerLine(t *testing.T) {
	fset := token.NewFileSet()
	check := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" {
			return err
		}
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			if hidesAction(header(n)) {
				t.Errorf("%s: move the statement in this header to a line of its own", fset.Position(n.Pos()))
			}
		}
		return nil
	}
	for _, dir := range []string{"cmd", "internal", "lab", "sim"} {
		if err := filepath.WalkDir(filepath.Join("../..", dir), check); err != nil {
			t.Fatal(err)
		}
	}
}

func header(n ast.Node) ast.Stmt {
	switch s := n.(type) {
	case *ast.IfStmt:
		return s.Init
	case *ast.SwitchStmt:
		return s.Init
	}
	return nil
}

func hidesAction(s ast.Stmt) bool {
	assignment, assigns := s.(*ast.AssignStmt)
	if !assigns {
		return s != nil
	}
	if assignment.Tok == token.DEFINE {
		return false
	}
	last := ""
	for _, target := range assignment.Lhs {
		variable, plain := target.(*ast.Ident)
		if !plain {
			return true
		}
		last = variable.Name
	}
	return last != "err"
}
