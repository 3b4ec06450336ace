// Package device drives a Linux watchdog device.
package device

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sys/unix"
)

// Linux implements watchdog.Device. It holds a raw descriptor, because the finalizer of an os.File would feed the device.
type Linux struct {
	Log *slog.Logger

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
		return unusable("another process holds "+path, "stop the program that feeds it (watchdog, sbd, or systemd with RuntimeWatchdogSec), or "+otherDevice)
	case err != nil:
		return unusable(fmt.Sprintf("open %s: %v", path, err), "check in journalctl -t srrd that the enforcer runs in its own systemd scope, or "+otherDevice)
	}
	d.fd, d.path = fd, path
	if info, err := unix.IoctlGetWatchdogInfo(fd); err != nil || info.Options&unix.WDIOF_MAGICCLOSE == 0 {
		_ = d.Disarm() // any close stops such a device
		return unusable(path+" has no magic close, so it would stop when the enforcer is killed", otherDevice)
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
	if err := clearPretimeout(d); err != nil { // an early reset is safe, so the device stays in use
		d.Log.Warn("the watchdog may stop this node before its timeout: load its driver without a pretimeout", "device", d.path, "err", err)
	}
	return got, d.Feed()
}

// pretimer is a driver's pretimeout: the seconds before the timeout at which it acts, usually with a kernel panic.
type pretimer interface {
	pretimeout() (uint32, error)
	setPretimeout(seconds int) error
}

func (d *Linux) pretimeout() (uint32, error) {
	return unix.IoctlGetUint32(d.fd, unix.WDIOC_GETPRETIMEOUT)
}

func (d *Linux) setPretimeout(seconds int) error {
	return unix.IoctlSetPointerInt(d.fd, unix.WDIOC_SETPRETIMEOUT, seconds)
}

// clearPretimeout gives the services the whole timeout to stop.
func clearPretimeout(p pretimer) error {
	seconds, _ := p.pretimeout() // a driver without one may reject the request
	if seconds == 0 {
		return nil
	}
	if err := p.setPretimeout(0); err != nil {
		return fmt.Errorf("clear the pretimeout of %ds: %w", seconds, err)
	}
	seconds, _ = p.pretimeout()
	if seconds != 0 {
		return fmt.Errorf("the driver keeps a pretimeout of %ds", seconds)
	}
	return nil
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
		return unusable(fmt.Sprintf("write to %s: %v", d.path, err), "see the kernel's log, or "+otherDevice)
	}
	return nil
}
