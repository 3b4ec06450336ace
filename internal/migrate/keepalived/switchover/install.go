package switchover

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"srr/internal/base/atomicfile"
)

// install copies the services and scripts of an import, and returns the files that it has created, also with
// an error. It replaces none.
func install(from, to string) (created []string, err error) {
	if from == "" {
		return nil, nil
	}
	if _, err := os.Stat(filepath.Join(from, "conf.d")); err != nil {
		return nil, fmt.Errorf("%w: name the directory that srrd import has written for this node", err)
	}
	if err := sameNode(from, to); err != nil {
		return nil, err
	}
	for dir, mode := range map[string]fs.FileMode{"scripts": 0o700, "conf.d": 0o600} {
		entries, err := os.ReadDir(filepath.Join(from, dir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return created, err
		}
		for _, e := range entries {
			target := filepath.Join(to, dir, e.Name())
			isNew, err := copyFile(filepath.Join(from, dir, e.Name()), target, mode)
			if err != nil {
				return created, fmt.Errorf("install %s: %w", target, err)
			}
			if isNew {
				created = append(created, target)
			}
		}
	}
	return created, nil
}

var nodeName = regexp.MustCompile(`(?m)^node:\n  name: (.*)$`)

// sameNode refuses the directory of another node, whose priorities would swap the roles. It checks only files that
// still have the importer's layout.
func sameNode(from, to string) error {
	var names []string
	for _, dir := range []string{from, to} {
		text, _ := os.ReadFile(filepath.Join(dir, "srr.yaml")) // without it there is nothing to compare
		if m := nodeName.FindSubmatch(text); m != nil {
			names = append(names, string(m[1]))
		}
	}
	if len(names) == 2 && names[0] != names[1] {
		return fmt.Errorf("%s is the import for node %s, and this is %s", from, names[0], names[1])
	}
	return nil
}

func copyFile(source, target string, mode fs.FileMode) (isNew bool, err error) {
	text, err := os.ReadFile(source)
	if err != nil {
		return false, err
	}
	switch old, err := os.ReadFile(target); {
	case err == nil && bytes.Equal(old, text):
		return false, nil
	case err == nil:
		return false, errors.New("the file exists with different content: remove it, or omit the directory to use it as it is")
	case !errors.Is(err, fs.ErrNotExist):
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return false, err
	}
	dir, err := os.OpenRoot(filepath.Dir(target))
	if err != nil {
		return false, err
	}
	defer dir.Close()
	return true, atomicfile.WriteFile(dir, filepath.Base(target), text, mode)
}
