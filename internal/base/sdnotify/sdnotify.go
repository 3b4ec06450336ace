// Package sdnotify tells systemd how a daemon does.
package sdnotify

import (
	"os"

	"golang.org/x/sys/unix"
)

// Notify tells it, if it asked (sd_notify(3)). It never waits: a systemd that hangs reads nothing,
// and whoever tells it would stop when its queue is full.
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
