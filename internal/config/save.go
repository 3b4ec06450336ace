package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"srr/internal/base/atomicfile"
)

// SaveService makes text the content of conf.d/NAME.yaml beside the main file
// at path. The text must define the service name and no other; it may define
// groups. The whole configuration is checked with it first: if that fails, the
// error is of type Problems and nothing is written. No other file is touched.
func SaveService(path, name string, text []byte, prober Prober) (*Config, error) {
	c, err := CheckService(context.Background(), path, name, text, prober)
	if err != nil {
		return nil, err
	}
	err = WithConfDirLocked(path, func(root *os.Root) error {
		var file string
		if c, file, err = checkService(context.Background(), path, name, text, nil); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(root, filepath.Base(file), text, confFileMode(path)); err != nil {
			return fmt.Errorf("save service %s: %w", name, err)
		}
		return nil
	})
	return c, err
}

// CheckService is SaveService without writing anything. It validates agents until ctx ends.
func CheckService(ctx context.Context, path, name string, text []byte, prober Prober) (*Config, error) {
	c, _, err := checkService(ctx, path, name, text, prober)
	return c, err
}

func checkService(ctx context.Context, path, name string, text []byte, prober Prober) (c *Config, file string, err error) {
	if file, err = ServiceFile(path, name); err != nil {
		return nil, "", err
	}
	if c, err = load(ctx, path, prober, Overlay{file: text}); err != nil {
		return nil, "", err
	}
	if _, foreign := c.foreignIDs[name]; foreign {
		return nil, "", fmt.Errorf("save service %s: its nodes do not include this node, %s", name, c.Name)
	}
	if s := c.Service(name); s == nil || s.Where.File != file {
		return nil, "", fmt.Errorf("save service %s: the text does not define it", name)
	}
	for _, s := range c.Services {
		if s.Where.File == file && s.Name != name {
			return nil, "", fmt.Errorf("save service %s: the text defines %s, too", name, s.Name)
		}
	}
	return c, file, nil
}

// ServiceText is conf.d/NAME.yaml. The error wraps fs.ErrNotExist if there is none:
// the service is new, or defined elsewhere.
func ServiceText(path, name string) ([]byte, error) {
	file, err := ServiceFile(path, name)
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(file); err != nil {
		return nil, err
	}
	text, problem := readFile(file)
	if problem != nil {
		return nil, problem
	}
	return text, nil
}

// DeleteService removes conf.d/NAME.yaml. The configuration without it is
// checked first.
func DeleteService(path, name string, prober Prober) (*Config, error) {
	c, err := CheckDelete(context.Background(), path, name, prober)
	if err != nil {
		return nil, err
	}
	err = WithConfDirLocked(path, func(root *os.Root) error {
		var file string
		if c, file, err = checkDelete(context.Background(), path, name, nil); err != nil {
			return err
		}
		if err := root.Remove(filepath.Base(file)); err != nil {
			return fmt.Errorf("delete service %s: %w", name, err)
		}
		return atomicfile.Sync(root)
	})
	return c, err
}

// CheckDelete is DeleteService without removing anything. It validates agents until ctx ends.
func CheckDelete(ctx context.Context, path, name string, prober Prober) (*Config, error) {
	c, _, err := checkDelete(ctx, path, name, prober)
	return c, err
}

func checkDelete(ctx context.Context, path, name string, prober Prober) (c *Config, file string, err error) {
	if file, err = ServiceFile(path, name); err != nil {
		return nil, "", err
	}
	if _, err := os.Lstat(file); errors.Is(err, fs.ErrNotExist) {
		return nil, "", fmt.Errorf("delete service %s: there is no %s; if another file defines it, edit that", name, file)
	}
	c, err = load(ctx, path, prober, Overlay{file: nil})
	return c, file, err
}

// ValidName reports whether name is valid for a service, group, node or cluster.
func ValidName(name string) bool { return validName.MatchString(name) }

// ServiceFile returns the path of a service's own file. It rejects a file that must not be replaced: one that also
// defines other services, or a link.
func ServiceFile(path, name string) (string, error) {
	if err := ValidateName(name); err != nil {
		return "", err
	}
	file := filepath.Join(ConfDir(path), name+".yaml")
	st, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return file, nil
	} else if err != nil {
		return "", err
	}
	if !st.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file: it is left alone", file)
	}
	text, problem := readFile(file)
	if problem != nil {
		return "", problem
	}
	l, f := newLoader(), defaultFile()
	l.read(file, string(text), f, false)
	for other := range f.Services {
		if other != name {
			return "", fmt.Errorf("%s defines %s, too: edit it by hand", file, other)
		}
	}
	return file, nil
}

// findOwn marks the services that have a file of their own.
func (c *Config) findOwn(path string) {
	in := map[string]int{}
	for i := range c.Services {
		in[c.Services[i].Where.File]++
	}
	for i := range c.Services {
		s := &c.Services[i]
		if file := filepath.Join(ConfDir(path), s.Name+".yaml"); s.Where.File == file && in[file] == 1 {
			st, err := os.Lstat(file)
			s.Own = err != nil || st.Mode().IsRegular() // not written yet, or not a link
		}
	}
}

// openConfDir opens conf.d, which must be a real directory that other users cannot write to.
func openConfDir(path string) (*os.Root, error) {
	dir := ConfDir(path)
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	var st unix.Stat_t
	if err := unix.Lstat(dir, &st); err != nil {
		return nil, fmt.Errorf("examine %s: %w", dir, err)
	}
	switch {
	case st.Mode&unix.S_IFMT != unix.S_IFDIR:
		return nil, fmt.Errorf("%s is not a directory", dir)
	case st.Mode&0o022 != 0, st.Uid != 0 && int(st.Uid) != os.Geteuid():
		return nil, fmt.Errorf("%s can be written by others", dir)
	}
	return os.OpenRoot(dir)
}

// WithConfDirLocked runs f, which validates and then writes, under an exclusive lock on conf.d. Validating agents takes
// time, and another process may have saved a conflicting file meanwhile.
func WithConfDirLocked(path string, f func(conf *os.Root) error) error {
	root, err := openConfDir(path)
	if err != nil {
		return err
	}
	defer root.Close()
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", ConfDir(path), err)
	}
	return f(root)
}

// confFileMode gives a file in conf.d the same readers as the main file.
func confFileMode(path string) fs.FileMode {
	if st, err := os.Stat(path); err == nil {
		return st.Mode().Perm() & 0o644
	}
	return 0o644
}

// ValidateName is ValidName with an error that explains the rules.
func ValidateName(s string) error {
	if !validName.MatchString(s) {
		return fmt.Errorf("%q is not a valid name: %s", Clip(s), nameHint)
	}
	return nil
}
