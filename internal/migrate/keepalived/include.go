package keepalived

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// Files is the file system that Read uses.
type Files interface {
	// Read returns at most limit bytes of a regular file.
	Read(name string, limit int) ([]byte, error)
	// Glob returns the names that match a pattern, sorted, and without directories.
	Glob(pattern string) ([]string, error)
}

// Disk is the local file system.
type Disk struct{}

// Read implements Files.
func (Disk) Read(name string, limit int) ([]byte, error) {
	// Without O_NONBLOCK, opening a FIFO would block.
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.New("it is not a regular file")
	}
	return io.ReadAll(io.LimitReader(f, int64(limit)))
}

// Glob implements Files.
func (Disk) Glob(pattern string) ([]string, error) {
	names, err := filepath.Glob(pattern)
	return slices.DeleteFunc(names, func(name string) bool {
		info, err := os.Stat(name)
		return err == nil && info.IsDir()
	}), err
}

// file reads one file. at is the line that includes it.
func (r *reader) file(at Place, name string) error {
	r.read++
	switch {
	case slices.Contains(r.including, filepath.Clean(name)):
		return at.Errorf("%s includes itself", name)
	case len(r.including) > maxDepth:
		return at.Errorf("includes are nested more than %d deep", maxDepth)
	case r.read > maxFiles:
		return at.Errorf("more than %d files are included", maxFiles)
	}
	text, err := r.files.Read(name, maxSize-r.size+1)
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		err = bad.Err
	}
	r.size += len(text)
	switch {
	case err != nil && at.Line == 0:
		return at.Errorf("cannot be read: %v", err)
	case err != nil:
		return at.Errorf("%s cannot be read: %v", name, err)
	case r.size > maxSize:
		return at.Errorf("the file and what it includes are larger than %d MiB", maxSize>>20)
	}
	r.including = append(r.including, filepath.Clean(name))
	defer func() { r.including = r.including[:len(r.including)-1] }()
	return r.text(name, string(text))
}

var (
	includeLine  = regexp.MustCompile(`^include[rmwba]?\s+(.+)$`)
	alternatives = regexp.MustCompile(`^(.*)\{([^{}]*)\}(.*)$`)
	// A directory name may contain glob metacharacters.
	literally = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)
)

const home = "/etc/keepalived/"

func (r *reader) include(at Place, pattern string) error {
	if strings.Contains(pattern, `"`) {
		r.notes = append(r.notes, failedInclude(Ignored, at, "keepalived treats the quotes as part of the file name, and finds no such file"))
		return nil
	}
	dir := filepath.Dir(at.File)
	if rest, ok := strings.CutPrefix(pattern, home); ok && !isUnder(home, r.main) {
		// The file is a copy from another node. This host's own directory would give that node the priorities of this
		// host.
		dir, pattern = filepath.Dir(r.main), rest
		r.notes.Add(Changed, at, "include: read from %s, because the main file is not in %s", filepath.Join(dir, rest), home)
	} else if filepath.IsAbs(pattern) {
		dir = "/"
	}
	if !strings.ContainsAny(pattern, "*?[{") {
		return r.file(at, filepath.Join(dir, pattern))
	}
	names, err := r.glob(at, dir, pattern)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		r.notes = append(r.notes, failedInclude(LeftOut, at, "no file matches "+filepath.Join(dir, pattern)+": if the node has such files, copy them and import again"))
	}
	for _, name := range names {
		if err := r.file(at, name); err != nil {
			return err
		}
	}
	return nil
}

// glob adds the features of glob(3) that keepalived uses: {a,b}, [!a], and no hidden files for a star.
func (r *reader) glob(at Place, dir, pattern string) (names []string, err error) {
	r.read++
	if r.read > maxFiles {
		return nil, at.Errorf("more than %d files are included", maxFiles)
	}
	if m := alternatives.FindStringSubmatch(pattern); m != nil {
		for one := range strings.SplitSeq(m[2], ",") {
			more, err := r.glob(at, dir, m[1]+one+m[3])
			if err != nil {
				return nil, err
			}
			names = append(names, more...)
		}
		return names, nil
	}
	if names, err = r.files.Glob(filepath.Join(literally.Replace(dir), strings.ReplaceAll(pattern, "[!", "[^"))); err != nil {
		return nil, at.Errorf("include: %v", err)
	}
	return slices.DeleteFunc(names, func(name string) bool {
		return filepath.Base(name)[0] == '.' && filepath.Base(pattern)[0] != '.'
	}), nil
}

func isUnder(dir, path string) bool {
	path, err := filepath.Abs(path)
	return err == nil && strings.HasPrefix(path, dir)
}
