package daemon

import (
	"fmt"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/daemon/subsystem"
)

// guard is a kernel timer that kills this process unless it is rearmed in time. It also fires while the process is
// stopped (timer_create(2), CLOCK_BOOTTIME, SIGKILL).
type guard struct{ id int32 }

// sigevent is struct sigevent of the kernel ABI, 64 bytes, with SIGEV_SIGNAL.
type sigevent struct {
	value  uintptr
	signo  int32
	notify int32
	_      [48]byte
}

func newGuard() (*guard, error) {
	g := &guard{}
	ev := sigevent{signo: int32(unix.SIGKILL)}
	_, _, errno := unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&ev)), uintptr(unsafe.Pointer(&g.id)))
	if errno != 0 {
		return nil, fmt.Errorf("create the timer that kills a frozen daemon: %w", errno)
	}
	g.arm()
	return g, nil
}

// arm grants the process another HangTimeout. A nil guard does nothing.
func (g *guard) arm() { g.set(subsystem.HangTimeout) }

// disarm stops the timer, so that the process can shut down after the loop has ended.
func (g *guard) disarm() { g.set(0) }

func (g *guard) set(d time.Duration) {
	if g == nil {
		return
	}
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(d.Nanoseconds())}
	unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(g.id), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

// bootID reads the kernel's boot ID.
func bootID() (id [16]byte, err error) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return id, fmt.Errorf("read the boot ID: %w", err)
	}
	n := 0
	for _, c := range b {
		v, ok := hexValue(c)
		if !ok {
			continue
		}
		if n < 32 {
			id[n/2] = id[n/2]<<4 | v
		}
		n++
	}
	if n != 32 {
		return id, fmt.Errorf("read the boot ID: %q is not a valid ID", b)
	}
	return id, nil
}

func hexValue(c byte) (byte, bool) {
	switch {
	case c >= '0' && c <= '9':
		return c - '0', true
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10, true
	}
	return 0, false
}
