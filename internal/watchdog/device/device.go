// Package device drives a Linux watchdog device.
package device

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// Linux implements watchdog.Device. It holds a raw descriptor, because the finalizer of an os.File would feed the device.
type Linux struct {
	fd   int
	path string
}

// Check implements watchdog.Device.
func (*Linux) Check(path string, timeout time.Duration) error { return Check(path, timeout) }

// Open implements watchdog.Device.
func (d *Linux) Open(path string) error {
	fd, err := unix.Open(path, unix.O_WRONLY|unix.O_CLOEXEC, 0)
	switch {
	case errors.Is(err, unix.EBUSY):
		return &Problem{Cause: "another process holds " + path, Remedy: "stop the program that feeds it (watchdog, sbd, or systemd with RuntimeWatchdogSec), or " + otherDevice}
	case err != nil:
		return &Problem{Cause: fmt.Sprintf("open %s: %v", path, err), Remedy: "check in journalctl -t srrd that the enforcer runs in its own systemd scope, or " + otherDevice}
	}
	d.fd, d.path = fd, path
	if info, err := unix.IoctlGetWatchdogInfo(fd); err != nil || info.Options&unix.WDIOF_MAGICCLOSE == 0 {
		_ = d.Disarm() // any close stops such a device
		return &Problem{Cause: path + " has no magic close, so it would stop when the enforcer is killed", Remedy: otherDevice}
	}
	return nil
}

// SetTimeout implements watchdog.Device.
func (d *Linux) SetTimeout(timeout time.Duration) (time.Duration, error) {
	// A device with a fixed timeout rejects the request, and may still have the right one.
	refused := unix.IoctlSetPointerInt(d.fd, unix.WDIOC_SETTIMEOUT, int(timeout/time.Second))
	seconds, err := unix.IoctlGetUint32(d.fd, unix.WDIOC_GETTIMEOUT)
	got := time.Duration(seconds) * time.Second
	switch {
	case err != nil:
		return 0, err
	case got != timeout:
		return got, refused
	}
	return got, d.Feed()
}

// Feed implements watchdog.Device. Any byte but the magic character feeds the device.
func (d *Linux) Feed() error { return d.write(0) }

// Close implements watchdog.Device.
func (d *Linux) Close() {
	_ = unix.Close(d.fd) // the driver reports no error
	d.fd = -1
}

// Disarm implements watchdog.Device.
func (d *Linux) Disarm() error {
	defer d.Close()
	return d.write('V')
}

func (d *Linux) write(b byte) error {
	if _, err := unix.Write(d.fd, []byte{b}); err != nil {
		return &Problem{Cause: fmt.Sprintf("write to %s: %v", d.path, err), Remedy: "see the kernel's log, or " + otherDevice}
	}
	return nil
}
