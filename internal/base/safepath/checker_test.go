package safepath

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"
)

// TestCheckerTimesOut: the caller continues, and repeated calls do not each leave a blocked thread.
func TestCheckerTimesOut(t *testing.T) {
	answers, begun := make(chan error), atomic.Int32{}
	l := NewChecker(func(string) error { begun.Add(1); return <-answers }, "/net/disk/run")
	for range 3 {
		if err := l.Check(t.Context(), time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("got %v", err)
		}
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := l.Check(cancelled, time.Hour); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	if n := begun.Load(); n > 1 {
		t.Errorf("%d look at once", n)
	}
	answers <- nil // the disk answers
	want := errors.New("writable by users other than root")
	go func() { answers <- want }()
	if err := l.Check(t.Context(), time.Minute); !errors.Is(err, want) {
		t.Errorf("got %v", err)
	}
}
