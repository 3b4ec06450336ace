// Package fill copies a directory into a new file system on the device of a mirror that does not exist yet.
//
// The copy runs in srrctl, with the rights of its user; srrd never learns the directory. The voters hear of the mirror
// only after the copy is durable, so an interrupted one cannot start.
package fill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/api"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/server"
)

// Job is one copy.
type Job struct {
	api.FillPlan
	Source     *Source
	FileSystem string // ext4 or xfs
	Overwrite  bool
	// Progress is called with the number of bytes that have been copied.
	Progress func(done int64)
}

// Check refuses what is known to fail, and changes nothing.
func (j *Job) Check() error {
	if j.Source.Bytes > j.SizeBytes {
		return j.errNoRoom(j.SizeBytes)
	}
	for _, program := range []string{"mkfs", "mkfs." + j.FileSystem, "cp"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is not in $PATH: install it", program)
		}
	}
	if err := disk.CheckLoops(j.Device, disk.AllLoops); err != nil { // the source itself may be behind one
		return err
	}
	return j.checkMountPoint()
}

func (j *Job) errNoRoom(room int64) error {
	return fmt.Errorf("%s does not fit: it has %s, and the disk has room for %s; take larger devices",
		j.Source.Dir, api.ByteSize(j.Source.Bytes), api.ByteSize(room))
}

// Run returns when the copy is complete and durable, and the device is marked so.
func (j *Job) Run(ctx context.Context) error {
	var device *os.File
	err := disk.WhenReleased(ctx, releaseTime, func() (err error) {
		device, err = disk.BeginFill(j.Device, j.ID, j.SizeBytes, j.Overwrite)
		return err
	})
	if err != nil {
		return err
	}
	if err := errors.Join(j.write(ctx, device), device.Close()); err != nil {
		return err
	}
	if err := j.Source.checkUnchanged(ctx); err != nil {
		return err
	}
	return disk.WhenReleased(ctx, releaseTime, func() error { return disk.CompleteFill(j.Device, j.ID) })
}

// releaseTime is how long udev may keep the loop device, or the mirror process the replica of a replaced mirror.
const releaseTime = time.Minute

func (j *Job) write(ctx context.Context, device *os.File) error {
	loop, err := attachLoop(device, disk.Offset(0), j.SizeBytes)
	if err != nil {
		return fmt.Errorf("attach %s to a loop device, which needs root and the module loop: %w", j.Device, err)
	}
	defer loop.Close()
	if err := run(ctx, loop, "mkfs", server.MkfsArguments(loop.Name(), j.FileSystem, j.MkfsOptions)...); err != nil {
		return err
	}
	root, err := mountDetached(loop.Name(), j.FileSystem)
	if err != nil {
		return fmt.Errorf("mount the new %s file system: %w; dmesg may have the cause", j.FileSystem, err)
	}
	return errors.Join(j.copyTo(ctx, root), root.Close(), loop.Sync())
}

func (j *Job) copyTo(ctx context.Context, root *os.File) error {
	fd := int(root.Fd())
	if err := j.adoptLostAndFound(fd); err != nil {
		return err
	}
	var empty unix.Statfs_t
	if err := unix.Fstatfs(fd, &empty); err != nil {
		return fmt.Errorf("measure the new file system: %w", err)
	}
	bytesOf := func(blocks uint64) int64 { return int64(blocks * uint64(empty.Bsize)) }
	if room := bytesOf(empty.Bavail); j.Source.Bytes > room {
		return j.errNoRoom(room)
	}
	if files := len(j.Source.changed); uint64(files) > empty.Ffree {
		return fmt.Errorf("%s does not fit: it has %d files, and the disk has %d inodes; ask for more in mkfs-options",
			j.Source.Dir, files, empty.Ffree)
	}
	done := make(chan error, 1)
	go func() {
		// With -a alone, cp ignores an extended attribute that it cannot set.
		err := run(ctx, root, "cp", "-a", "--preserve=xattr", "--", j.Source.Dir+"/.", inherited+"/")
		if err == nil {
			err = os.NewSyscallError("flush the new file system", unix.Syncfs(fd))
		}
		done <- err
	}()
	for {
		var now unix.Statfs_t
		if unix.Fstatfs(fd, &now) == nil && now.Bfree <= empty.Bfree {
			j.Progress(min(bytesOf(empty.Bfree-now.Bfree), j.Source.Bytes))
		}
		select {
		case err := <-done:
			return err
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// inherited is the path at which a program finds the file that run passes to it.
const inherited = "/proc/self/fd/3"

// run starts a program that keeps a file open, and does not outlive this process.
func run(ctx context.Context, file *os.File, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.ExtraFiles = []*os.File{file}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if err != nil {
		out = bytes.ReplaceAll(out, []byte(inherited+"/"), nil)
		return fmt.Errorf("%s: %w: %.400s", name, err, bytes.Join(bytes.Fields(out), []byte(" ")))
	}
	return nil
}
