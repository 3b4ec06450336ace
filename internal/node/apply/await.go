package apply

import (
	"time"

	"srr/internal/node"
)

// Timeouts for disk writes. A slow disk must not delay a failover, nor block the first record of an incarnation
// indefinitely.
const (
	incarnationWait = 2 * time.Second
	startWait       = 50 * time.Millisecond
)

// awaited is a wait for a disk write, with a timeout. Other work continues meanwhile. The zero value waits for
// nothing.
type awaited struct {
	isSettled func() bool
	until     time.Duration
}

// over reports whether the write has completed or timed out.
func (w awaited) over(now time.Duration) bool {
	return w.isSettled == nil || now >= w.until || w.isSettled()
}

// await begins a wait for all earlier saves.
func (a *Applier) await(limit, now time.Duration) awaited {
	w := awaited{a.isSettled, now + limit}
	if w.over(now) {
		return awaited{}
	}
	a.world.Wake(limit)
	return w
}

// mayStart reports whether the disk wait of a start call is over.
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

// Due reports whether a disk wait has ended, so that Apply has work to do.
func (a *Applier) Due(now time.Duration) bool {
	due := a.records.isSettled != nil && a.records.over(now)
	for _, w := range a.starts {
		due = due || w.over(now)
	}
	return due
}
