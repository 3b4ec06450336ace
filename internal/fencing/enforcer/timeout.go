package enforcer

import (
	"context"
	"net"
	"time"

	"srr/internal/base/clock"
)

// within runs an exchange with the enforcer, whose reads and writes fail after d. A stall of the host does not count: the
// enforcer has had no chance to respond during it.
func within(conn net.Conn, d time.Duration, exchange func() error) error {
	ctx, cancel := clock.WithTimeout(context.Background(), d)
	defer cancel()
	expired := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(expired)
		_ = conn.SetDeadline(time.Now()) // it fails only on a closed connection
	})
	err := exchange()
	if !stop() {
		<-expired
	}
	_ = conn.SetDeadline(time.Time{})
	return err
}
