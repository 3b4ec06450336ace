package lan

import (
	"fmt"
	"net"
	"slices"
	"time"

	"srr/internal/routing"
)

// carrierTestEvery is shorter than peers need to reconnect.
const carrierTestEvery = 50 * time.Millisecond

// awaitCarrier has the interfaces reread as soon as one with a claim regains its carrier. A holder that still reported
// the fault when its peers reconnect would yield a service that works. A loss that does not count yet is left to Renew,
// so that a flapping link still causes a failover. It returns the time of the next test. The lock is held.
func (a *Announcer) awaitCarrier() (next time.Duration) {
	awaited := map[int]bool{}
	for _, c := range a.claims {
		if !c.link.carrier && a.isCarrierLost(c.link) {
			awaited[c.link.index] = true
		}
	}
	if len(awaited) == 0 {
		return never
	}
	if now := a.now(); now >= a.carrierTestAt {
		a.carrierTestAt = now + carrierTestEvery
		if a.anyHasCarrier(awaited) {
			a.stale = true
			a.news = true
		}
	}
	return a.carrierTestAt
}

// carrierFault returns the zero State if the link has its carrier.
func (a *Announcer) carrierFault(w routing.Want, l link) routing.State {
	if _, down := a.down[l.name]; !down {
		return routing.State{}
	}
	return a.unable(w, fmt.Errorf("%s has no carrier", l.name), a.isCarrierLost(l))
}

// isCarrierLost reports whether an interface has been without carrier for long enough to cause a failover.
func (a *Announcer) isCarrierLost(l link) bool {
	since, isDown := a.down[l.name]
	return isDown && a.now() >= since+lostAfter+a.tolerance
}

// Carrier reports whether the interface of any address has its carrier at this moment. Safe for concurrent use.
func (a *Announcer) Carrier() bool {
	used := map[int]bool{}
	a.mu.Lock()
	for _, w := range a.want {
		if w.LAN.Is() && a.host != nil {
			if l, err := a.host.find(w.Addr, w.LAN); err == nil {
				used[l.index] = true
			} else if parent, there := a.host.links[w.LAN.Created.Parent]; there {
				used[parent.index] = true
			}
		}
	}
	a.mu.Unlock()
	return len(used) > 0 && a.anyHasCarrier(used)
}

// anyHasCarrier reports whether one of these interfaces has its carrier at this moment.
func (a *Announcer) anyHasCarrier(indexes map[int]bool) bool {
	all, _ := a.kernel.Interfaces() // unreadable: no carrier is known
	return slices.ContainsFunc(all, func(i net.Interface) bool { return indexes[i.Index] && i.Flags&net.FlagRunning != 0 })
}
