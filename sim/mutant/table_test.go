package main

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

const sourceRoot = "../../internal"

// TestMutantsFit: each mutant still matches the source, and the packages that it edits pass the type checker.
func TestMutantsFit(t *testing.T) {
	seedtest.Long(t)
	fset := token.NewFileSet()
	checker := types.Config{Importer: simulatorImporter(t, fset)}
	for _, m := range slices.Concat(mutants, daemonMutants) {
		texts, err := m.plant(sourceRoot)
		if err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
		dirs := map[string]bool{}
		for file := range texts {
			dirs[path.Dir(file)] = true
		}
		for dir := range dirs {
			files, err := parseMutated(fset, dir, texts)
			if err == nil {
				_, err = checker.Check("srr/internal/"+dir, fset, files, nil)
			}
			if err != nil {
				t.Errorf("%s: %v", m.name, err)
			}
		}
	}
}

// simulatorImporter imports the compiled packages that the simulators depend on.
func simulatorImporter(t *testing.T, fset *token.FileSet) types.Importer {
	roots := []string{"./hunt", "srr/internal/status/simulation", "srr/sim/leases", "srr/sim/resets", "srr/internal/daemon"}
	args := append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, roots...)
	out, err := exec.CommandContext(t.Context(), "go", args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[pkg] = file
	}
	return importer.ForCompiler(fset, "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(exports[pkg]) })
}

// parseMutated parses a package below sourceRoot, with texts in place of the files that they name.
func parseMutated(fset *token.FileSet, dir string, texts map[string]string) (files []*ast.File, err error) {
	pkg, err := build.ImportDir(path.Join(sourceRoot, dir), 0)
	if err != nil {
		return nil, err
	}
	for _, name := range pkg.GoFiles {
		var source any
		if text, mutated := texts[path.Join(dir, name)]; mutated {
			source = text
		}
		f, err := parser.ParseFile(fset, path.Join(sourceRoot, dir, name), source, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}
