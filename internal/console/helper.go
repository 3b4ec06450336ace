package console

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/subprocess"
	"srr/internal/console/backend"
	"srr/internal/identity"
)

// Command is the hidden subcommand that calls Run.
const Command = "console-helper"

const (
	// memory is the console's memory limit: twice the need of 200 browsers that watch 500 services.
	memory = 512 << 20
	// signTimeout is how long srrd may take to sign a handshake.
	signTimeout = 5 * time.Second
)

// The inherited file descriptors, after standard input, output and error.
const (
	listenerFile = 3 // srrd has opened it, and keeps it for the next console
	srrdFile     = 4
)

// Run serves the console until ctx ends, or the connection to srrd.
func Run(ctx context.Context, log *slog.Logger) error {
	if err := subprocess.Confine(memory); err != nil {
		return err
	}
	l, err := net.FileListener(os.NewFile(listenerFile, "listener"))
	if err != nil {
		return fmt.Errorf("take over the listener: %w", err)
	}
	conn, err := net.FileConn(os.NewFile(srrdFile, "srrd"))
	if err != nil {
		return fmt.Errorf("take over the connection to srrd: %w", err)
	}
	asked := ctx // ends only on a requested shutdown
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	srrd, err := backend.Connect(ctx, conn)
	if err != nil {
		return fmt.Errorf("communicate with srrd: %w", err)
	}
	self := client.Over(srrd)
	store := identity.New(identity.StoreOptions{Log: log})
	sign := func(h identity.Handshake) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, signTimeout)
		defer cancel()
		s, err := client.Post[backend.Signature](ctx, self, "console/sign", h)
		return s.Signature, err
	}
	terms := follow(ctx, end, client.Stream[backend.Settings](ctx, self, "console/terms", nil), func(t *backend.Settings) error { return store.Adopt(t.Papers, sign) })
	changed := make(chan struct{}, 1)
	newest := follow(ctx, end, self.Watch(ctx), func(*api.Snapshot) error {
		select {
		case changed <- struct{}{}:
		default:
		}
		return nil
	})
	if !terms.wait(ctx) || !newest.wait(ctx) {
		return context.Cause(ctx)
	}
	s := New(Options{Srrd: srrd, Snapshot: func() api.Snapshot { return *newest.Load() }, Identity: store, Settings: *terms.Load(), Log: log})
	go func() {
		for range changed {
			s.Changed()
		}
	}()
	err = s.Serve(ctx, l)
	if asked.Err() != nil {
		return nil
	}
	return errors.Join(err, context.Cause(ctx))
}

// latest is the last value of a stream.
type latest[T any] struct {
	atomic.Pointer[T]
	first chan struct{} // closed when there is one
}

// follow keeps the last value of a stream, and calls take for each. An error of the stream or of take calls end.
func follow[T any](ctx context.Context, end context.CancelCauseFunc, values iter.Seq2[T, error], take func(*T) error) *latest[T] {
	l := &latest[T]{first: make(chan struct{})}
	go func() {
		for v, err := range values {
			first := err == nil && l.Swap(&v) == nil
			if err == nil {
				err = take(&v)
			}
			if err != nil {
				end(err)
				return
			}
			if first {
				close(l.first)
			}
		}
		end(errors.New("srrd closed the connection"))
	}()
	return l
}

// wait reports whether there is a value before ctx ends.
func (l *latest[T]) wait(ctx context.Context) bool {
	select {
	case <-l.first:
		return true
	case <-ctx.Done():
		return false
	}
}
