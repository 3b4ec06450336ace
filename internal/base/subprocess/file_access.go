package subprocess

import (
	"errors"
	"fmt"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// KeepOnlyFileAccess is for a helper that stays root in order to open devices and files. It drops all capabilities but
// CAP_DAC_OVERRIDE and CAP_IPC_LOCK, without which a process with locked memory cannot grow. It blocks the same system
// calls as Confine.
func KeepOnlyFileAccess() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return fmt.Errorf("read the capabilities: %w", err)
	}
	kept := sets[0].Permitted & (1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_IPC_LOCK)
	sets = [2]unix.CapUserData{{Effective: kept, Permitted: kept}}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0)
	if errors.Is(errno, unix.ENOTSUP) {
		return nil // a build with cgo, as for the race detector, cannot reach all threads
	}
	if errno == 0 {
		_, _, errno = syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&sets[0])), 0)
	}
	if errno != 0 {
		return fmt.Errorf("drop privileges: %w", errno)
	}
	return filterSystemCalls()
}
