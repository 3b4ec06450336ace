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

// Edit replaces or deletes the own file of a service, conf.d/NAME.yaml. It touches no other file.
type Edit struct {
	Path    string // of the main file
	Service string
	// Text must define the service and no other; it may define groups. Nil deletes the file.
	Text []byte
}

// Load returns the configuration as it would be after the edit. It writes nothing.
func (e Edit) Load(ctx context.Context, prober Prober) (*Config, error) {
	file, err := ServiceFile(e.Path, e.Service)
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(file); e.Text == nil && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("delete service %s: there is no %s; if another file defines it, edit that", e.Service, file)
	}
	c, err := Load(ctx, e.Path, Source{Overlay: Overlay{file: e.Text}, Prober: prober})
	if err != nil || e.Text == nil {
		return c, err
	}
	if err := c.definesOnly(file, e.Service); err != nil {
		return nil, fmt.Errorf("save service %s: %w", e.Service, err)
	}
	return c, nil
}

// definesOnly checks that a file defines one service of this node, and no other.
func (c *Config) definesOnly(file, name string) error {
	if c.foreignID(name) != "" {
		return fmt.Errorf("its nodes do not include this node, %s", c.Name)
	}
	if s := c.Service(name); s == nil || s.Where.File != file {
		return errors.New("the text does not define it")
	}
	for _, s := range c.Services {
		if s.Where.File == file && s.Name != name {
			return fmt.Errorf("the text defines %s, too", s.Name)
		}
	}
	return nil
}

// Save carries out the edit, unless Load fails, and returns the resulting configuration. It runs no host checks, since
// it holds the lock on conf.d.
func (e Edit) Save() (*Config, error) {
	c, err := e.Load(context.Background(), nil) // before the lock, which creates conf.d
	if err != nil {
		return nil, err
	}
	err = WithConfDirLocked(e.Path, func(conf *os.Root) error {
		c, err = e.Load(context.Background(), nil)
		if err != nil {
			return err
		}
		return e.write(conf)
	})
	return c, err
}

func (e Edit) write(conf *os.Root) error {
	name := e.Service + ".yaml"
	if e.Text == nil {
		if err := conf.Remove(name); err != nil {
			return fmt.Errorf("delete service %s: %w", e.Service, err)
		}
		return atomicfile.Sync(conf)
	}
	if err := atomicfile.WriteFile(conf, name, e.Text, confFileMode(e.Path)); err != nil {
		return fmt.Errorf("save service %s: %w", e.Service, err)
	}
	return nil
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
