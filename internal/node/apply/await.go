package apply

import (
	"time"

	"srr/internal/node"
)

// Bounds on waiting for the disk: it must never hold up a failover for longer,
// nor forever a first record whose incarnation should have been saved before.
const (
	incarnationWait = 2 * time.Second
	startWait       = 50 * time.Millisecond
)

// awaited is what must be on the disk before something is done, but not for long.
// The rest goes on meanwhile. The zero value is nothing.
type awaited struct {
	durable func() bool
	until   time.Duration
}

// over reports whether there is nothing to wait for any more.
func (w awaited) over(now time.Duration) bool {
	return w.durable == nil || now >= w.until || w.durable()
}

// await is for all that was saved before now.
func (a *Applier) await(limit, now time.Duration) awaited {
	w := awaited{a.durable, now + limit}
	if w.over(now) {
		return awaited{}
	}
	a.world.Wake(limit)
	return w
}

// mayStart reports whether a call of start need not wait any more.
func (a *Applier) mayStart(id uint64, now time.Duration) bool {
	w, known := a.starts[id]
	if !known {
		w = a.await(startWait, now)
	}
	if w.over(now) {
		delete(a.starts, id)
		return true
	}
	a.starts[id] = w
	return false
}

func isWanted(id uint64, calls map[string]node.Call) bool {
	for _, c := range calls {
		if c.ID == id {
			return true
		}
	}
	return false
}

// Due reports whether something has waited for the disk that does not have to any more.
func (a *Applier) Due(now time.Duration) bool {
	due := a.records.durable != nil && a.records.over(now)
	for _, w := range a.starts {
		due = due || w.over(now)
	}
	return due
}
