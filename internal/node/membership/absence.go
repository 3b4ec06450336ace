package membership

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// absence describes a service that a node may still hold although it has no record of it.
type absence struct {
	since     time.Duration
	deadAfter time.Duration // 0: never expires
	announced time.Duration // dead_after from the record; deadAfter may be longer or shorter
	forever   bool          // the node was in maintenance, so the hold lasts while it is reachable
	returned  bool          // it had released the service, and was then unreachable for a while
	uncounted bool          // link scope: the node record's instance set does not cover it
	released  bool          // its last record did not hold the service
	held      bool          // its last record held the service, and the node has been reachable since
	watched   bool          // the node was observed continuously until then
	strict    bool          // the service is protected by a lease
	anycast   bool          // the service ran beside those of other nodes
	serving   bool          // its last record was that of a serving anycast instance
	boot      medium.BootID
	version   medium.Version // of the last record; zero: none was ever seen
	addresses []netip.Addr   // the addresses that it announced
}

// absenceOf returns the absence that follows a record which holds the service.
func (v *View) absenceOf(p *Node, r *medium.Record) absence {
	b := r.Instance
	a := absence{
		since: v.clock.Now(), deadAfter: b.DeadAfter, announced: b.DeadAfter, boot: r.Boot, version: r.Version,
		forever: p.Flags.Has(medium.Maintenance), uncounted: b.Scope.Kind == service.ScopeLink, strict: b.Flags.Has(medium.Strict),
		anycast: b.Anycast.Min > 0,
	}
	if b.Flags.Has(medium.Announced) {
		a.addresses = b.Addresses
	}
	return a
}

// dropRecord handles the disappearance of an instance record. The node may still hold the service.
func (v *View) dropRecord(p *Node, name string) {
	r := p.Of(name).Record
	b := r.Instance
	p.here.remove(b)
	v.unindexAddresses(p.ID, b)
	fresh := v.recordIsCurrent(p, name)
	leaving := (p.Flags.Has(medium.NodeLeaving) || b.Flags.Has(medium.Leaving)) && fresh
	a := v.absenceOf(p, r)
	if !fresh && v.clock.Age(p.UpSince) < lateBy { // the record may be stale, and the node detached since
		a.deadAfter = v.Silence(b.DeadAfter)
	}
	a.watched, a.held = fresh, b.Holds() && v.Routed(p.ID) && p.Of(name).receivedAt >= p.UpSince
	a.serving = a.held && b.Serving()
	if fresh && !b.Holds() {
		a.released, a.deadAfter, a.forever = true, lateBy, false
	}
	free := leaving || !v.concerns(b) && !v.mayConcern(p, b)
	p.change(name, func(s *Instance) {
		s.Record, s.receivedAt, s.gone = nil, 0, &a
		if free {
			s.gone = nil
		}
	})
	v.touchService(b.Service)
	v.unindex(p, name)
	if v.local[name] != nil {
		v.emit(Event{Kind: Left, Node: p.ID, Service: name})
	}
}

// dropEarly drops a record that was waiting for its node record. If it held the service, the node may still do so.
func (v *View) dropEarly(p *Node, name string) {
	s := p.Of(name)
	r, gone := s.early, s.gone
	if v.earlyHolds(p, s) && v.concerns(r.Instance) && (gone == nil || gone.version.Less(r.Version)) {
		a := v.absenceOf(p, r)
		gone = &a
	}
	p.change(name, func(s *Instance) { s.early, s.gone = nil, gone })
	v.touchService(r.Instance.Service)
}

// recordIsCurrent reports whether a node's last record of a service is known to be current. One from before an unreachable
// period may be stale: the node may have started the service since, and died. A link-state database still holds such
// records briefly after it rejoins.
func (v *View) recordIsCurrent(p *Node, name string) bool {
	if v.Direct { // a peer is reported reachable only after its first update, or after its records were flushed
		return v.Up(p.ID)
	}
	return v.isCurrent(p) && p.Of(name).receivedAt >= p.UpSince
}

// isCurrent reports whether a node has been reachable for long enough that its latest records have arrived.
func (v *View) isCurrent(p *Node) bool { return v.Up(p.ID) && v.clock.Age(p.UpSince) >= lateBy }

// mayConcern reports whether to remember a hold on a service that is not configured here, in case a reload adds it.
// Holds of reachable nodes are kept. A hold that never expires is also kept if the node was reachable before or
// becomes so within a minute, since routers exchange records before they have a route (measured: 10 s).
func (v *View) mayConcern(p *Node, b *medium.Instance) bool {
	if !v.Routed(p.ID) && !p.wasUp {
		v.schedule(unseen, v.clock.Now()+unseenFor)
	}
	return (v.Routed(p.ID) || b.DeadAfter == 0) && b.Holds() && p.tally.gone < maxInstances
}

