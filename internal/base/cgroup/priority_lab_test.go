//go:build lab

package cgroup

import (
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// TestPriorityIsNotInherited: a child has the nice value 0, and leads a session and a process group. The forking thread
// keeps its attributes.
func TestPriorityIsNotInherited(t *testing.T) {
	runtime.LockOSThread() // never unlocked, so the thread ends with the test
	if err := unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), -10); err != nil {
		t.Skipf("this host permits no negative nice value: %v", err)
	}
	for _, attr := range []*syscall.SysProcAttr{nil, {Setpgid: true}, {Setsid: true}} {
		var out strings.Builder
		cmd := exec.Command("/bin/cut", "-d", " ", "-f", "5,6,19", "/proc/self/stat") // process group, session, nice
		cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &out, os.Stderr, attr
		if err := Start(cmd); err != nil {
			t.Fatal(err)
		}
		pid := strconv.Itoa(cmd.Process.Pid)
		if err, want := cmd.Wait(), pid+" "+pid+" 0\n"; err != nil || out.String() != want {
			t.Errorf("the child has %q, want %q (%v)", out.String(), want, err)
		}
	}
	if own, err := unix.SchedGetAttr(0, 0); err != nil || own.Nice != -10 || own.Flags != 0 {
		t.Errorf("afterwards this thread has %+v, %v", own, err)
	}
}
