package arch

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// floors are the files of the core, from the roof of each package to its ground: a file calls
// nothing of one that stands before it.
var floors = map[string]string{
	"node/membership": `
		show configure reach record forget
		confirmation identity absence hold network address unit view`,
	"node": `
		adopt snapshot explain command output node input confirm
		last_resort move
		activate starting started stopping configure restore
		rules estranged failback overlap handover judge standing differs view
		duplicate medium others inform
		records evidence intent gate lease renamed orphan superseded copy announce
		instance standby alarms probe weight unit calls check
		saved flood members complaint schedule journal words`,
}

// foundation are the packages that the core decides with. Their files have no order.
var foundation = []string{"service", "node/selection", "lease"}

const (
	maxFields      = 20 // of a struct of the core
	maxRecordFiles = 8  // that one record of another node runs through
)

// function is one of the core, and what it calls there.
type function struct {
	file  string // package/name, without .go
	calls map[string]bool
}

// core returns the functions of the core by their full names, and its structs with the number of
// their fields.
func core(t *testing.T) (map[string]*function, map[string]int) {
	t.Helper()
	out, err := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles", module+"node").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	type compiled struct {
		ImportPath, Dir, Export string
		GoFiles                 []string
	}
	exports := map[string]string{}
	functions, structs := map[string]*function{}, map[string]int{}
	fset := token.NewFileSet()
	from := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); {
		var p compiled
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		name := strings.TrimPrefix(p.ImportPath, module)
		if _, layered := floors[name]; !layered && !slices.Contains(foundation, name) {
			continue
		}
		var files []*ast.File
		for _, f := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, f), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		info := &types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
		if _, err := (&types.Config{Importer: from}).Check(p.ImportPath, fset, files, info); err != nil {
			t.Fatal(err)
		}
		for i, file := range files {
			read(file, info, name+"/"+strings.TrimSuffix(p.GoFiles[i], ".go"), functions, structs)
		}
	}
	return functions, structs
}

// read notes what a file declares. What a variable is set to belongs to the file as a whole.
func read(file *ast.File, info *types.Info, name string, functions map[string]*function, structs map[string]int) {
	for _, d := range file.Decls {
		f := &function{name, map[string]bool{}}
		if fd, ok := d.(*ast.FuncDecl); ok {
			functions[info.Defs[fd.Name].(*types.Func).FullName()] = f
		} else {
			functions[fmt.Sprint(name, " ", d.Pos())] = f
		}
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Ident:
				if callee, ok := info.Uses[n].(*types.Func); ok {
					f.calls[callee.Origin().FullName()] = true
				}
			case *ast.TypeSpec:
				if s, ok := n.Type.(*ast.StructType); ok {
					structs[name+" "+n.Name.Name] = s.Fields.NumFields()
				}
			}
			return true
		})
	}
}

// TestFloors: what lies deeper in a package calls nothing above it.
func TestFloors(t *testing.T) {
	functions, _ := core(t)
	floor := map[string]int{}
	for pkg, files := range floors {
		for i, f := range strings.Fields(files) {
			floor[pkg+"/"+f] = i + 1
		}
	}
	for name, f := range functions {
		if slices.Contains(foundation, filepath.Dir(f.file)) {
			continue
		}
		if floor[f.file] == 0 {
			t.Errorf("%s.go is on no floor: add it where it belongs", f.file)
		}
		for callee := range f.calls {
			if c := functions[callee]; c != nil && filepath.Dir(c.file) == filepath.Dir(f.file) && floor[c.file] < floor[f.file] {
				t.Errorf("%s in %s.go calls %s in %s.go, which lies above it", name, f.file, callee, c.file)
			}
		}
	}
}

// TestSmallStructs: who has more than twenty fields has more than one subject.
func TestSmallStructs(t *testing.T) {
	_, structs := core(t)
	for name, fields := range structs {
		if fields > maxFields {
			t.Errorf("%s has %d fields, more than %d", name, fields, maxFields)
		}
	}
}

// TestRecordPath: what another node says can be followed until it is in the view. What this node
// does about it begins anew at Node.react, and is not counted.
func TestRecordPath(t *testing.T) {
	functions, _ := core(t)
	const start = "(*" + module + "node.Node).seen"
	reached, next := map[string]bool{}, []string{start}
	files := map[string]bool{}
	for len(next) > 0 {
		name := next[0]
		f := functions[name]
		if next = next[1:]; f == nil || reached[name] || slices.Contains(foundation, filepath.Dir(f.file)) {
			continue
		}
		reached[name], files[f.file] = true, true
		next = slices.AppendSeq(next, maps.Keys(f.calls))
	}
	if len(files) < 2 || len(files) > maxRecordFiles {
		t.Errorf("%s touches %d files, want at most %d: %v", start, len(files), maxRecordFiles, slices.Sorted(maps.Keys(files)))
	}
}
