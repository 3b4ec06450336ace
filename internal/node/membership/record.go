package membership

import (
	"fmt"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Seen handles a record of another node.
func (v *View) Seen(r medium.Record) {
	if v.exceeds(&r) {
		return
	}
	p := v.ensureNode(r.Author)
	defer v.compareCoverage(p, p.coverage())
	switch {
	case p.Record != nil && r.Version.Incarnation == p.Record.Version.Incarnation && r.Nonce != p.Record.Nonce:
		v.keepIfHeld(p, &r)
		v.markDuplicate(p, Never)
	case r.Node != nil:
		v.seenNode(p, r)
	case r.Instance != nil:
		v.seenInstance(p, r)
	}
}

// exceeds reports whether a record would exceed the limits.
func (v *View) exceeds(r *medium.Record) bool {
	p := v.nodes[r.Author]
	switch {
	case p == nil && len(v.nodes) >= maxNodes:
		v.TooMany = fmt.Sprintf("more than %d nodes send records for this cluster; the rest are ignored", maxNodes)
	case p != nil && r.Instance != nil && p.tally.records+p.tally.early >= maxInstances && !p.Of(r.Instance.Service).hasRecord():
		v.TooMany = fmt.Sprintf("%s sends records of more than %d services; the rest are ignored", p.ID, maxInstances)
	default:
		return false
	}
	return true
}

// Limits on the state about other nodes, since any router can flood LSAs under any author.
const (
	maxNodes     = 1024
	maxInstances = medium.MaxInstances // also bounds the holds of a node's earlier boots
	maxConfirmed = 4096                // confirmations relayed by peers
)

// ensureNode returns the entry of a node, and creates it if necessary.
func (v *View) ensureNode(id routerid.ID) *Node {
	p := v.nodes[id]
	if p == nil {
		p = &Node{ID: id, instances: map[string]*Instance{}, wasUp: v.Routed(id)}
		v.beginWatch(p)
		v.nodes[id] = p
		at, _ := slices.BinarySearchFunc(v.all, id, (*Node).compare)
		v.all = slices.Insert(v.all, at, p)
		v.expectMembers(p)
	}
	return p
}

func (v *View) seenNode(p *Node, r medium.Record) {
	if r.Version.Less(p.newest) || p.Record != nil && !p.newest.Less(r.Version) {
		return
	}
	v.clearDisproved(p)
	fresh := p.Record == nil || p.Record.Version.Incarnation != r.Version.Incarnation
	if p.Record == nil {
		v.ChangedAt = v.clock.Now() // only a new author counts; updates from known ones must not keep the join gate closed
	}
	p.newest = r.Version
	v.identify(p, &r, fresh)
	old := p.Flags
	v.setRecord(p, &r)
	p.Flags = r.Node.Flags
	p.name = r.Node.Name
	if fresh {
		v.newIncarnation(p, r)
	}
	v.applySettled(p)
	v.applyLeaving(p)
	v.handleConfirmations(p, r.Node.Confirmed)
	v.emit(Event{Kind: RecordAccepted, Node: p.ID, Record: &r})
	if fresh || old != r.Node.Flags {
		v.touchNode(p)
	}
}

// setRecord replaces a node record. Probes, votes and fence devices also concern the units of which the node has no record.
func (v *View) setRecord(p *Node, r *medium.Record) {
	body := func(r *medium.Record) *medium.Node {
		if r == nil {
			return &medium.Node{}
		}
		return r.Node
	}
	was, is := body(p.Record), body(r)
	p.Record = r
	probesDiffer := (was.Flags | is.Flags).Has(medium.Probing) && was.Flags != is.Flags
	if probesDiffer || !was.Evidence.SameQuorum(&is.Evidence) {
		for _, u := range v.units {
			v.touch(u)
		}
	}
}

// newIncarnation drops the records of a node's earlier incarnations. It may still hold those services, or hold them
// again after a reboot, until its records are complete.
func (v *View) newIncarnation(p *Node, r medium.Record) {
	p.exitedAt = 0
	for _, name := range p.names() {
		if s := p.Of(name); s.Record != nil && s.Record.Version.Incarnation != r.Version.Incarnation {
			v.dropRecord(p, name)
		}
	}
	for _, name := range p.names() {
		switch early := p.Of(name).early; {
		case early == nil:
		case early.Version.Incarnation == r.Version.Incarnation:
			p.change(name, func(s *Instance) { s.early = nil })
			v.seenInstance(p, *early)
		case early.Version.Incarnation < r.Version.Incarnation:
			v.dropEarly(p, name)
		}
	}
	v.emit(Event{Kind: Noted, Node: p.ID, Text: fmt.Sprintf("%s runs srrd, incarnation %d", r.Node.Name, r.Version.Incarnation)})
}

func (v *View) seenInstance(p *Node, r medium.Record) {
	name := r.Instance.Service
	known := p.Of(name)
	if p.Record == nil || r.Version.Incarnation != p.Record.Version.Incarnation {
		if (known.early == nil || known.early.Version.Less(r.Version)) && p.newest.Incarnation <= r.Version.Incarnation {
			p.change(name, func(s *Instance) { s.early = &r })
			v.touchService(r.Instance.Service)
		}
		return
	}
	old, absent := known.Record, known.receivedAt < p.UpSince
	if r.Version.Less(known.oldest) || old != nil && !old.Version.Less(r.Version) {
		return
	}
	var before *medium.Instance
	if old != nil {
		before = old.Instance
		p.here.remove(before)
	}
	p.here.Add(r.Instance)
	p.change(name, func(s *Instance) { s.Record, s.receivedAt, s.oldest, s.gone = &r, v.clock.Now(), r.Version, nil })
	if _, reported := p.Reports(name); reported {
		v.Unconfirm(p.ID, name)
	}
	v.dropReplacedHolds(p, name)
	v.applySettled(p)
	v.index(p, before, r.Instance)
	v.emit(Event{Kind: RecordAccepted, Node: p.ID, Record: &r})
	v.handleConfirmations(p, r.Instance.Confirmed)
	v.remember(p, &r)
	switch {
	case v.local[name] == nil:
	case before == nil:
		v.emit(Event{Kind: Joined, Node: p.ID, Service: name})
	case mayHaveEnded(before, r.Instance, absent):
		v.emit(Event{Kind: MayHaveEnded, Node: p.ID, Service: name})
	}
}

// mayHaveEnded reports whether a node may have called `stop` between two of its records. If absent is set, it was
// unreachable in between.
func mayHaveEnded(was, is *medium.Instance, absent bool) bool {
	switch is.State {
	case service.Starting, service.Started, service.Stopping:
		return false // a later record will show the stop
	}
	return absent || was.State.Held() && was.State != is.State
}

// Gone handles the flush of another node's record.
func (v *View) Gone(e medium.Gone) {
	p := v.nodes[e.Key.Author]
	if p == nil {
		return
	}
	defer v.expire(p)
	defer v.compareCoverage(p, p.coverage())
	v.clearDisproved(p)
	if e.Key.Service != "" {
		v.goneInstance(p, e)
		return
	}
	if p.Record == nil || e.Version.Less(p.Record.Version) {
		return
	}
	v.emit(Event{Kind: Noted, Node: p.ID, Text: "srrd there is not heard any more"})
	if v.isCurrent(p) && p.complete() {
		p.exitedAt = v.clock.Now()
	}
	for _, name := range p.names() {
		r := p.Of(name).Record
		if r == nil {
			continue
		}
		v.dropRecord(p, name)
		if next := p.Of(name).early; next == nil || next.Version.Less(r.Version) {
			p.change(name, func(s *Instance) { s.early = r }) // counts again if the node record comes back
		}
	}
	v.setRecord(p, nil)
	v.fallSilent(p, e.Silent)
	v.touchNode(p)
	v.ChangedAt = v.clock.Now()
}

func (v *View) goneInstance(p *Node, e medium.Gone) {
	if r := p.Of(e.Key.Service).Record; r != nil && !e.Version.Less(r.Version) {
		v.dropRecord(p, e.Key.Service)
	}
	if r := p.Of(e.Key.Service).early; r != nil && !e.Version.Less(r.Version) {
		v.dropEarly(p, e.Key.Service)
		v.fallSilent(p, e.Silent)
	}
}
