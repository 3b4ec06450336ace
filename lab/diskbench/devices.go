package diskbench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"srr/internal/api"
	replica "srr/internal/mirror/disk"
)

// disk is the name of a service and an export, and its size.
type disk struct {
	name string
	size int64
	span int64 // the part that timed runs of fio use
}

var (
	small = disk{"small", 768 << 20, 128 << 20} // on files
	slow  = disk{"slow", 256 << 30, 256 << 30}  // on sparse block devices in memory, see ServeSlowDisk
	disks = []disk{small, slow}
)

// device holds one replica.
type device struct {
	subject subject
	disk    disk
	node    string
}

// offset is where the data begins.
func (d device) offset() int64 {
	if d.subject == srr {
		return replica.Offset(0)
	}
	return 0
}

func (b *bed) path(d device) string {
	return filepath.Join(b.dir, fmt.Sprintf("%s-%s-%s", d.subject, d.disk.name, d.node))
}

func (b *bed) makeDevices(ctx context.Context) (err error) {
	b.dir, err = os.MkdirTemp(b.Dir, "srr-bench-")
	if err != nil {
		return err
	}
	b.stores = map[device]*os.File{}
	for s := range floor + 1 {
		for _, node := range []string{primary, standby} {
			if s == floor && node == standby {
				continue
			}
			if err := errors.Join(b.makeFile(device{s, small, node}), b.makeSlowDisk(ctx, device{s, slow, node})); err != nil {
				return err
			}
		}
	}
	return nil
}

// makeFile makes an empty sparse file, in place of an earlier one.
func (b *bed) makeFile(d device) (err error) {
	if old := b.stores[d]; old != nil {
		if err := errors.Join(old.Close(), os.Remove(b.path(d))); err != nil {
			return err
		}
	}
	b.stores[d], err = os.Create(b.path(d))
	if err != nil {
		return err
	}
	return b.stores[d].Truncate(d.offset() + d.disk.size)
}

// makeSlowDisk puts a loop device on a slow file. That is mounted inside the node, and goes with it.
func (b *bed) makeSlowDisk(ctx context.Context, d device) error {
	fd, err := unix.MemfdCreate(d.disk.name, unix.MFD_CLOEXEC)
	if err != nil {
		return fmt.Errorf("make a file in memory: %w", err)
	}
	store, mount := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), fd), b.path(d)+".fuse"
	b.stores[d] = os.NewFile(uintptr(fd), store)
	if err := errors.Join(b.stores[d].Truncate(d.offset()+d.disk.size), os.WriteFile(mount, nil, 0o600)); err != nil {
		return err
	}
	if _, err := b.lab.Start(d.node, "slow-"+d.subject.String(), slices.Concat(b.SlowDisk, []string{store, mount})...); err != nil {
		return err
	}
	if err := polling.Wait(ctx, "a FUSE mount", func() error { return b.run(ctx, d.node, "test", "-s", mount) }); err != nil {
		return err
	}
	out, err := b.lab.Exec(ctx, d.node, "losetup", "--find", "--show", "--direct-io=on", mount)
	if err != nil {
		return err
	}
	name := strings.TrimSpace(out)
	loop, err := os.Open(name)
	if err == nil {
		b.loops = append(b.loops, loop)
	}
	return errors.Join(err, b.run(context.WithoutCancel(ctx), d.node, "losetup", "--detach", name), os.Symlink(name, b.path(d)))
}

func (b *bed) run(ctx context.Context, node string, argv ...string) error {
	_, err := b.lab.Exec(ctx, node, argv...)
	return err
}

// compare compares the replicas of SRR and of the peer by reading their devices directly.
func (b *bed) compare(ctx context.Context) error {
	for _, d := range disks {
		if err := b.expect(ctx, d, api.CopyGood); err != nil {
			return err
		}
		for _, s := range []subject{srr, peer} {
			one, other := device{s, d, primary}, device{s, d, standby}
			x, y := b.stores[one], b.stores[other]
			if err := errors.Join(contained(x, y, one.offset()), contained(y, x, one.offset())); err != nil {
				return fmt.Errorf("compare %s and %s: %w", b.path(one), b.path(other), err)
			}
		}
	}
	return nil
}

// contained fails unless y has all the data that x has from an offset on. It skips the holes of x.
func contained(x, y *os.File, off int64) error {
	p, q := make([]byte, 16<<10), make([]byte, 16<<10)
	for ; ; off += int64(len(p)) {
		var err error
		if off, err = x.Seek(off, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return nil
		} else if err != nil {
			return err
		}
		n, errX := x.ReadAt(p, off)
		m, errY := y.ReadAt(q, off)
		for _, err := range []error{errX, errY} {
			if err != nil && err != io.EOF {
				return err
			}
		}
		if !bytes.Equal(p[:n], q[:m]) {
			return fmt.Errorf("they differ in the %d bytes at %d", n, off)
		}
	}
}
