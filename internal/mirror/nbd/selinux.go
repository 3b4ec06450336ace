package nbd

import (
	"os"
	"runtime"
)

// Before Linux 6.18, nbd sends a request with the rights of the process that has caused it. SELinux denies a confined
// program the sockets of srrd, and the kernel then drops the connection. Only sockets with the kernel's label are exempt.

// socketLabeler names the files through which a thread sets the SELinux label of its new sockets.
type socketLabeler struct{ label, setting string }

var kernelLabeler = socketLabeler{label: "/sys/fs/selinux/initial_contexts/kernel", setting: "/proc/thread-self/attr/sockcreate"}

// run calls create while new sockets get the label. Without SELinux, or if its policy refuses, they keep their default.
func (l socketLabeler) run(create func()) {
	label, err := os.ReadFile(l.label)
	if err != nil {
		create()
		return
	}
	runtime.LockOSThread()
	isRefused := os.WriteFile(l.setting, label, 0o600) != nil
	create()
	if isRefused || os.WriteFile(l.setting, []byte("\n"), 0o600) == nil { // or no other goroutine may get this thread
		runtime.UnlockOSThread()
	}
}
