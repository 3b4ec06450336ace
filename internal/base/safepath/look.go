package safepath

import (
	"context"
	"fmt"
	"time"
)

// Checker is a look at one file, before each use of it. The file may be on a disk that
// hangs, and nothing ends a system call there: who looks waits no longer than he wants,
// and one thread at most is left behind.
type Checker struct {
	path string
	look func(path string) error
	turn chan struct{} // held while somebody looks
}

// NewChecker returns a Look by File or Program. It does not look yet.
func NewChecker(look func(path string) error, path string) *Checker {
	return &Checker{path: path, look: look, turn: make(chan struct{}, 1)}
}

// Check looks, for so long at most.
func (l *Checker) Check(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	select {
	case l.turn <- struct{}{}:
	case <-ctx.Done():
		return l.hangs(ctx)
	}
	seen := make(chan error, 1)
	go func() {
		err := l.look(l.path)
		<-l.turn
		seen <- err
	}()
	select {
	case err := <-seen:
		return err
	case <-ctx.Done():
		return l.hangs(ctx)
	}
}

func (l *Checker) hangs(ctx context.Context) error {
	return fmt.Errorf("examine %s: timed out, its disk may hang: %w", l.path, ctx.Err())
}
