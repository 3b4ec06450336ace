package lan

import (
	"net/netip"
	"time"
)

// Reclaim takes addresses that another node does not announce, or no longer does. Those that were contested
// here are announced at once: after a split brain the last word on the LAN may have been the loser's.
func (a *Announcer) Reclaim(addrs []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, addr := range addrs {
		if c := a.claims[addr]; c != nil && c.reclaim(a.now()) {
			a.wakeUp()
		}
	}
}

// reclaim begins anew with the announcements, without the pause between two defences, and reports whether it did.
func (c *claim) reclaim(now time.Duration) bool {
	if c.phase != announced || c.rivalAt == 0 || now >= c.rivalAt+defendInterval {
		return false
	}
	c.sent, c.next = 0, now
	return true
}
