package enforcer

import (
	"net"
	"time"
)

// timeoutSteps is the number of timers that make up a timeout.
const timeoutSteps = 20

// elapses waits until this process has run for d, and reports false if cancel is closed first. A stall of the host, of
// any length, expires only one step: the enforcer has had no chance to respond during it.
func elapses(d time.Duration, cancel <-chan struct{}) bool {
	for range timeoutSteps {
		select {
		case <-cancel:
			return false
		case <-time.After(d / timeoutSteps):
		}
	}
	return true
}

// within runs an exchange with the enforcer, whose reads and writes fail once d elapses.
func within(conn net.Conn, d time.Duration, exchange func() error) error {
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		if elapses(d, done) {
			_ = conn.SetDeadline(time.Now()) // it fails only on a closed connection
		}
	}()
	err := exchange()
	close(done)
	<-ended
	_ = conn.SetDeadline(time.Time{})
	return err
}
