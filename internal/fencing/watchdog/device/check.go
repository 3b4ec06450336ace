package device

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"srr/internal/doctor"

	"golang.org/x/sys/unix"
)

// legacyNumber is the device number of /dev/watchdog, an alias of watchdog0. If a driver without an entry in sysfs has
// taken it, the kernel numbers the other devices from watchdog1.
var legacyNumber = unix.Mkdev(10, 130)

// unusable is the error for a device that exists and cannot be used.
func unusable(cause, remedy string) error {
	return doctor.Finding{Level: doctor.Fail, Is: cause, Want: remedy}
}

var errUnlisted = errors.New("is not a device in /sys/class/watchdog")

const otherDevice = "name another device in watchdog-device"

// Check reports why a device is unusable, as a doctor.Finding. A missing device is only a warning, because its driver
// may be loaded later. Check does not open the device: that would arm it, and one with nowayout for good.
func Check(path string, timeout time.Duration) error {
	return inspector{sys: "/sys", initFiles: "/proc/1/fd"}.check(path, timeout)
}

// CausedBoot reports whether the driver of a device says that the device has caused the last boot. Not all drivers tell.
func CausedBoot(path string) bool { return inspector{sys: "/sys"}.causedBoot(path) }

func (in inspector) causedBoot(path string) bool {
	dir, err := in.describe(path)
	if err != nil {
		return false
	}
	status, _ := attribute(dir, "bootstatus")
	return status&unix.WDIOF_CARDRESET != 0
}

// inspector reads the kernel's description of devices.
type inspector struct {
	sys       string // mount point of sysfs
	initFiles string // directory of the open files of process 1
}

func (in inspector) check(path string, timeout time.Duration) error {
	dir, err := in.describe(path)
	if errors.Is(err, fs.ErrNotExist) {
		return doctor.Finding{
			Level: doctor.Warn,
			Is:    path + " does not exist",
			Want:  "load the driver of the host's watchdog, give the virtual machine one, or " + otherDevice,
		}
	}
	if errors.Is(err, errUnlisted) {
		return unusable(err.Error(), "drivers without an entry there, such as ipmi_watchdog, are not supported; name a device that has one in watchdog-device")
	}
	if err != nil {
		return unusable(err.Error(), otherDevice)
	}
	switch nowayout, known := attribute(dir, "nowayout"); {
	case !known:
		return unusable("the kernel does not report whether "+path+" can be disarmed", "use a kernel with CONFIG_WATCHDOG_SYSFS, or "+otherDevice)
	case nowayout != 0:
		return unusable(path+" has nowayout set, so it could never be disarmed", "load its driver with nowayout=0, or "+otherDevice)
	case in.heldByInit(dir):
		return unusable("systemd holds "+path, "set RuntimeWatchdogSec=0 in /etc/systemd/system.conf and run systemctl daemon-reexec, or "+otherDevice)
	}
	seconds := int64(timeout / time.Second)
	if least, _ := attribute(dir, "min_timeout"); seconds < least {
		return unusable(fmt.Sprintf("%s cannot use a timeout of %s, only %ds or more", path, timeout, least), "raise quorum.stop-time or quorum.lease, whichever is set, or "+otherDevice)
	}
	if most, _ := attribute(dir, "max_timeout"); most != 0 && seconds > most {
		return unusable(fmt.Sprintf("%s cannot use a timeout of %s, only %ds or less", path, timeout, most), "lower quorum.stop-time or quorum.lease, whichever is set, or "+otherDevice)
	}
	return nil
}

// describe returns the directory of a watchdog device in sysfs.
func (in inspector) describe(path string) (string, error) {
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		return "", &fs.PathError{Op: "stat", Path: path, Err: err}
	}
	if st.Mode&unix.S_IFMT != unix.S_IFCHR {
		return "", fmt.Errorf("%s is not a character device", path)
	}
	if dir := in.entry(uint64(st.Rdev)); dir != "" { // Rdev has 32 bits on some architectures
		return dir, nil
	}
	return "", fmt.Errorf("%s %w", path, errUnlisted)
}

// entry returns the directory of a device number; "" if there is none.
func (in inspector) entry(number uint64) string {
	dirs, _ := filepath.Glob(filepath.Join(in.sys, "class/watchdog/*")) // the pattern is valid
	for _, dir := range dirs {
		dev, _ := os.ReadFile(filepath.Join(dir, "dev")) // empty if the device has just been removed
		if strings.TrimSpace(string(dev)) == fmt.Sprintf("%d:%d", unix.Major(number), unix.Minor(number)) ||
			number == legacyNumber && filepath.Base(dir) == "watchdog0" {
			return dir
		}
	}
	return ""
}

// heldByInit reports whether process 1 has the device open. Only root can see that.
func (in inspector) heldByInit(dir string) bool {
	files, _ := os.ReadDir(in.initFiles)
	for _, f := range files {
		link := filepath.Join(in.initFiles, f.Name())
		if target, _ := os.Readlink(link); !strings.HasPrefix(target, "/dev/") {
			continue // its file system may hang
		}
		if held, _ := in.describe(link); held == dir {
			return true
		}
	}
	return false
}

func attribute(dir, name string) (value int64, known bool) {
	text, _ := os.ReadFile(filepath.Join(dir, name)) // older kernels lack some
	value, err := strconv.ParseInt(strings.TrimSpace(string(text)), 0, 64)
	return value, err == nil
}
