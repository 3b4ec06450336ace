package membership

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// absence is why an instance without a record may still hold something.
type absence struct {
	since     time.Duration
	deadAfter time.Duration // 0: never by itself
	announced time.Duration // dead_after as its record said; deadAfter can be longer, or shorter
	forever   bool          // maintenance: what can be reached is not touched
	returned  bool          // it had let go of it, and could then not be reached for a while
	uncounted bool          // of link scope: the node record does not tell whether it is among the others
	released  bool          // its last word was that it does not hold it
	held      bool          // its last word was that it does, and it could be reached ever since
	watched   bool          // the node was heard all the time before
	strict    bool          // the voters know whether it runs there
	boot      discovery.BootID
	version   discovery.Version // of the last record; zero: none was ever seen
	addresses []netip.Addr      // that it announced
}

// absenceOf is that of a record which said last that the node holds the service.
func (v *View) absenceOf(p *Node, r *discovery.Record) absence {
	b := r.Instance
	a := absence{
		since: v.now, deadAfter: b.DeadAfter, announced: b.DeadAfter, boot: r.Boot, version: r.Version,
		forever: p.Flags.Has(discovery.Maintenance), uncounted: b.Scope.Kind == service.ScopeLink, strict: b.Flags.Has(discovery.Strict),
	}
	if b.Flags.Has(discovery.Announced) {
		a.addresses = b.Addresses
	}
	return a
}

// vanish: the record of an instance is no more. What it held, it may still hold.
func (v *View) vanish(p *Node, name string) {
	r := p.Of(name).Record
	b := r.Instance
	p.here.remove(b)
	v.unindexAddresses(p.ID, b)
	fresh := v.inSight(p, name)
	leaving := (p.Flags.Has(discovery.NodeLeaving) || b.Flags.Has(discovery.Leaving)) && fresh
	a := v.absenceOf(p, r)
	if v.now < p.UpSince+lateBy { // of before; it may have been detached since
		a.deadAfter = v.Silence(b.DeadAfter)
	}
	a.watched, a.held = fresh, b.Holds() && v.Up(p.ID) && p.Of(name).heardAt >= p.UpSince
	if fresh && !b.Holds() {
		a.released, a.deadAfter, a.forever = true, lateBy, false
	}
	free := leaving || !v.concerns(b) && !v.mayConcern(p, b)
	p.change(name, func(s *Instance) {
		s.Record, s.heardAt, s.gone = nil, 0, &a
		if free {
			s.gone = nil
		}
	})
	v.touchConcerned(b)
	v.unindex(p, name)
	if v.local[name] != nil {
		v.tell(News{What: Left, Node: p.ID, Service: name})
	}
}

// dropEarly: a record that waited for its node record is no more, or nobody will count it any more.
// What it said last that the node holds, it may still hold.
func (v *View) dropEarly(p *Node, name string) {
	s := p.Of(name)
	r, gone := s.early, s.gone
	if v.earlyHolds(p, s) && v.concerns(r.Instance) && (gone == nil || gone.version.Less(r.Version)) {
		a := v.absenceOf(p, r)
		gone = &a
	}
	p.change(name, func(s *Instance) { s.early, s.gone = nil, gone })
	v.touchConcerned(r.Instance)
}

// inSight reports whether the last word of a node about a service is the last one indeed. What it
// said before it could not be reached for a while may be out of date: it may have started something
// since, and died. A database that joins the others still holds that for a moment.
func (v *View) inSight(p *Node, name string) bool {
	return v.Up(p.ID) && p.Of(name).heardAt >= p.UpSince && v.now >= p.UpSince+lateBy
}

// mayConcern: a node that can be reached held a service that is not configured here.
// That counts if a reload configures it. What it never releases by itself counts also if
// the node could be reached before, or can be within a minute: routers exchange what they
// hold before there is a way (10 s, measured).
func (v *View) mayConcern(p *Node, b *discovery.Instance) bool {
	if !v.Up(p.ID) && !p.wasUp {
		v.lookAt(unseen, v.now+unseenFor)
	}
	return (v.Up(p.ID) || b.DeadAfter == 0) && b.Holds() && p.tally.gone < maxInstances
}

// FellSilent reports whether the node held a service when its record vanished.
func (p *Node) FellSilent(name string) bool {
	a := p.Of(name).gone
	return a != nil && !a.returned && !a.released
}

// unexpect: the node holds nothing of a service of which it has no record.
func (v *View) unexpect(p *Node, name string) {
	p.change(name, func(s *Instance) { s.gone = nil })
	v.touchPart(p, name)
	v.unindex(p, name)
}

// believeSettled: the node says that every instance that it holds has a record. That counts when
// all records are here that it flooded; until then, the one that tells of a started service may
// still be on its way.
func (v *View) believeSettled(p *Node) {
	if p.tally.gone == 0 || !p.complete() {
		return
	}
	for name, s := range p.instances {
		switch {
		case s.gone == nil:
		case s.gone.version.Incarnation < p.Record.Version.Incarnation:
			v.unexpect(p, name)
		default:
			v.touchPart(p, name) // see holdGone
		}
	}
}

