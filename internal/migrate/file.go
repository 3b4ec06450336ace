package migrate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"srr/internal/base/atomicfile"
)

// File is a file that an import writes.
type File struct {
	Name    string // a relative path
	Text    string
	Program bool
}

// Write puts files into dir. Unless replace is set, it writes nothing if one of them exists. Only their owner can read
// them, because they may hold passwords.
func Write(dir string, files []File, replace bool) error {
	for _, f := range files {
		path := filepath.Join(dir, f.Name)
		switch _, err := os.Lstat(path); {
		case err == nil && !replace:
			return fmt.Errorf("%s exists, so nothing was written: --force replaces it, --output names another directory", path)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Name)
		if err := f.write(path); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	return nil
}

func (f File) write(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	mode := fs.FileMode(0o600)
	if f.Program {
		mode = 0o700
	}
	return atomicfile.WriteFile(dir, filepath.Base(path), []byte(f.Text), mode)
}
