package safepath

import (
	"context"
	"fmt"
	"time"

	"srr/internal/base/clock"
)

// Checker checks one file before each use. The file may be on a hung disk, where a system call cannot be interrupted:
// the caller's wait is bounded by a timeout, and at most one thread stays blocked.
type Checker struct {
	path  string
	check func(path string) error
	turn  chan struct{} // held while a check runs
}

// NewChecker returns a Checker that applies check, which is File or Program, to path.
func NewChecker(check func(path string) error, path string) *Checker {
	return &Checker{path: path, check: check, turn: make(chan struct{}, 1)}
}

// Check checks the file, and waits no longer than limit.
func (c *Checker) Check(ctx context.Context, limit time.Duration) error {
	ctx, cancel := clock.WithTimeout(ctx, limit)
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
