package lan

import (
	"net"
	"slices"
	"time"
)

// carrierTestEvery is shorter than peers need to reconnect.
const carrierTestEvery = 50 * time.Millisecond

// awaitCarrier has the interfaces reread as soon as one with a claim regains its carrier. A holder that still reported
// the fault when its peers reconnect would yield a service that works. A loss that does not count yet is left to Renew,
// so that a flapping link still causes a failover. It returns the time of the next test. The lock is held.
func (a *Announcer) awaitCarrier() (next time.Duration) {
	var awaited []int
	for _, c := range a.claims {
		if !c.link.carrier && a.isCarrierLost(c.link) && !slices.Contains(awaited, c.link.index) {
			awaited = append(awaited, c.link.index)
		}
	}
	if len(awaited) == 0 {
		return never
	}
	if now := a.now(); now >= a.carrierTestAt {
		a.carrierTestAt = now + carrierTestEvery
		if a.anyHasCarrier(func(index int) bool { return slices.Contains(awaited, index) }) {
			a.stale = true
			a.news = true
		}
	}
	return a.carrierTestAt
}

// isCarrierLost reports whether an interface has been without carrier for long enough to cause a failover.
func (a *Announcer) isCarrierLost(l link) bool {
	since, isDown := a.down[l.name]
	return isDown && a.now() >= since+lostAfter+a.tolerance
}

// anyHasCarrier reports whether one of the selected interfaces has its carrier at this moment.
func (a *Announcer) anyHasCarrier(isSelected func(index int) bool) bool {
	all, _ := a.kernel.Interfaces() // unreadable: no carrier is known
	return slices.ContainsFunc(all, func(i net.Interface) bool { return isSelected(i.Index) && i.Flags&net.FlagRunning != 0 })
}
