package agent

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Preflighter is an agent whose start has preconditions on the host.
type Preflighter interface {
	// Needs lists the preconditions. It validates nothing, and does not block.
	Needs() []Need
}

// Need is one precondition of a start, which the preflight verifies periodically.
type Need struct {
	// Source names the subject of the validation, for operators: a file, or systemd. All needs with the same source are
	// handled by one call of Validate, and time out together.
	Source string
	// Item is the object to query in the source, such as a unit; empty if the source has only one.
	Item string
	// Path is the file or directory in question, if any. It may be on storage that the service's group mounts.
	Path string
	// Validate returns one error for each item: nil if the need is met, and an *Unvalidated if that cannot be
	// determined. It has no side effects, and may block even after ctx has ended.
	Validate func(ctx context.Context, items []string) []error
	// Except is set by a need that discovers its paths only during validation. It returns a Validate function that
	// skips paths on the given storage.
	Except func(Mounts) func(ctx context.Context, items []string) []error
}

// Mounter is an agent that mounts a file system while its service runs.
type Mounter interface {
	// MountPoint is the directory; empty: there is none.
	MountPoint() string
}

// Mounts are the mount points of storage that is mounted by a start, and that a standby therefore lacks.
type Mounts []string

// Contain reports whether the path, as written, is below one of them.
func (m Mounts) Contain(path string) bool {
	return slices.ContainsFunc(m, func(dir string) bool { return strings.HasPrefix(filepath.Clean(path), filepath.Clean(dir)+"/") })
}

// Hide reports whether the path is below one of them, also by way of symbolic links. It may block.
func (m Mounts) Hide(path string) bool {
	const maxLinks = 20
	for range maxLinks {
		if len(m) == 0 || m.Contain(path) {
			return len(m) > 0
		}
		next := followFirstLink(path)
		if next == path {
			break
		}
		path = next
	}
	return false
}

// NamedIn returns the first word of a command that is one of them, or a path below one; also in an option such as
// --file=/srv/x. It returns "" if there is none.
func (m Mounts) NamedIn(command []string) string {
	for _, word := range command {
		if _, value, found := strings.Cut(word, "="); found && !filepath.IsAbs(word) {
			word = value
		}
		if m.Contain(filepath.Join(word, "file")) {
			return word
		}
	}
	return ""
}

// followFirstLink replaces the first symbolic link in an absolute path by its target, which need not exist.
func followFirstLink(path string) string {
	dir, elements := "/", strings.Split(path, "/")
	for i, element := range elements {
		if target, err := os.Readlink(filepath.Join(dir, element)); err == nil {
			if filepath.IsAbs(target) {
				dir = "/"
			}
			return filepath.Join(dir, target, filepath.Join(elements[i+1:]...))
		}
		dir = filepath.Join(dir, element)
	}
	return path
}

// NeedOf returns a need whose source has only one item.
func NeedOf(source, path string, validate func(context.Context) error) Need {
	return Need{Source: source, Path: path, Validate: func(ctx context.Context, _ []string) []error { return []error{validate(ctx)} }}
}

// NeedFile is the need for a file that passes a test, such as safepath.Program. Role says what the file is for.
func NeedFile(role, path string, test func(path string) error) Need {
	return NeedOf(role+" "+path, path, func(context.Context) error { return test(path) })
}
