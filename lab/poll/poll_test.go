package poll

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := Policy{Timeout: time.Minute, Interval: time.Second}
		began := time.Now()
		if err := p.WaitTrue(t.Context(), "a minute", func() bool { return time.Since(began) >= time.Minute }); err != nil {
			t.Error(err)
		}
		err := p.WaitClear(t.Context(), "a route", func() string { return "link down" })
		if want := "wait for a route: not within 1m0s: link down"; err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	})
}

// TestCanceledAttempt: the error has the last failure from before the context ended.
func TestCanceledAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		refused, attempts := errors.New("refused"), 0
		err := Until(ctx, time.Second, func() error {
			attempts++
			if attempts == 1 {
				return refused
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if !errors.Is(err, refused) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