// fallSilent begins the time of silence anew when the last record is gone: until now srrd there
// lived, and may have renewed what it holds.
func (v *View) fallSilent(p *Node) {
	if p.talks() {
		return
	}
	for _, s := range p.instances {
		if s.gone != nil {
			s.gone.since = v.now
		}
	}
	v.touchNode(p)
}

// expectFrom: from now on a node may hold a service that is configured here, and does not say so.
func (v *View) expectFrom(p *Node, name string, a absence) {
	a.since = v.now
	p.change(name, func(s *Instance) { s.gone = &a })
	v.touch(v.local[name])
}

// Silence is how long a member may hold what was once announced with deadAfter: unheard by this
// node, it may have been detached from it since. What it announces itself when it is detached is the
// same.
func (v *View) Silence(deadAfter time.Duration) time.Duration {
	if deadAfter == 0 {
		return 0
	}
	return max(deadAfter, v.DetachFor+deadMargin)
}

// deadMargin is how much longer than its addresses live a silent node counts as a holder.
const deadMargin = 2 * time.Second

// expectMembers: a member of before that can be reached may hold what it was known to run, until it
// says otherwise or its dead_after has passed.
func (v *View) expectMembers(p *Node) {
	for _, m := range v.members {
		if m.Node == p.ID && v.local[m.Service] != nil {
			p.who.boot = m.Boot
			p.change(m.Service, func(s *Instance) { s.oldest = m.Version })
			// Nor does a node record of an earlier life count: it would say that
			// the node has settled, and holds nothing.
			p.newest.Incarnation = max(p.newest.Incarnation, m.Version.Incarnation)
			p.expect = max(p.expect, m.DeadAfter)
			v.expectFrom(p, m.Service, absence{deadAfter: v.Silence(m.DeadAfter), announced: m.DeadAfter, boot: m.Boot, strict: m.Strict, held: m.Held})
		}
	}
}

// expectReturned: a member can be reached again. What it had let go of it may have started since,
// and fallen silent, or been detached from.
func (v *View) expectReturned(p *Node) {
	for _, m := range v.members {
		s := p.Of(m.Service)
		if m.Node != p.ID || s.Record != nil || s.gone != nil || v.local[m.Service] == nil {
			continue
		}
		p.expect = max(p.expect, m.DeadAfter)
		v.expectFrom(p, m.Service, absence{
			deadAfter: v.Silence(m.DeadAfter), announced: m.DeadAfter, returned: true, boot: p.who.boot, version: s.oldest, strict: m.Strict,
		})
	}
}

// Member is what must survive of a service on another node: that it has it, for how long it may
// hold it, and below which version nothing counts.
type Member struct {
	Service   string
	Node      routerid.ID
	DeadAfter time.Duration
	Boot      discovery.BootID
	Version   discovery.Version
	Held      bool
	Strict    bool
}

func memberOf(r *discovery.Record) Member {
	b := r.Instance
	return Member{Service: b.Service, Node: r.Author, DeadAfter: b.DeadAfter, Held: b.State.Held(), Version: r.Version, Boot: r.Boot, Strict: b.Flags.Has(discovery.Strict)}
}

// forever: the member held the service, and never releases it by itself.
func (m *Member) forever() bool { return m.Held && m.DeadAfter == 0 }

// Member returns what must survive of a service on another node; false if nothing must.
func (v *View) Member(id routerid.ID, name string) (Member, bool) {
	m, ok := v.members[discovery.Key{Author: id, Service: name}]
	return m, ok
}

// remember keeps who else has a service, and for how long it may hold it. Of one that is not
// configured here any more only what Prune left is brought up to date.
func (v *View) remember(p *Node, r *discovery.Record) {
	m, key := memberOf(r), discovery.Key{Author: p.ID, Service: r.Instance.Service}
	if v.local[m.Service] != nil {
		v.keepMember(m)
		p.expect = max(p.expect, m.DeadAfter)
	} else if _, kept := v.members[key]; kept && m.forever() {
		v.keepMember(m)
	} else if kept {
		v.forgetMember(key)
	}
}

// keepMember: the version is saved when an instance begins or ceases to hold the service: what is
// older can come back from the database of a node that was cut off.
func (v *View) keepMember(m Member) {
	key := discovery.Key{Author: m.Node, Service: m.Service}
	if old := v.members[key]; old.Held == m.Held && old.DeadAfter == m.DeadAfter && old.Strict == m.Strict && old.Version.Incarnation == m.Version.Incarnation {
		return
	}
	v.members[key] = m
	v.tell(News{What: Remembered, Node: m.Node, Service: m.Service})
}

func (v *View) forgetMember(key discovery.Key) {
	delete(v.members, key)
	v.tell(News{What: Remembered, Node: key.Author, Service: key.Service})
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
