// Package poll waits for conditions in the lab by repeating a check. It does not import testing, so srr-lab uses it too.
package poll

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Until repeats try until it succeeds or ctx ends.
func Until(ctx context.Context, interval time.Duration, try func() error) error {
	return Policy{Interval: interval}.retry(ctx, try)
}

// Policy says how long and how often a check is repeated. The check runs at least once, and Timeout does not
// interrupt it.
type Policy struct {
	Timeout  time.Duration // 0: until the context ends
	Interval time.Duration // the pause between two attempts
}

// Wait repeats try until it succeeds. The error names what was awaited, and wraps the last failure.
func (p Policy) Wait(ctx context.Context, what string, try func() error) error {
	if err := p.retry(ctx, try); err != nil {
		return fmt.Errorf("wait for %s: %w", what, err)
	}
	return nil
}

var errFalse = errors.New("the condition is false")

// WaitTrue repeats cond until it is true.
func (p Policy) WaitTrue(ctx context.Context, what string, cond func() bool) error {
	return p.Wait(ctx, what, func() error {
		if !cond() {
			return errFalse
		}
		return nil
	})
}

// WaitClear repeats problem until it returns "".
func (p Policy) WaitClear(ctx context.Context, what string, problem func() string) error {
	return p.Wait(ctx, what, func() error {
		if text := problem(); text != "" {
			return errors.New(text)
		}
		return nil
	})
}

func (p Policy) retry(ctx context.Context, try func() error) error {
	var last error
	for began := time.Now(); ; {
		err := try()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // an attempt that was canceled explains nothing
			last = err
		}
		if p.Timeout > 0 && time.Since(began) > p.Timeout {
			return fmt.Errorf("not within %v: %w", p.Timeout, last)
		}
		if cause := Sleep(ctx, p.Interval); cause != nil {
			return fmt.Errorf("%w: %w", cause, last)
		}
	}
}