// FellSilent reports whether the node held a service when its record vanished.
func (p *Node) FellSilent(name string) bool {
	a := p.Of(name).gone
	return a != nil && !a.returned && !a.released
}

// ServedUntil returns when the record of a serving anycast instance vanished, if the node has had none since.
func (p *Node) ServedUntil(name string) (time.Duration, bool) {
	if a := p.Of(name).gone; a != nil && a.serving {
		return a.since, true
	}
	return 0, false
}

// clearAbsence records that the node does not hold a service for which it has no record.
func (v *View) clearAbsence(p *Node, name string) {
	p.change(name, func(s *Instance) { s.gone = nil })
	v.touchService(name)
	v.unindex(p, name)
}

// coverage is how much a node's records prove about the services for which it has none; see holdGone.
type coverage struct{ alive, complete bool }

func (p *Node) coverage() coverage { return coverage{p.alive(), p.complete()} }

// compareCoverage touches the services that a node may hold without a record, if its coverage has changed. This node may
// have seen such a hold itself, or know it from a report.
func (v *View) compareCoverage(p *Node, was coverage) {
	if p.coverage() == was {
		return
	}
	v.touchIfExited(p)
	for _, author := range v.all {
		hasAbsences := author == p && p.tally.gone > 0
		if !hasAbsences && author.tally.reports == 0 {
			continue
		}
		for name, s := range author.instances {
			if s.gone != nil || s.reportsUnknown() {
				v.touchService(name)
			}
		}
	}
}

// applySettled applies a node's Settled flag, which states that every instance it holds has a record. The flag
// counts only once all of its records have arrived; until then, that of a started service may be in transit.
func (v *View) applySettled(p *Node) {
	if p.tally.gone == 0 || !p.complete() {
		return
	}
	for name, s := range p.instances {
		switch {
		case s.gone == nil:
		case s.gone.version.Incarnation < p.Record.Version.Incarnation:
			v.clearAbsence(p, name)
		default:
			v.touchService(name) // see holdGone
		}
	}
}

// applyLeaving applies a node's last word, which states that it holds nothing any more, also under a former name.
func (v *View) applyLeaving(p *Node) {
	if !p.Flags.Has(medium.NodeLeaving) || !v.isCurrent(p) {
		return
	}
	for name, s := range p.instances {
		if a := s.gone; a != nil && !a.returned && a.version.Incarnation == p.Record.Version.Incarnation {
			v.clearAbsence(p, name)
		}
	}
}

// clearDisproved clears the absences that a node's complete records have disproved, before those records change. Its
// silence would otherwise revive them.
func (v *View) clearDisproved(p *Node) {
	if p.tally.gone == 0 || !p.complete() || !v.Routed(p.ID) {
		return
	}
	for name, s := range p.instances {
		if a := s.gone; a != nil && !a.released && !a.uncounted && !v.holdGone(p, a).Blocked() {
			v.clearAbsence(p, name)
		}
	}
}

// fallSilent restarts the dead_after timers when a node's last record is gone, because its srrd was alive until
// silentFor ago and may have renewed its addresses.
func (v *View) fallSilent(p *Node, silentFor time.Duration) {
	if p.alive() {
		return
	}
	for _, s := range p.instances {
		if s.gone != nil {
			s.gone.since = v.clock.Now() - silentFor
		}
	}
	v.touchNode(p)
}

// expectFrom records that a node may hold a locally configured service without a record, starting now.
func (v *View) expectFrom(p *Node, name string, a absence) {
	a.since = v.clock.Now()
	p.change(name, func(s *Instance) { s.gone = &a })
	v.touchService(name)
}

// Silence returns how long a silent member may hold a service that it announced with deadAfter, allowing for a detach
// that this node missed. A detached node announces the same value.
func (v *View) Silence(deadAfter time.Duration) time.Duration {
	if deadAfter == 0 {
		return 0
	}
	return max(deadAfter, v.DetachFor+deadMargin)
}

// deadMargin is how long a silent node remains a holder after its addresses expire.
const deadMargin = 2 * time.Second

