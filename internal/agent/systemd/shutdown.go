package systemd

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/login1"
)

// seats exists while logind runs (sd_seat_get_active(3)).
const seats = "/run/systemd/seats"

// BeforeShutdown calls begin when this host is about to shut down, and delays the shutdown until ctx ends, for at most
// 5 s (InhibitDelayMaxSec=, logind.conf(5)). Otherwise systemd stops all units at once, and the units of services would
// be gone before their addresses.
//
// An order between units (Before=srrd.service) does not help: systemd would carry out the
// stop that srrd asks for only when srrd has ended, and srrd waits for it.
func BeforeShutdown(ctx context.Context, begin func()) error {
	if _, err := os.Lstat(seats); errors.Is(err, fs.ErrNotExist) {
		return nil // do not activate logind
	}
	conn, err := login1.New()
	if err != nil {
		return err
	}
	defer conn.Close()
	signals := conn.Subscribe("PrepareForShutdown")
	lock, err := conn.Inhibit("shutdown", "srrd", "services are handed over", "delay")
	if err != nil {
		return err
	}
	defer lock.Close()
	for {
		select {
		case s, ok := <-signals:
			if !ok {
				return errors.New("the connection to logind was lost")
			}
			if begins, _ := append(s.Body, false)[0].(bool); begins && s.Name == "org.freedesktop.login1.Manager.PrepareForShutdown" {
				begin()
				<-ctx.Done()
				return nil
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// shutdownTarget has a job from the beginning of every kind of shutdown (systemd.special(7)).
const shutdownTarget = "shutdown.target"

// ShuttingDown reports whether the host is known to be shutting down.
func (b *Bus) ShuttingDown(ctx context.Context) bool {
	s, err := b.state(ctx, shutdownTarget)
	return err == nil && s.job != 0
}

// AwaitShutdown blocks until systemd begins to shut the host down. That may be long before it stops srrd.
func (b *Bus) AwaitShutdown(ctx context.Context) error {
	changed, cancel := b.subscribe(shutdownTarget)
	defer cancel()
	for {
		var retry <-chan time.Time
		switch s, err := b.state(ctx, shutdownTarget); {
		case err != nil: // without a connection, no signal arrives
			retry = time.After(redialAfter)
		case s.job != 0:
			return nil
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
