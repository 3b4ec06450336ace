package blockdev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"srr/internal/base/distro"
	"srr/internal/base/subprocess"
	"srr/internal/mirror/nbd"
)

// Resize gives an nbd device that is in use another size, as nbd.Resize does.
func (d Device) Resize(ctx context.Context, size int64) error {
	return subprocess.Child(ctx, Command, "resize", string(d), strconv.FormatInt(size, 10))
}

func (d Device) resize(text string) error {
	index, err := d.nbdIndex()
	if err != nil {
		return err
	}
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return err
	}
	return nbd.Resize(index, size)
}

// FileSystem is the type of the file system that is mounted last at a directory without symbolic links, and
// whether GrowFileSystem knows that type. It is empty if there is none.
func FileSystem(dir string) (kind string, growable bool) {
	kind = typeIn(readLine("/proc/self/mountinfo"), dir)
	return kind, growers[kind].program != ""
}

func typeIn(table, dir string) (kind string) {
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		if mount := strings.Fields(before); len(mount) >= 5 && unescape.Replace(mount[4]) == dir {
			kind, _, _ = strings.Cut(after, " ")
		}
	}
	return kind
}

// growers are the programs that enlarge a mounted file system to its device, by type.
var growers = map[string]struct{ program, from string }{
	"ext3": {"resize2fs", "e2fsprogs"},
	"ext4": {"resize2fs", "e2fsprogs"},
	"xfs":  {"xfs_growfs", "xfsprogs"},
}

// GrowFileSystem enlarges the file system that is mounted at a directory to the size of the device.
func (d Device) GrowFileSystem(ctx context.Context, dir string) error {
	return subprocess.Child(ctx, Command, "grow", string(d), dir)
}

// growFileSystem keeps the mount busy. Otherwise resize2fs might find it gone and resize offline, which does
// not survive a kill.
func (d Device) growFileSystem(dir string) error {
	busy, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer busy.Close()
	if mounted, err := d.MountedAt(dir); !mounted {
		return errors.Join(fmt.Errorf("%s is not mounted at %s", d.Path(), dir), err)
	}
	kind, growable := FileSystem(dir)
	if !growable {
		return fmt.Errorf("%s has a file system of type %s, which SRR cannot grow", dir, kind)
	}
	grower, target := growers[kind], d.Path()
	if kind == "xfs" {
		target = dir
	}
	runtime.LockOSThread() // Pdeathsig is bound to the thread that forks
	defer runtime.UnlockOSThread()
	cmd := exec.Command(grower.program, target)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	switch err := cmd.Run(); {
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("%s is missing: %s", grower.program, distro.Local().Install(grower.from))
	case err != nil:
		return fmt.Errorf("%s %s: %w: %s", grower.program, target, err, strings.Join(strings.Fields(complaint.String()), " "))
	}
	return nil
}
