package listener

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// slowCloser behaves like a socket: only the first Close waits until it is released.
type slowCloser struct {
	closing  atomic.Bool
	released atomic.Bool
	woken    chan struct{}
}

func (c *slowCloser) Close() error {
	if c.closing.Swap(true) {
		return nil
	}
	close(c.woken)
	time.Sleep(50 * time.Millisecond)
	c.released.Store(true)
	return nil
}

func TestCloseWaitsForTheContextsClose(t *testing.T) {
	c := &slowCloser{woken: make(chan struct{})}
	ctx, cancel := context.WithCancel(t.Context())
	closeNow := CloseWith(ctx, c)
	cancel()
	<-c.woken
	closeNow()
	if !c.released.Load() {
		t.Error("the socket is still bound")
	}
}

func TestCloseBeforeTheContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &slowCloser{woken: make(chan struct{})}
		CloseWith(t.Context(), c)()
		if !c.released.Load() {
			t.Error("the socket is still bound")
		}
	})
}