// expectMembers assumes that a previously known, reachable member holds its services, until it reports otherwise or
// its dead_after has passed.
func (v *View) expectMembers(p *Node) {
	for _, m := range v.members {
		if m.Node == p.ID && v.local[m.Service] != nil {
			p.identity.boot = m.Boot
			p.change(m.Service, func(s *Instance) { s.oldest = m.Version })
			// Also ignore node records of earlier incarnations, which would claim that the node has settled and holds
			// nothing.
			p.newest.Incarnation = max(p.newest.Incarnation, m.Version.Incarnation)
			p.expect = max(p.expect, m.DeadAfter)
			limit := m.DeadAfter
			if m.Exited { // Another srrd may have run since, and be restarting.
				limit = v.DetachFor
			}
			v.expectFrom(p, m.Service, absence{deadAfter: v.Silence(limit), announced: m.DeadAfter, boot: m.Boot, strict: m.Strict, anycast: m.Anycast, held: m.Held})
		}
	}
}

// expectReturned handles a member that is reachable again. It may have started a released service meanwhile, and then
// gone silent or been detached.
func (v *View) expectReturned(p *Node) {
	for _, m := range v.members {
		s := p.Of(m.Service)
		if m.Node != p.ID || s.Record != nil || s.gone != nil || v.local[m.Service] == nil {
			continue
		}
		m.Exited = false
		v.keepMember(m)
		p.expect = max(p.expect, m.DeadAfter)
		v.expectFrom(p, m.Service, absence{
			deadAfter: v.Silence(m.DeadAfter), announced: m.DeadAfter, returned: true, boot: p.identity.boot, version: s.oldest, strict: m.Strict, anycast: m.Anycast,
		})
	}
}

// Member is the persistent state about a service on another node: that the node has it, how long it may hold it, and
// the oldest valid record version.
type Member struct {
	Service   string
	Node      routerid.ID
	DeadAfter time.Duration
	Boot      medium.BootID
	Version   medium.Version
	Held      bool
	Exited    bool // its last record is that of an orderly exit; only kept where holds never expire
	Strict    bool
	Anycast   bool
}

func memberOf(r *medium.Record) Member {
	b := r.Instance
	return Member{
		Service: b.Service, Node: r.Author, DeadAfter: b.DeadAfter, Held: b.State.Held(), Version: r.Version, Boot: r.Boot,
		Strict: b.Flags.Has(medium.Strict), Anycast: b.Anycast.Min > 0,
	}
}

// forever reports whether the member held the service with a hold that never expires.
func (m *Member) forever() bool { return m.Held && m.DeadAfter == 0 }

// Member returns the persistent state about a service on another node, if there is any.
func (v *View) Member(id routerid.ID, name string) (Member, bool) {
	m, ok := v.members[medium.Key{Author: id, Service: name}]
	return m, ok
}

// remember records that a node has a service, and how long it may hold it. For a service that is no longer configured
// here, it updates only the entries that Prune kept.
func (v *View) remember(p *Node, r *medium.Record) {
	m, key := memberOf(r), medium.Key{Author: p.ID, Service: r.Instance.Service}
	isExiting := r.Instance.Flags.Has(medium.Leaving) && p.Flags.Has(medium.Drained) && v.isCurrent(p)
	m.Exited = isExiting && m.DeadAfter == 0
	if v.local[m.Service] != nil {
		v.keepMember(m)
		if incarnation := r.Version.Incarnation; incarnation > p.expectOf {
			p.expectOf = incarnation
			p.expect = 0 // that of a detached predecessor is longer
		}
		p.expect = max(p.expect, m.DeadAfter)
	} else if _, kept := v.members[key]; kept && m.forever() {
		v.keepMember(m)
	} else if kept {
		v.forgetMember(key)
	}
}

// keepMember saves a member, with its version, when it begins or ceases to hold the service, because older records
// can return from the database of a node that was cut off.
func (v *View) keepMember(m Member) {
	key := medium.Key{Author: m.Node, Service: m.Service}
	if old := v.members[key]; old.Held == m.Held && old.DeadAfter == m.DeadAfter && old.Strict == m.Strict && old.Anycast == m.Anycast &&
		old.Exited == m.Exited && old.Version.Incarnation == m.Version.Incarnation {
		return
	}
	v.members[key] = m
	v.emit(Event{Kind: MemberChanged, Node: m.Node, Service: m.Service})
}

func (v *View) forgetMember(key medium.Key) {
	delete(v.members, key)
	v.emit(Event{Kind: MemberChanged, Node: key.Author, Service: key.Service})
}

// isMember reports whether a node was known to have a service that is configured here.
func (v *View) isMember(id routerid.ID) bool {
	for _, m := range v.members {
		if m.Node == id {
			return true
		}
	}
	return false
}
