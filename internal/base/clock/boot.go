//go:build linux

package clock

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// SinceBoot reads CLOCK_BOOTTIME: time since boot, counting suspend.
func SinceBoot() time.Duration {
	var ts unix.Timespec
	// A raw call, since an ordinary one wakes the runtime's monitor thread, and a mirror reads this for each request.
	if _, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&ts)), 0); errno != 0 {
		panic("read CLOCK_BOOTTIME: " + errno.Error()) // cannot fail on any Linux we build for
	}
	return time.Duration(ts.Nano())
}
