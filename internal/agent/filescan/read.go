package filescan

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"srr/internal/drift"
)

const (
	// maxEnvironment is the size of the largest environment file whose variables are expanded.
	maxEnvironment = 64 << 10
	// maxNames bounds the names in one directory, including the excluded ones.
	maxNames = 5 * drift.MaxEntries
	// timeResolution is that of the coarsest file system. A second write within it may leave a file's times unchanged.
	timeResolution = time.Second
)

// stamp identifies a version of a file. Its ctime reveals a change that preserves size and mtime.
type stamp struct {
	device, inode     uint64
	size              int64
	modified, changed syscall.Timespec
}

func stampOf(st *syscall.Stat_t) stamp { return stamp{st.Dev, st.Ino, st.Size, st.Mtim, st.Ctim} }

// content is what is kept of a file.
type content struct {
	digest    string
	variables map[string]string // nil unless it was read as an environment file
}

// contentOf reads a regular file, unless this scan or the previous one has read the same version.
func (sc *scan) contentOf(it *item, isEnvironment bool) (c content, err error) {
	version := stampOf(&it.stat)
	isSettled := time.Since(time.Unix(it.stat.Ctim.Unix())).Abs() > timeResolution
	c, known := sc.read[version]
	if !known {
		c, known = sc.contents[version]
	}
	lacksVariables := isEnvironment && c.variables == nil
	if !known || lacksVariables {
		c, err = sc.readFile(it, isEnvironment)
	}
	if err == nil && isSettled {
		sc.read[version] = c
	}
	return c, err
}

func (sc *scan) readFile(it *item, isEnvironment bool) (c content, err error) {
	f, err := sc.open(it.real, 0)
	if err != nil {
		return c, err
	}
	defer f.Close()
	var opened syscall.Stat_t
	if err := syscall.Fstat(int(f.Fd()), &opened); err != nil {
		return c, err
	}
	if opened.Mode != it.stat.Mode || opened.Uid != it.stat.Uid {
		return c, errors.New("it was replaced during the comparison")
	}
	var text strings.Builder
	from := io.LimitReader(f, it.stat.Size)
	if isEnvironment && it.stat.Size <= maxEnvironment {
		from = io.TeeReader(from, &text)
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, from); err != nil {
		return c, err
	}
	c.digest = hex.EncodeToString(hash.Sum(nil))
	if isEnvironment {
		c.variables = parseVariables(strings.Split(strings.ReplaceAll(text.String(), "\\\n", ""), "\n"))
	}
	return c, nil
}

func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// readDirectory returns the sorted names in a directory.
func (sc *scan) readDirectory(name string) ([]string, error) {
	f, err := sc.open(name, syscall.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(maxNames + 1)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case len(names) > maxNames:
		return nil, errTooMany
	}
	slices.Sort(names)
	return names, nil
}

// open does not wait for a FIFO that has replaced the file. Unlike os.Open, it keeps the file from the runtime's poller,
// where a hung FUSE mount would block all of srrd.
func (sc *scan) open(name string, flags int) (*os.File, error) {
	sc.begin(name)
	flags |= syscall.O_RDONLY | syscall.O_NONBLOCK | syscall.O_NOFOLLOW | syscall.O_NOCTTY | syscall.O_CLOEXEC
	fd, err := syscall.Open(path.Join(sc.Spec.Root, name), flags, 0)
	for errors.Is(err, syscall.EINTR) {
		fd, err = syscall.Open(path.Join(sc.Spec.Root, name), flags, 0)
	}
	if err != nil {
		return nil, err
	}
	if err := syscall.SetNonblock(fd, false); err != nil {
		return nil, errors.Join(err, syscall.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}

func (sc *scan) lstat(name string) (syscall.Stat_t, error) {
	sc.begin(name)
	info, err := os.Lstat(path.Join(sc.Spec.Root, name))
	if err != nil {
		return syscall.Stat_t{}, errors.Unwrap(err)
	}
	return *info.Sys().(*syscall.Stat_t), nil
}
