package config

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Try loads the configuration at path with text in place of one file: the file of that name in conf.d if it exists,
// else the main file. Nothing is written, and agents are not validated. Errors are those of Load.
func Try(path, name string, text []byte) (*Config, error) {
	return load(context.Background(), path, nil, Overlay{replaced(path, name): text})
}

func replaced(path, name string) string {
	if name == "" || name != filepath.Base(name) || strings.HasPrefix(name, ".") {
		return path
	}
	file := filepath.Join(ConfDir(path), name)
	if _, err := os.Lstat(file); errors.Is(err, fs.ErrNotExist) {
		return path
	}
	return file
}
