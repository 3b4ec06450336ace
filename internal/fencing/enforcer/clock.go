package enforcer

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
)

func bootTime() time.Duration { return clock.SinceBoot() }

// bootTimer fires at a time of CLOCK_BOOTTIME. Go's own timers stop while the host is suspended.
type bootTimer struct {
	fd    int
	fired chan struct{}
}

func newBootTimer() (*bootTimer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("create the timer of the enforcer: %w", err)
	}
	a := &bootTimer{fd: fd, fired: make(chan struct{}, 1)}
	go func() {
		f, count := os.NewFile(uintptr(fd), "timer"), make([]byte, 8)
		for {
			if _, err := f.Read(count); err != nil {
				panic("read the timer of the enforcer: " + err.Error()) // srrd starts another enforcer
			}
			select {
			case a.fired <- struct{}{}:
			default:
			}
		}
	}()
	return a, nil
}

// at arms the timer. An earlier expiry may still cause a spurious wake-up.
func (a *bootTimer) at(when time.Duration) <-chan struct{} {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(max(when, 1)))} // 0 would switch it off
	if err := unix.TimerfdSettime(a.fd, unix.TFD_TIMER_ABSTIME, &spec, nil); err != nil {
		panic("set the timer of the enforcer: " + err.Error())
	}
	return a.fired
}
