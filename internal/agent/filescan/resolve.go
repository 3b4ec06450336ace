package filescan

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"srr/internal/drift"
)

// maxLinks is the kernel's limit for one path.
const maxLinks = 40

// item is a path with its symbolic links resolved.
type item struct {
	name string // as the operator knows it
	real string
	stat syscall.Stat_t // has only the type S_IFLNK if a link is not followed
	err  error
}

func (it *item) is(fileType uint32) bool {
	return it.err == nil && it.stat.Mode&syscall.S_IFMT == fileType
}

// resolve follows the path rest from the real directory dir. It takes one step at a time, so that it never touches what
// is left out. A link remains a link if its target is missing, or if a user has aimed it at another user's file, of
// which the comparison must reveal nothing.
func (t *tree) resolve(name, dir, rest string) item {
	if drift.Covers(t.leftOut, name) {
		return item{name: name, err: errLeftOut}
	}
	it := item{name: name, real: dir}
	var linkOwners []uint32
	isLink := false // the last part of the name is one
	for rest != "" && it.err == nil {
		var part string
		part, rest, _ = strings.Cut(strings.TrimLeft(rest, "/"), "/")
		it.real = path.Join(it.real, part)
		if len(linkOwners) > 0 && drift.Covers(t.leftOut, path.Join(it.real, rest)) {
			return item{name: name, err: errLeftOut}
		}
		if drift.Matches(t.storage, it.real) {
			return item{name: name, err: errLeftOut}
		}
		if err := t.table.checkEntry(it.real, t.isDeclared); err != nil {
			return item{name: name, err: err}
		}
		it.stat, it.err = t.lstat(it.real)
		if !it.is(syscall.S_IFLNK) {
			continue
		}
		if len(linkOwners) == maxLinks {
			return item{name: name, err: errLoop}
		}
		linkOwners = append(linkOwners, it.stat.Uid)
		isLink = isLink || rest == ""
		it.real, rest, it.err = t.follow(it.real, rest)
	}
	isForeign := func(owner uint32) bool { return owner != 0 && owner != it.stat.Uid }
	isDangling := isLink && errors.Is(it.err, syscall.ENOENT)
	isUntrusted := it.err == nil && slices.ContainsFunc(linkOwners, isForeign)
	if isDangling || isUntrusted {
		return item{name: name, real: path.Join(it.real, rest), stat: syscall.Stat_t{Mode: syscall.S_IFLNK}}
	}
	return it
}

// follow returns the directory and the path with which the resolution continues after a link.
func (t *tree) follow(link, rest string) (dir, remaining string, err error) {
	target, err := os.Readlink(path.Join(t.Spec.Root, link))
	dir = path.Dir(link)
	if path.IsAbs(target) {
		dir = "/"
	}
	return dir, target + "/" + rest, err
}
