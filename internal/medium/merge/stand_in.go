package merge

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// When ospfd is lost, the peer links stand in for OSPF if they reach every node that OSPF has reached. The medium then
// stays up, and the node only cannot announce host routes. That lasts until OSPF has converged again, or no peer is linked.

// standIn is the state while the peer links stand in.
type standIn struct {
	active    bool
	cause     error         // of the loss
	attached  bool          // ospfd is back
	fullSince time.Duration // since when it has had a Full neighbor; 0: it has none
	linked    []routerid.ID // as last reported
}

// mayStandIn reports whether all nodes that could take a service over would still count this one as reachable.
func (m *Merger) mayStandIn() bool {
	knowsStandIn := func(id routerid.ID) bool {
		return m.members[id] != nil && m.members[id].linked && m.members[id].level > 0 && !slices.Contains(m.behindOSPF, id)
	}
	for key := range m.records {
		if key.Service == "" && m.reach[key.Author].IsRouted() && !knowsStandIn(key.Author) {
			return false
		}
	}
	return !m.linkScoped && slices.ContainsFunc(m.linked(), knowsStandIn)
}

// noteOSPFd follows a member's loss of its ospfd. node is its node record.
func (p *member) noteOSPFd(now time.Duration, node *entry, routed bool) {
	p.withoutOSPF = node.streamed() && p.level > 0 && (node.peer.Node.Flags.Has(medium.WithoutOSPF) || node.justFlushed(now))
	restarts := node.streamed() && node.peer.Node.Flags.Has(medium.Detached) // and could not report that loss
	isBack := routed && node.streamed() && node.ospf == node.peer.Version
	switch {
	case p.linked && (p.withoutOSPF || restarts):
		p.excusedUntil = now + convergeWithin + node.peer.Node.Tolerance
	case !p.linked || isBack:
		p.excusedUntil = 0
	}
}

// linked returns the members whose hosts respond on a peer link, sorted.
func (m *Merger) linked() []routerid.ID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.members)), func(id routerid.ID) bool { return !m.members[id].linked })
}

// beginStandIn forgets what OSPF has delivered, and passes on the echoes of the peer links, which the core may still await.
func (m *Merger) beginStandIn(cause error) {
	m.standIn = standIn{active: true, cause: cause}
	m.ospf = routing{}
	for _, p := range m.members {
		p.inOSPFAt = 0
	}
	for _, key := range sortedKeys(m.records) {
		e := m.records[key]
		e.ospf = medium.Version{}
		m.dropIfGone(key, e, 0)
	}
	for _, key := range sortedKeys(m.echoes) {
		m.emit(medium.Seen{Record: m.echoes[key]})
	}
}

// stepStandIn reports the links in the place of OSPF's, or ends the stand-in.
func (m *Merger) stepStandIn(now time.Duration) {
	s := &m.standIn
	linked := m.linked()
	switch {
	case s.attached && (len(linked) == 0 || m.converged(now)):
		m.standIn = standIn{}
		m.reportReach(now)
		m.emit(m.ospf.links)
	case len(linked) == 0:
		m.ospfDown()
		m.emit(medium.Down{Err: s.cause})
		m.standIn = standIn{}
	case !slices.Equal(linked, s.linked):
		s.linked = linked
		m.emit(medium.Links{Full: linked, WithoutOSPF: cmp.Or(s.cause, errLost).Error()})
	}
}

var errLost = errors.New("the connection has ended")

// converged reports whether OSPF would not declare a linked member unreachable only because its routes are late.
func (m *Merger) converged(now time.Duration) bool {
	s := &m.standIn
	if len(m.ospf.links.Full) == 0 {
		s.fullSince = 0
		return false
	}
	s.fullSince = cmp.Or(s.fullSince, now)
	isLate := func(id routerid.ID) bool {
		p := m.members[id]
		return m.ospf.routes[id].State == medium.ReachDown && !p.withoutOSPF && !p.cutOff
	}
	return !slices.ContainsFunc(m.linked(), isLate) || now >= s.fullSince+convergeWithin
}
