package disk

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// handle is an open block device or file.
type handle struct {
	file *os.File
	aio  *aio
	path string
}

// gone reports whether the path no longer leads to the open file.
func (d *handle) gone() bool {
	opened, err := d.file.Stat()
	if err != nil {
		return true
	}
	now, err := os.Stat(d.path)
	return err != nil || !os.SameFile(opened, now)
}

func (d *handle) read(p []byte, off int64) (int, error) {
	if done, err := d.async(aioRead, p, off, 0); err != nil {
		return 0, fmt.Errorf("read %s: %w", d.path, err)
	} else if done {
		return len(p), nil
	}
	n, err := d.file.ReadAt(p, off)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, fmt.Errorf("read %s: %w", d.path, err)
	}
	return n, err
}

// Flush returns when all earlier writes are durable.
func (d *handle) Flush() error {
	done, err := d.async(aioFlush, nil, 0, 0)
	if !done && err == nil {
		err = d.control(unix.Fdatasync)
	}
	if err != nil {
		return fmt.Errorf("flush %s: %w", d.path, err)
	}
	return nil
}

// store writes durably.
func (d *handle) store(p []byte, off int64) error { return d.write(p, off, unix.RWF_DSYNC) }

func (d *handle) write(p []byte, off int64, flags int) error {
	done, err := d.async(aioWrite, p, off, flags)
	for !done && err == nil {
		err = d.control(func(fd int) error {
			n, err := unix.Pwritev2(fd, [][]byte{p}, off, flags)
			switch {
			case errors.Is(err, unix.EINTR):
				return nil
			case err != nil:
				return err
			case n == 0:
				return io.ErrShortWrite
			}
			p, off, done = p[n:], off+int64(n), n == len(p)
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("write to %s: %w", d.path, err)
	}
	return nil
}

// async is aio.do on the device.
func (d *handle) async(command uint16, p []byte, off int64, flags int) (done bool, err error) {
	err = d.control(func(fd int) (err error) {
		done, err = d.aio.do(command, fd, p, off, flags)
		return err
	})
	return done, err
}

// control makes a system call, during which Close cannot free the descriptor for another file.
func (d *handle) control(call func(fd int) error) error {
	raw, err := d.file.SyscallConn()
	if err != nil {
		return err
	}
	if closed := raw.Control(func(fd uintptr) { err = call(int(fd)) }); closed != nil {
		return closed
	}
	return err
}
