package guest

import (
	"bytes"
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// tree is a directory with unpacked packages.
type tree string

func (t tree) path(name string) string { return filepath.Join(string(t), name) }

// libraryDirs are where the loader looks.
var libraryDirs = []string{"lib/x86_64-linux-gnu", "usr/lib/x86_64-linux-gnu", "usr/lib/x86_64-linux-gnu/frr"}

// libraries collects the shared libraries that a program or library needs, transitively.
func (t tree) libraries(name string, known map[string]bool) error {
	f, err := elf.Open(t.path(name))
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	defer f.Close()
	needed, err := f.ImportedLibraries()
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
next:
	for _, library := range needed {
		for _, dir := range libraryDirs {
			file := filepath.Join(dir, library)
			if _, err := os.Stat(t.path(file)); err != nil {
				continue
			}
			if !known[file] {
				known[file] = true
				if err := t.libraries(file, known); err != nil {
					return err
				}
			}
			continue next
		}
		return fmt.Errorf("find %s, which %s needs: it is in no package", library, name)
	}
	return nil
}

// modules lists the files of kernel modules, each after those that it needs. Built-in ones have none.
func (t tree) modules(wanted ...string) (files []string, err error) {
	found := map[string]string{} // file by the module's name
	err = filepath.Walk(t.path("lib/modules"), func(path string, _ os.FileInfo, err error) error {
		if name, is := moduleName(path); is {
			found[name] = strings.TrimPrefix(path, string(t)+"/")
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("look for kernel modules: %w", err)
	}
	known, err := t.builtinModules()
	if err != nil {
		return nil, err
	}
	var add func(name string) error
	add = func(name string) error {
		if known[name] {
			return nil
		}
		known[name] = true
		needs, err := t.moduleNeeds(found[name])
		if err != nil {
			return fmt.Errorf("read kernel module %s: %w", name, err)
		}
		for _, need := range needs {
			if err := add(need); err != nil {
				return err
			}
		}
		files = append(files, found[name])
		return nil
	}
	for _, name := range wanted {
		if err := add(name); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// builtinModules returns the names of the modules that are part of the kernel.
func (t tree) builtinModules() (map[string]bool, error) {
	lists, err := filepath.Glob(t.path("lib/modules/*/modules.builtin"))
	if err != nil {
		return nil, err
	}
	builtin := map[string]bool{}
	for _, list := range lists {
		text, err := os.ReadFile(list)
		if err != nil {
			return nil, err
		}
		for file := range strings.FieldsSeq(string(text)) {
			name, _ := moduleName(file)
			builtin[name] = true
		}
	}
	return builtin, nil
}

// moduleName returns the name of the module in a file, and whether the file is one.
func moduleName(file string) (string, bool) {
	name, is := strings.CutSuffix(filepath.Base(file), ".ko")
	return strings.ReplaceAll(name, "-", "_"), is
}

// moduleNeeds reads a module's dependencies from its section .modinfo.
func (t tree) moduleNeeds(file string) ([]string, error) {
	f, err := elf.Open(t.path(file))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info := f.Section(".modinfo")
	if info == nil {
		return nil, fmt.Errorf("%s is no kernel module", file)
	}
	data, err := info.Data()
	if err != nil {
		return nil, err
	}
	for line := range bytes.SplitSeq(data, []byte{0}) {
		if needs, is := strings.CutPrefix(string(line), "depends="); is && needs != "" {
			return strings.Split(strings.ReplaceAll(needs, "-", "_"), ","), nil
		}
	}
	return nil, nil
}
