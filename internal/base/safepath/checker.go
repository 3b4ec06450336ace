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
	path  string
	check func(path string) error
	turn  chan struct{} // held while somebody looks
}

// NewChecker returns a Look by File or Program. It does not look yet.
func NewChecker(check func(path string) error, path string) *Checker {
	return &Checker{path: path, check: check, turn: make(chan struct{}, 1)}
}

// Check looks, for so long at most.
func (c *Checker) Check(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	select {
	case c.turn <- struct{}{}:
	case <-ctx.Done():
		return c.hangs(ctx)
	}
	result := make(chan error, 1)
	go func() {
		err := c.check(c.path)
		<-c.turn
		result <- err
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return c.hangs(ctx)
	}
}

func (c *Checker) hangs(ctx context.Context) error {
	return fmt.Errorf("examine %s: timed out, its disk may hang: %w", c.path, ctx.Err())
}
