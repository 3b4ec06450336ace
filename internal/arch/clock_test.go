package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestCoreAsksItsClock checks that the core compares the present time only through timerheap.Clock, which sets the
// timer of the decision that asks.
func TestCoreAsksItsClock(t *testing.T) {
	for pkg := range layers {
		paths, _ := filepath.Glob(filepath.Join("..", pkg, "*.go"))
		if len(paths) == 0 {
			t.Fatalf("found no files of %s, want its sources", pkg)
		}
		for _, path := range paths {
			if strings.HasSuffix(path, "_test.go") {
				continue
			}
			fset := token.NewFileSet()
			file, err := parser.ParseFile(fset, path, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range timeComparisons(file) {
				t.Errorf("%s: %s sets no timer; want before or passed, or Age for an input", fset.Position(e.Pos()), types.ExprString(e))
			}
		}
	}
}

// timeComparisons returns the expressions that order the present time, or a variable derived from it, against another.
func timeComparisons(file *ast.File) (found []ast.Expr) {
	for _, d := range file.Decls {
		present := []string{"n.now.Boot", "v.clock.Now()", "n.clock.Now()"}
		mentionsPresent := func(e ast.Expr) (does bool) {
			ast.Inspect(e, func(n ast.Node) bool {
				part, isExpr := n.(ast.Expr)
				does = does || isExpr && slices.Contains(present, types.ExprString(part))
				_, isCall := n.(*ast.CallExpr)
				return !isCall // its result need not be a time
			})
			return does
		}
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for k, value := range n.Rhs {
					if n.Tok == token.DEFINE && mentionsPresent(value) {
						present = append(present, types.ExprString(n.Lhs[k]))
					}
				}
			case *ast.BinaryExpr:
				isOrder := slices.Contains([]token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ}, n.Op)
				if isOrder && mentionsPresent(n) {
					found = append(found, n)
				}
			}
			return true
		})
	}
	return found
}
