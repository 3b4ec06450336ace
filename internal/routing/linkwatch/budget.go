package linkwatch

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Switches shut down ports that exceed 15 ARP packets a second, and all watched links may be VLANs of one port.
const (
	probeSpacing = 100 * time.Millisecond // on average
	probeBurst   = 2 * probeSpacing
)

const (
	// searchWidth is how many neighbors a link probes at a time if it has the budget to itself.
	searchWidth = 2
	// gatewayHeadStart keeps the regular probe of a gateway on time among a hundred links.
	gatewayHeadStart = 100 * probeSpacing
)

// Budget limits the rate of probes of all watches of a host. A watch that has to wait treats the delay like a stall, so
// the limit makes detection slower, but causes no wrong verdict.
type Budget struct {
	spentUntil time.Duration
	// lead is served first. If all links in doubt shared the budget, none would reach a verdict while the evidence lasts.
	lead *Watch
}

// Step steps the due watches as far as the budget permits. It calls send with the index of the watch
// for each probe, and returns when it must be called again. all must not be empty.
func (b *Budget) Step(now, untilTick time.Duration, all []*Watch, send func(watch int, p Probe)) (next time.Duration) {
	urgent := slices.MaxFunc(all, func(v, w *Watch) int { return cmp.Compare(v.urgency(), w.urgency()) })
	if !slices.Contains(all, b.lead) || urgent.urgency() > b.lead.urgency() {
		b.lead = urgent
	}
	width := searchWidth
	if len(all) > 1 {
		width = 1
	}
	order := make([]int, len(all))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(j, k int) int {
		return cmp.Or(cmp.Compare(b.queuedAt(now, all[j]), b.queuedAt(now, all[k])), cmp.Compare(scatter(j), scatter(k)))
	})
	for _, k := range order {
		if now < b.spentUntil-probeBurst {
			break
		}
		for _, p := range all[k].step(now, untilTick, width) {
			b.spentUntil = max(b.spentUntil, now) + probeSpacing
			send(k, p)
		}
	}
	for _, links := range trunks(all) {
		judgeTrunk(now, links)
	}
	first := slices.MinFunc(all, func(v, w *Watch) int { return cmp.Compare(v.next, w.next) })
	return max(first.next, b.spentUntil-probeBurst)
}

// queuedAt orders the watches that wait for the budget.
func (b *Budget) queuedAt(now time.Duration, w *Watch) time.Duration {
	switch {
	case w == b.lead && w.urgency() != atRest:
		return math.MinInt64
	case w.Gateway.Target.IsValid() && now >= w.tick:
		return w.next - gatewayHeadStart
	}
	return w.next
}

// scatter is Fibonacci hashing. Successive probes thus sample a whole trunk, and not one range of its VLANs.
func scatter(k int) uint32 { return uint32(k) * 0x9e3779b9 }
