package lan

import (
	"net/netip"
	"time"
)

// Reclaim is called with addresses that another node does not announce, or no longer does. Those with a recent conflict
// are announced at once: after a split brain the loser may have sent the last announcement.
func (a *Announcer) Reclaim(addrs []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, addr := range addrs {
		if c := a.claims[addr]; c != nil && c.reclaim(a.now()) {
			a.wakeUp()
		}
	}
}

// CoAnnounced is called with addresses that another node announces, as on another part of a split LAN. This node may see no conflict,
// but has to reclaim them from the clients there afterwards.
func (a *Announcer) CoAnnounced(addrs []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, addr := range addrs {
		if c := a.claims[addr]; c != nil {
			c.coAnnounced = true
		}
	}
}

// reclaim restarts the announcements regardless of defendInterval, and reports whether it did.
func (c *claim) reclaim(now time.Duration) bool {
	contested := c.rivalAt != 0 && now < c.rivalAt+defendInterval
	if c.phase != announced || !contested && !c.coAnnounced {
		return false
	}
	c.sent, c.next, c.coAnnounced = 0, now, false
	return true
}
