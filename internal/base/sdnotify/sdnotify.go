// Package sdnotify reports a daemon's state to systemd.
package sdnotify

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// SetWatchdog replaces the unit's WatchdogSec.
func SetWatchdog(limit time.Duration) { Notify(fmt.Sprintf("WATCHDOG_USEC=%d", limit.Microseconds())) }

// Notify sends a state to systemd, if NOTIFY_SOCKET is set (sd_notify(3)). It never blocks: a hung systemd reads
// nothing, and its full queue would otherwise stall the caller.
func Notify(state string) {
	name := os.Getenv("NOTIFY_SOCKET")
	if name == "" {
		return
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	_ = unix.Sendto(fd, []byte(state), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, &unix.SockaddrUnix{Name: name})
}
