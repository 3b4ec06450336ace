package protocol

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// SetOthers replaces the list of the other nodes. Peers that stay in it are not affected. A removed peer is followed
// until dropRemoved finds it gone: its services would otherwise count as released while it runs them.
func (c *Core) SetOthers(now time.Duration, others []routerid.ID) {
	for _, p := range c.peers {
		removed := !slices.Contains(others, p.id)
		if removed && !p.removed {
			p.streamedAt = now
		}
		p.removed = removed
	}
	for _, id := range others {
		if c.peer(id) == nil {
			p := c.newPeer(id)
			p.added, c.peers = true, append(c.peers, p)
		}
	}
	slices.SortFunc(c.peers, func(a, b *peer) int { return cmp.Compare(a.id, b.id) })
}

// Follows reports whether a node is a peer, or a removed one that is still followed.
func (c *Core) Follows(id routerid.ID) bool { return c.peer(id) != nil }

func (c *Core) newPeer(id routerid.ID) *peer {
	return &peer{id: id, interval: c.opt.Heartbeat, records: map[string]medium.Version{}, holds: map[string]bool{}}
}

// expected reports whether a peer's silence suggests that this node is cut off.
func (p *peer) expected() bool { return !p.added && !p.removed }

// countExpected returns the number of expected peers.
func (c *Core) countExpected() (count int) {
	for _, p := range c.peers {
		if p.expected() {
			count++
		}
	}
	return count
}

// dropRemoved forgets the removed peers that are gone.
func (c *Core) dropRemoved(now time.Duration) {
	for _, p := range slices.Clone(c.peers) {
		if c.up && p.removed && c.gone(now, p) {
			c.disconnect(p)
			c.forget(p, 0)
			c.peers = slices.DeleteFunc(c.peers, func(o *peer) bool { return o == p })
		}
	}
}

// gone reports whether a removed peer no longer matters. Like a revoked one, it has revokedFor to return. If its srrd
// fell silent while it held a service, it stays while its host responds, so that the usual rules for holds apply.
func (c *Core) gone(now time.Duration, p *peer) bool {
	switch {
	case p.stream == open:
		p.streamedAt = now
		return false
	case p.alive && !c.connectedWithoutRemoved(): // it is the only proof that the network works
		return false
	case c.expelled(now, p):
		return true
	case p.reachable && (len(p.holds) > 0 || p.untrusted()):
		return false
	}
	return c.wakeAt(now, p.streamedAt+revokedFor)
}

// connectedWithoutRemoved reports whether this node would have a neighbor without the removed peers, or needs none.
func (c *Core) connectedWithoutRemoved() bool {
	return c.independent(c.gateway.id) || c.countExpected() == 0 ||
		slices.ContainsFunc(c.peers, func(p *peer) bool { return !p.removed && p.alive && p.known })
}
