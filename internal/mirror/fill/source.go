package fill

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

// Source is a directory as it was before the copy.
type Source struct {
	Dir   string // absolute, and without symbolic links
	Bytes int64  // that a copy needs at least

	changed       map[inode]unix.StatxTimestamp // the ctime of each file, including Dir
	users, groups map[uint32]bool               // the owners, and those in ACLs
	links         []link
	mounts        []string // at or below Dir
	hasData       bool     // there is more than an empty lost+found
}

type inode struct {
	major, minor uint32
	number       uint64
}

func inodeOf(s *unix.Statx_t) inode { return inode{s.Dev_major, s.Dev_minor, s.Ino} }

// Survey examines a directory. It refuses one that is empty or in use.
func Survey(ctx context.Context, dir string) (*Source, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("find the directory to copy: %w", err)
	}
	s := &Source{Dir: dir, changed: map[inode]unix.StatxTimestamp{}, users: map[uint32]bool{}, groups: map[uint32]bool{}}
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return s.add(path)
	})
	if err != nil {
		return nil, fmt.Errorf("examine %s: %w", dir, err)
	}
	if !s.hasData {
		return nil, errEmpty(dir)
	}
	return s, s.checkUnused()
}

func errEmpty(dir string) error {
	if _, err := os.Stat(dir + retiredSuffix); err == nil {
		return fmt.Errorf("%s is empty: if an interrupted attempt has renamed it, use --fill %[1]s%s", dir, retiredSuffix)
	}
	return fmt.Errorf("%s is empty or not a directory: name the directory that has the data", dir)
}

func (s *Source) add(path string) error {
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &stat); err != nil {
		return &fs.PathError{Op: "stat", Path: path, Err: err}
	}
	if !s.has(inodeOf(&stat)) { // hard links count once
		s.Bytes += spaceFor(&stat)
	}
	s.changed[inodeOf(&stat)] = stat.Ctime
	s.users[stat.Uid] = true
	s.groups[stat.Gid] = true
	name, _ := filepath.Rel(s.Dir, path) // both are absolute
	if name != "." && name != lostAndFound {
		s.hasData = true
	}
	if stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 {
		s.mounts = append(s.mounts, path)
	}
	if stat.Mode&unix.S_IFMT != unix.S_IFLNK {
		return s.addACLs(path)
	}
	target, err := os.Readlink(path)
	s.links = append(s.links, link{name, target})
	return err
}

// spaceFor returns the space for the contents of a file: whole blocks, without holes.
func spaceFor(stat *unix.Statx_t) int64 {
	size := int64(min(stat.Size, stat.Blocks*512))
	if stat.Mode&unix.S_IFMT != unix.S_IFREG { // it may fit into its inode
		return size
	}
	return (size + mirror.BlockSize - 1) / mirror.BlockSize * mirror.BlockSize
}

func (s *Source) has(i inode) bool {
	_, found := s.changed[i]
	return found
}

// checkUnchanged also finds writers that keep no file open, or that run on another host.
func (s *Source) checkUnchanged(ctx context.Context) error {
	now, err := Survey(ctx, s.Dir)
	if err == nil && !maps.Equal(now.changed, s.changed) {
		return fmt.Errorf("%s has changed during the copy: stop the program that writes to it", s.Dir)
	}
	return err
}
