package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
	"srr/internal/nbd"
)

// Devices is where programs find the disks that this node holds.
const Devices = "/dev/srr"

// device is a block device of the kernel, which may be mounted.
type device struct {
	name, mount string
	front       *Front
	log         *slog.Logger
	kernel      *nbd.Device
	lost        atomic.Bool // nobody serves the device any more, though it was not detached
}

// detachTime is how long the kernel may take to let a device go.
const detachTime = 10 * time.Second

func (d *device) path() string { return filepath.Join(Devices, d.name) }

// open goes on with what a process that was killed has left: its requests wait in the kernel.
func (d *device) open(file string) error {
	server, err := nbd.NewServer(d.front)
	if err != nil {
		return err
	}
	if err := abandon(d.name, d.front.epoch()); err != nil {
		return err
	}
	name := deviceName(d.name, d.front.epoch())
	if d.kernel, err = nbd.Reconnect(server, name); errors.Is(err, nbd.ErrUnattached) {
		d.kernel, err = d.attach(server, name)
	}
	if err != nil {
		return err
	}
	go d.watch(d.kernel.Wait)
	if err := d.link(); err != nil {
		return err
	}
	if file != "" {
		if err := format(d.path(), file); err != nil {
			return err
		}
	}
	if d.mount == "" || len(mountedAt(d.kernel.Index)) > 0 {
		return nil
	}
	if err := empty(d.mount); err != nil {
		return err
	}
	if err := os.MkdirAll(d.mount, 0o755); err != nil {
		return fmt.Errorf("make the directory to mount at: %w", err)
	}
	return mount(d.path(), d.mount)
}

// mount names the type where it has read a journal ahead: a try with another one would empty the cache.
func mount(path, dir string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	j := dirtyJournal(f)
	if j == nil {
		return run("mount", path, dir)
	}
	j.read()
	return run("mount", "-t", "ext4", path, dir)
}

// maxQueued is how much the kernel may be writing at once. The time that a copy has for an answer runs while
// a write waits behind others, so this says how slow a link may be: 17 Mbit/s, as for a copy that catches up.
const maxQueued = 4 << 20

func (d *device) attach(server *nbd.Server, name string) (*nbd.Device, error) {
	kernel, err := nbd.Attach(server, name)
	if err != nil {
		return nil, err
	}
	if err := kernel.LimitQueue(maxQueued); err != nil {
		d.log.Warn("large writes will leave out copies behind links of less than 70 Mbit/s", "err", err)
	}
	return kernel, nil
}

// watch ends the use of the disk when the device is lost, as by nbd-client -d. Wait returns nil after
// an orderly stop, and a process that is killed takes this goroutine with it.
func (d *device) watch(wait func() error) {
	if err := wait(); err != nil {
		d.lost.Store(true)
		d.front.with(func(h *mirror.Holder, now time.Duration) { h.End(now, err) })
	}
}

// format makes a file system. There may be one already: of an attempt that was interrupted, or on a device
// that was to be overwritten. Only mkfs.xfs has to be told that this is meant.
func format(path, file string) error {
	if file == "xfs" {
		return run("mkfs", "-t", file, "-f", path)
	}
	return run("mkfs", "-t", file, path)
}

// link gives the device a name that does not change.
func (d *device) link() error {
	if err := os.MkdirAll(Devices, 0o755); err != nil {
		return err
	}
	if err := os.Remove(d.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Symlink(fmt.Sprintf("/dev/nbd%d", d.kernel.Index), d.path())
}

// Check says why programs on this host could not get the disk in this way.
func (u Use) Check() error {
	if u.Socket != "" {
		return u.free()
	}
	return errors.Join(nbd.Load(), u.free())
}

// free says what is in the way where programs are to find the disk.
func (u Use) free() error {
	switch {
	case u.Socket != "":
		return vacant(u.Socket)
	case u.Mount != "":
		return empty(u.Mount)
	}
	return nil
}

// Look says what this host lacks for a mirror, and changes nothing. It does not open the device, which
// the process may have.
func Look(ctx context.Context, device string, use Use) error {
	var errs []error
	if _, err := os.Stat(device); err != nil {
		errs = append(errs, fmt.Errorf("this node can keep no copy of the disk: %w", err))
	}
	var err error
	if use.Socket != "" {
		err = vacant(use.Socket)
	} else {
		err = loadable(ctx)
	}
	if err != nil {
		errs = append(errs, fmt.Errorf("this node can keep a copy, but cannot take the disk over: %w", err))
	}
	return errors.Join(errs...)
}

// loadable asks the host, but for tests.
var loadable = nbd.Loadable

// empty refuses a directory in which something would be hidden. It need not be there yet.
func empty(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("look at the directory to mount at: %w", err)
	}
	if len(files) == 0 {
		return nil
	}
	hidden := strconv.Quote(files[0].Name())
	if len(files) > 1 {
		hidden += fmt.Sprintf(" and %d more", len(files)-1)
	}
	return fmt.Errorf("%s is not empty: %s would be hidden; move that away, and into the disk when it is mounted", dir, hidden)
}

func (d *device) close(force bool) error {
	if d.kernel == nil {
		return nil
	}
	if err := d.detach(force); err != nil {
		return err
	}
	d.kernel = nil
	if err := os.Remove(d.path()); err != nil {
		d.log.Warn("a name of a device that is gone stays", "err", err)
	}
	return nil
}

// detach unmounts the device, and takes it from the kernel.
func (d *device) detach(force bool) error {
	if d.lost.Load() { // Its number may be that of another disk by now, and an unmount would wait for a server.
		return abandon(d.name, 0)
	}
	for dir := range mountedAt(d.kernel.Index) { // by the kernel's names: ours may lead through a link
		flags := 0
		if force {
			flags = unix.MNT_DETACH
		}
		if err := unix.Unmount(dir, flags|unix.UMOUNT_NOFOLLOW); err != nil {
			return fmt.Errorf("unmount %s: %w%s", dir, err, users(dir))
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), detachTime)
	defer cancel()
	return d.kernel.Detach(ctx)
}

// users names programs that keep a directory from being unmounted.
func users(dir string) string {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	files, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	seen := map[string]bool{}
	var names []string
	for _, l := range append(links, files...) {
		to, err := os.Readlink(l)
		pid := strings.Split(l, "/")[2]
		if err != nil || seen[pid] || to != dir && !strings.HasPrefix(to, dir+"/") {
			continue
		}
		seen[pid] = true
		name, _ := os.ReadFile(filepath.Join("/proc", pid, "comm"))
		if names = append(names, fmt.Sprintf("%s (process %s)", bytes.TrimSpace(name), pid)); len(names) == 3 {
			break
		}
	}
	if names == nil {
		return ""
	}
	return ": it is used by " + strings.Join(names, ", ")
}

// run starts a program of the host, and waits for it.
func run(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
