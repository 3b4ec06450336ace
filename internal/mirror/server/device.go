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
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/blockdev"
	"srr/internal/mirror/nbd"
)

// Devices is the directory with a link to each disk of which this node is the primary.
const Devices = "/dev/srr"

// device is a frontend that serves a kernel block device, which may be mounted.
type device struct {
	name, mount string
	covers      bool     // as in Use
	options     string   // of the mount
	mkfs        []string // options of mkfs
	volume      *Volume
	settings    mirror.Settings // at the time of opening
	log         *slog.Logger
	kernel      *nbd.Device
	lost        atomic.Bool // the device is no longer served, though it was not detached
	reconnects  atomic.Uint64
	mounted     string // mount without symbolic links, once the disk is mounted there
	child       *child // nil: none runs
	suspended   *suspensions
	resize      *resize // the last one; nil: there was none
}

// child is a process that syncs and unmounts the device.
type child struct {
	kill   context.CancelFunc
	result chan error
}

const (
	// detachTime is how long the kernel may take to detach a device.
	detachTime = 10 * time.Second
	// releasePoll is how long an orderly release blocks before the caller can decide to use force.
	releasePoll = time.Second
	// evictTime is how long a forced release waits for the sync.
	evictTime = 4 * time.Second
)

func (d *device) path() string { return filepath.Join(Devices, d.name) }

// open reuses the device that the previous process left, if any: its requests wait in the kernel.
func (d *device) open(file string) error {
	server, err := nbd.NewServer(d.volume.export())
	if err != nil {
		return err
	}
	from := d.suspended.take(d.name, d.volume.epoch())
	defer from.close()
	if err := abandon(d.name, d.volume.epoch()); err != nil {
		return err
	}
	name := deviceName(d.name, d.volume.epoch())
	d.kernel, err = d.attach(server, name, from.client)
	if err != nil {
		return err
	}
	d.kernel.OnDrop(d.dropped)
	go d.watch(d.kernel.Wait)
	d.tune(d.settings)
	if err := d.link(); err != nil {
		return err
	}
	if file != "" {
		if err := format(d.path(), file, d.mkfs); err != nil {
			return err
		}
	}
	if d.mount == "" {
		return nil
	}
	return d.mountOnce()
}

// mountOnce mounts the disk, unless the previous process has.
func (d *device) mountOnce() error {
	if err := os.MkdirAll(d.mount, 0o755); err != nil {
		return fmt.Errorf("make the mount point: %w", err)
	}
	dir, err := filepath.EvalSymlinks(d.mount)
	if err != nil {
		return fmt.Errorf("resolve the mount point: %w", err)
	}
	block := blockdev.NBD(d.kernel.Index)
	mounted, err := block.MountedAt(dir)
	if err == nil && !mounted {
		if err = (Use{Mount: d.mount, Covers: d.covers}).checkHidden(); err == nil {
			protect(dir, d.log)
			err = block.Mount(context.Background(), dir, d.options)
		}
	}
	if err == nil {
		d.mounted = dir
	}
	return err
}

// fault reports an unmount from outside SRR. That must not end the disk at once: the mount leaves the mount table
// before the file system is written out.
func (d *device) fault() error {
	if d.mounted == "" || d.kernel == nil {
		return nil
	}
	if mounted, err := blockdev.NBD(d.kernel.Index).MountedAt(d.mounted); mounted || err != nil {
		return nil
	}
	return fmt.Errorf("%s was unmounted, and not by SRR", d.mount)
}

// suspend leaves the device attached and mounted.
func (d *device) suspend(ctx context.Context) (suspension, error) {
	if d.resize.blocksKernel() {
		return suspension{}, errors.New("the kernel is resizing the device")
	}
	session, err := d.kernel.Suspend(ctx)
	if err == nil {
		d.resize.stop()
	}
	return suspension{client: session}, err
}

// attach serves the device of the previous process, or else a new one.
func (d *device) attach(server *nbd.Server, name string, session *nbd.Session) (*nbd.Device, error) {
	report := func(err error) {
		if err != nil {
			d.log.Warn("the kernel's queue is not limited: signals may stall the disk, and large writes time out on links of less than 70 Mbit/s", "err", err)
		}
	}
	kernel, err := nbd.Reconnect(server, name, kernelTimeout(d.settings), session)
	switch {
	case err == nil: // An older version has set other limits.
		go func() { report(blockdev.NBD(kernel.Index).LimitQueue(context.Background())) }()
	case errors.Is(err, nbd.ErrUnattached):
		if kernel, err = nbd.Attach(server, name, kernelTimeout(d.settings)); err == nil {
			report(nbd.LimitQueue(kernel.Index))
		}
	}
	return kernel, err
}

