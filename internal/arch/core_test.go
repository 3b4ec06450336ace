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
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers lists the files of each core package from the top layer to the bottom. A file must not call into an earlier
// one.
var layers = map[string]string{
	"node/membership": `
		snapshot configure reach record expiry
		confirmation identity absence hold network address unit partition roll_call view`,
	"node": `
		doc adopt snapshot settled_address fitness explain command node audit evaluate output input confirm
		resume last_resort trial stop_failure move
		activate starting started relapse hung_stop stopping configure restore stray change
		rules pause restart anycast avoid peer_link rollout failback lan overlap connections handover recall ranking position takeover claim config_mismatch former_holders
		gateway voluntary_stop successor slow disruption view
		stall duplicate medium peer_events notify publish
		records connections_state evidence intent gate watchdog lease required_fencing alias orphan superseded replica announce
		instance standby alarms without_ospf roll_call probe comeback rank_check weight unit anycast_state calls check
		early_address unmount scheduled_job unit_exits saved flood members rejection objection schedule journal medium_texts`,
}

// foundation are the packages that the core builds on. Their files are not layered.
var foundation = []string{"service", "node/selection", "lease"}

// function is a function of the core, with its callees.
type function struct {
	file  string // package/name, without .go
	calls map[string]bool
}

// core returns the functions of the core by their full names.
func core(t *testing.T) map[string]*function {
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
	functions := map[string]*function{}
	fset := token.NewFileSet()
	from := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); {
		var p compiled
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		name := strings.TrimPrefix(p.ImportPath, module)
		if _, layered := layers[name]; !layered && !slices.Contains(foundation, name) {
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
			read(file, info, name+"/"+strings.TrimSuffix(p.GoFiles[i], ".go"), functions)
		}
	}
	return functions
}

// read collects the functions of a file. Calls in variable initializers are attributed to the file.
func read(file *ast.File, info *types.Info, name string, functions map[string]*function) {
	for _, d := range file.Decls {
		f := &function{name, map[string]bool{}}
		if fd, ok := d.(*ast.FuncDecl); ok {
			functions[info.Defs[fd.Name].(*types.Func).FullName()] = f
		} else {
			functions[fmt.Sprint(name, " ", d.Pos())] = f
		}
		ast.Inspect(d, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok {
				if callee, ok := info.Uses[id].(*types.Func); ok {
					f.calls[callee.Origin().FullName()] = true
				}
			}
			return true
		})
	}
}

// TestLayers checks that no file calls into a higher layer of its package.
func TestLayers(t *testing.T) {
	functions := core(t)
	layer := map[string]int{}
	for pkg, files := range layers {
		for i, f := range strings.Fields(files) {
			layer[pkg+"/"+f] = i + 1
		}
	}
	for name, f := range functions {
		if slices.Contains(foundation, filepath.Dir(f.file)) {
			continue
		}
		if layer[f.file] == 0 {
			t.Errorf("%s.go is in no layer: add it where it belongs", f.file)
		}
		for callee := range f.calls {
			if c := functions[callee]; c != nil && filepath.Dir(c.file) == filepath.Dir(f.file) && layer[c.file] < layer[f.file] {
				t.Errorf("%s in %s.go calls %s in %s.go, which lies above it", name, f.file, callee, c.file)
			}
		}
	}
}

// TestCoreDocNamesItsRules checks that each row of the tables of rules in node/doc.go names a function of the core.
func TestCoreDocNamesItsRules(t *testing.T) {
	doc, err := os.ReadFile("../node/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile(`(?m)^\t([a-z]+[A-Z]\w+)  `).FindAllStringSubmatch(string(doc), -1)
	if len(rows) == 0 {
		t.Fatal("node/doc.go lists no rule, want a table")
	}
	functions := core(t)
	for _, row := range rows {
		if functions[module+"node."+row[1]] == nil && functions["(*"+module+"node.Node)."+row[1]] == nil {
			t.Errorf("node/doc.go lists %s, want a function of that name", row[1])
		}
	}
}
