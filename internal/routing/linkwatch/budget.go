package linkwatch

import (
	"cmp"
	"slices"
	"time"
)

// Switches shut down ports that exceed 15 ARP packets a second, and all watched links may be VLANs of one port.
const (
	probeSpacing = 100 * time.Millisecond // on average
	probeBurst   = 2 * probeSpacing
)

// Budget limits the rate of probes of all watches of a host. A watch that has to wait treats the delay like a stall, so
// the limit makes detection slower, but causes no wrong verdict.
type Budget struct {
	spentUntil time.Duration
}

// Step steps the due watches as far as the budget permits, those in doubt first. It calls send with the index of the watch
// for each probe, and returns when it must be called again. all must not be empty.
func (b *Budget) Step(now, untilTick time.Duration, all []*Watch, send func(watch int, p Probe)) (next time.Duration) {
	order := make([]int, len(all))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(j, k int) int { return cmp.Compare(all[j].queuedAt(now), all[k].queuedAt(now)) })
	for _, k := range order {
		if now < b.spentUntil-probeBurst {
			break
		}
		for _, p := range all[k].Step(now, untilTick) {
			b.spentUntil = max(b.spentUntil, now) + probeSpacing
			send(k, p)
		}
	}
	first := slices.MinFunc(all, func(v, w *Watch) int { return cmp.Compare(v.next, w.next) })
	return max(first.next, b.spentUntil-probeBurst)
}

// queuedAt orders the watches that wait for the budget.
func (w *Watch) queuedAt(now time.Duration) time.Duration {
	if now < w.urgentUntil || w.waiting() && !w.Doubts() {
		return w.next - time.Minute
	}
	return w.next
}