func (d *device) dropped(drop nbd.Drop) {
	d.reconnects.Add(1)
	if drop.TimedOut {
		d.log.Warn("a request has exceeded the kernel's timeout; the device is reconnected, and the timeout doubled")
		return
	}
	d.log.Warn("the kernel has dropped its connection to the disk; the device is reconnected, and dmesg has the cause", "err", drop.Err)
}

// kernelTimeout is the primary's timeout for a replica plus the time for the voters. The kernel retries a request that
// times out, so with a slow replica and a shorter timeout it would never complete.
func kernelTimeout(s mirror.Settings) time.Duration {
	const voters = 3 * time.Second
	return s.ReplicaTimeout() + voters
}

// tune updates the kernel's request timeout.
func (d *device) tune(s mirror.Settings) {
	if d.resize.blocksKernel() {
		return
	}
	if err := d.kernel.SetTimeout(kernelTimeout(s), d.volume.waiting()); err != nil {
		d.log.Warn("the kernel keeps its previous timeout for requests", "err", err)
	}
}

// watch ends the primary when the device is lost, as by nbd-client -d. wait returns nil after an orderly stop, and a
// process that is killed takes this goroutine with it.
func (d *device) watch(wait func() error) {
	if err := wait(); err != nil {
		d.lost.Store(true)
		d.volume.with(func(h *mirror.Primary, now time.Duration) { h.End(now, err) })
	}
}

// format creates a file system.
func format(path, file string, options []string) error {
	return run("mkfs", MkfsArguments(path, file, options)...)
}

// MkfsArguments returns the arguments of mkfs for a new disk. A file system may exist already, from an interrupted
// attempt or on a device that was to be overwritten. Only mkfs.xfs needs a flag to overwrite it.
func MkfsArguments(device, fileSystem string, options []string) []string {
	args := []string{"-t", fileSystem}
	if fileSystem == "xfs" {
		args = append(args, "-f")
	}
	return slices.Concat(args, options, []string{device})
}

// link gives the device a stable name.
func (d *device) link() error {
	node := blockdev.NBD(d.kernel.Index).Path()
	if to, _ := os.Readlink(d.path()); to == node { // applications may be opening it
		return nil
	}
	if err := os.MkdirAll(Devices, 0o755); err != nil {
		return err
	}
	if err := os.Remove(d.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Symlink(node, d.path())
}

func (d *device) close(force bool) error {
	if d.kernel == nil {
		return nil
	}
	d.resize.stop()
	if err := d.detach(force); err != nil {
		return err
	}
	d.kernel = nil
	if err := os.Remove(d.path()); err != nil {
		d.log.Warn("the link to a detached device cannot be removed", "err", err)
	}
	return nil
}

// detach removes the device from the kernel: without force, only after it is synced and has no users.
func (d *device) detach(force bool) error {
	if d.lost.Load() { // Its number may be that of another disk by now, and an unmount would wait for a server.
		d.endChild()
		return abandon(d.name, 0)
	}
	block := blockdev.NBD(d.kernel.Index)
	if force {
		d.evict(block)
	} else if err := d.await(block.Release, releasePoll); err != nil {
		return err
	}
	holders := block.Holders()
	ctx, cancel := context.WithTimeout(context.Background(), detachTime)
	defer cancel()
	return errors.Join(d.kernel.Detach(ctx), holders.Remove())
}

// evict syncs as much as possible before a forced detach. A volume that has ended takes no writes.
func (d *device) evict(block blockdev.Device) {
	d.endChild()
	if d.volume.ended() != nil {
		return
	}
	if err := d.await(block.Evict, evictTime); err != nil {
		d.log.Warn("the disk is released by force; writes that were not synced may be lost", "err", err)
	}
	d.endChild()
}

var errSyncing = errors.New("the disk is still being synced")

// await starts a child process unless one still runs, and waits for it no longer than limit.
func (d *device) await(start func(context.Context) error, limit time.Duration) error {
	if d.child == nil {
		ctx, cancel := context.WithCancel(context.Background())
		c := &child{cancel, make(chan error, 1)}
		go func() { c.result <- start(ctx) }()
		d.child = c
	}
	select {
	case err := <-d.child.result:
		d.endChild()
		return err
	case <-time.After(limit):
		return errSyncing
	}
}

// endChild does not wait: a child that is blocked on the device exits when that is detached.
func (d *device) endChild() {
	if d.child != nil {
		d.child.kill()
		d.child = nil
	}
}

// run starts a program of the host, and waits for it.
func run(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
