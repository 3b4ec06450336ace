package protocol

import (
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
)

// A TLS error proves that srrd runs on a peer, and hides which services it runs.

const (
	// distrustFor is how long a TLS error counts. It outlasts a restart of srrd there, and its addresses.
	distrustFor = 10 * time.Second
	// revokedFor is how long a revoked peer has to fetch the CRL and stop its services. Then it counts as unreachable.
	revokedFor = alarm.RevokedFailover
)

// trust is the TLS error state of a peer. An open stream resets it.
type trust struct {
	since, last time.Duration // of the errors; 0: there are none
	outvoted    bool          // another peer was heard well after they began, so the fault is not this node's
	revokedAt   time.Duration // 0: its certificate is not known to be revoked
}

// Untrusted: this node or the peer has rejected the certificate of the other.
func (c *Core) Untrusted(now time.Duration, id routerid.ID) {
	t := &c.peer(id).trust
	t.last = now
	if t.since == 0 {
		t.since = now
	}
}

// Revoked: the certificate of a peer was revoked.
func (c *Core) Revoked(now time.Duration, id routerid.ID) {
	if p := c.peer(id); p != nil && p.trust.revokedAt == 0 && p.stream != open {
		p.trust.revokedAt = now
	}
}

func (p *peer) untrusted() bool { return p.trust.since != 0 && p.trust.revokedAt == 0 }

// expelled reports whether the grace period of a revoked peer is over.
func (c *Core) expelled(now time.Duration, p *peer) bool {
	return p.trust.revokedAt != 0 && c.wakeAt(now, p.trust.revokedAt+revokedFor)
}

// watchTrust reports whether TLS errors may be the fault of this node: it has heard no peer since they began.
func (c *Core) watchTrust(now time.Duration) (estranged bool) {
	hears := slices.ContainsFunc(c.peers, func(p *peer) bool { return p.stream == open })
	for _, p := range c.peers {
		t := &p.trust
		if t.since != 0 && (!p.reachable || c.wakeAt(now, t.last+distrustFor)) {
			*t = trust{revokedAt: t.revokedAt}
		}
		// The other streams of a node that all reject end within Patience.
		t.outvoted = t.outvoted || t.since != 0 && hears && c.wakeAt(now, t.since+2*Patience)
		estranged = estranged || p.untrusted() && !t.outvoted && !hears
	}
	return estranged
}
