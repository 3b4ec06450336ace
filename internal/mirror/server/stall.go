package server

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// hangTime is how long a call to a device may take before the device counts as hung, besides the tolerance.
const hangTime = alarm.DiskStalledAfter

// stalls counts the calls that hang on a device. A node with such a device cannot become primary, and its mirror
// process cannot be replaced.
type stalls struct {
	atomic.Int32
	tolerance atomic.Int64
}

func (s *stalls) tolerate(d time.Duration) { s.tolerance.Store(int64(d)) }

func (s *stalls) limit() time.Duration { return hangTime + time.Duration(s.tolerance.Load()) }

// watch counts a call from when it has taken too long until it has returned.
func (s *stalls) watch() (returned func()) {
	late := time.AfterFunc(s.limit(), func() { s.Add(1) })
	return func() {
		if !late.Stop() {
			s.Add(-1)
		}
	}
}

func errHangs(device string) error {
	return fmt.Errorf("%s hangs: requests to it have not returned; repair the device, or reboot this node", device)
}

// openLocal is open for the primary itself, and also returns the regions that are known to be zeros. It gives up on a
// hung device: otherwise the start could not be stopped, and this node would withhold the lease from a node with a
// healthy replica.
func (c *Replica) openLocal(h mirror.Hello) (w mirror.Welcome, zeros mirror.DirtyBitmap, err error) {
	type result struct {
		mirror.Welcome
		zeros mirror.DirtyBitmap
		err   error
	}
	opened := make(chan result, 1)
	go func() {
		var r result
		r.Welcome, r.err = c.open(h, func() {})
		if r.Blank {
			r.zeros = mirror.All(c.disk.Head().Regions())
		} else if r.err == nil {
			r.zeros = c.disk.Holes()
		}
		opened <- r
	}()
	ctx, cancel := clock.WithTimeout(context.Background(), c.stalled.limit())
	defer cancel()
	select {
	case r := <-opened:
		return r.Welcome, r.zeros, r.err
	case <-ctx.Done():
		return w, nil, errHangs(c.disk.Path())
	}
}
