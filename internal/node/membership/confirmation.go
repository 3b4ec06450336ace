package membership

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// Confirm keeps the word of an operator, or of a node that heard another one all the time, that a
// service does not run there: the newest incarnation covers the older ones. It reports whether that
// is news. Whether one about this node counts, its caller knows.
func (v *View) Confirm(c discovery.Confirmation, why service.Reason) bool {
	key := discovery.Key{Author: c.Node, Service: c.Service}
	if v.IsConfirmed(c.Node, c.Service, c.Boot, c.Incarnation) || !v.mayConfirm(c) {
		return false
	}
	v.confirmed[key] = c
	if p := v.nodes[c.Node]; p != nil {
		p.releaseSilenced(c.Service)
	}
	v.tell(News{What: Confirmed, Node: c.Node, Service: c.Service, Reason: why})
	return true
}

// mayConfirm: a confirmation of a boot or incarnation that is over says nothing, nor does one of
// what its node calls anything else than failed and held.
func (v *View) mayConfirm(c discovery.Confirmation) bool {
	p := v.nodes[c.Node]
	if p == nil {
		return true
	}
	if _, reported := p.Reports(c.Service); reported {
		return false
	}
	return p.Record == nil || c.Boot == p.who.boot && c.Incarnation >= p.Record.Version.Incarnation
}

// Reports: srrd itself tells what becomes of a service on the node, and no operator has to. That it
// is stopped counts for nothing where another node may run it under the same router ID.
func (p *Node) Reports(name string) (service.State, bool) {
	r := p.Of(name).Record
	if r == nil || r.Instance.State == service.FailedHeld || p.who.until != 0 && !r.Instance.Holds() {
		return 0, false
	}
	return r.Instance.State, true
}

// hearConfirmations takes what a node passes on: of services that this node does not have, only
// their operators' own node speaks. Nor does it count what is left of a node that cannot be reached,
// or could not a moment ago: it did not watch.
func (v *View) hearConfirmations(p *Node, cs []discovery.Confirmation) {
	if !p.watches {
		return
	}
	for k := range cs {
		c := &cs[k]
		_, known := v.confirmed[discovery.Key{Author: c.Node, Service: c.Service}]
		switch {
		case !known && len(v.confirmed) >= maxConfirmed:
		case c.Node == v.self:
			v.tell(News{What: AboutThisNode, Node: p.ID, Service: c.Service, Word: c})
		case v.local[c.Service] != nil:
			why := service.ConfirmedStopped
			if p := v.nodes[c.Node]; p != nil && p.Of(c.Service).gone != nil && p.Of(c.Service).gone.deadAfter > 0 {
				why = service.SilenceOver
			}
			v.Confirm(*c, why)
		}
	}
}

// beginWatch notes that a node can be reached since now, or cannot any more.
func (v *View) beginWatch(p *Node) {
	p.UpSince, p.watches = v.now, false
	v.lookAt(reporters, v.now+lateBy)
}

// HearReporters hears the confirmations that a node passes on when it can be reached for long
// enough.
func (v *View) HearReporters() {
	for _, p := range v.all {
		if p.watches || !v.Up(p.ID) {
			continue
		}
		if due := p.UpSince + lateBy; v.now < due {
			v.lookAt(reporters, due)
			continue
		}
		p.watches = true
		if p.Record != nil {
			v.hearConfirmations(p, p.Record.Node.Confirmed)
		}
		for _, name := range p.names() {
			if r := p.Of(name).Record; r != nil {
				v.hearConfirmations(p, r.Instance.Confirmed)
			}
		}
	}
}

// Unconfirm ends what was said of a state that is over: what starts afterwards, in the same
// incarnation, it does not cover.
func (v *View) Unconfirm(id routerid.ID, name string) {
	key := discovery.Key{Author: id, Service: name}
	if _, ok := v.confirmed[key]; ok {
		delete(v.confirmed, key)
		v.tell(News{What: Unconfirmed, Node: id, Service: name})
	}
}

// unconfirmAll: out of sight, a node may start again what somebody vouched for.
func (v *View) unconfirmAll(id routerid.ID) {
	for key := range v.confirmed {
		if key.Author == id {
			v.Unconfirm(id, key.Service)
		}
	}
}

// UnconfirmOthers ends what was said of services on other nodes when this one has not heard them
// for a while: they may have started again what was vouched for.
func (v *View) UnconfirmOthers(of func(service string) bool) {
	for key := range v.confirmed {
		if key.Author != v.self && of(key.Service) {
			v.Unconfirm(key.Author, key.Service)
		}
	}
}

// Confirmation returns what somebody has confirmed of a service on a node.
func (v *View) Confirmation(id routerid.ID, name string) (discovery.Confirmation, bool) {
	c, ok := v.confirmed[discovery.Key{Author: id, Service: name}]
	return c, ok
}

// Confirmations lists those of some services, sorted, as many as a record takes.
func (v *View) Confirmations(of func(service string) bool) (cs []discovery.Confirmation) {
	if len(v.confirmed) == 0 {
		return nil
	}
	for key, c := range v.confirmed {
		if of(key.Service) {
			cs = append(cs, c)
		}
	}
	slices.SortFunc(cs, func(a, b discovery.Confirmation) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Node, b.Node))
	})
	return cs[:min(len(cs), discovery.MaxConfirmed)]
}

// ToConfirm is what somebody confirms who says now that a service does not run on another node: of
// every life of that node which may hold it.
func (v *View) ToConfirm(p *Node, name string) discovery.Confirmation {
	c := discovery.Confirmation{Service: name, Node: p.ID, Boot: p.who.boot, Incarnation: p.newest.Incarnation}
	if p.who.until != 0 {
		return c // about the router ID, whoever speaks under it
	}
	if s := p.Of(name); v.earlyHolds(p, s) {
		c.Boot, c.Incarnation = s.early.Boot, max(s.early.Version.Incarnation, c.Incarnation)
	} else if a := s.gone; a != nil {
		c.Boot, c.Incarnation = a.boot, max(a.version.Incarnation, c.Incarnation)
	}
	return c
}

// Released is what this node can confirm of a service on a silent one, and from when on: that its
// dead_after is over. Only who heard it all the time knows that.
func (v *View) Released(p *Node, name string) (c discovery.Confirmation, from time.Duration, knows bool) {
	a := p.Of(name).gone
	if a == nil || !a.watched || a.since < p.UpSince || a.forever || a.deadAfter == 0 || p.talks() || !v.Up(p.ID) || p.who.until != 0 || p.tally.silenced > 0 ||
		v.net.reach[p.ID].Untrusted {
		return c, 0, false
	}
	return discovery.Confirmation{Service: name, Node: p.ID, Boot: a.boot, Incarnation: a.version.Incarnation}, a.since + a.deadAfter, true
}

// ReportedUnknown names a node of which a record says that it fell silent while it held the
// service. Who heard it itself knows better.
func (v *View) ReportedUnknown(r *discovery.Record) (who routerid.ID, unknown bool) {
	name := r.Instance.Service
	for _, id := range r.Instance.Unknown {
		if id == v.self || !v.Up(id) {
			continue
		}
		_, confirmed := v.confirmed[discovery.Key{Author: id, Service: name}]
		if p := v.nodes[id]; !confirmed && (p == nil || !p.knows(name)) {
			return id, true
		}
	}
	return 0, false
}

// knows reports whether this node has its own idea of what the other one holds.
func (p *Node) knows(name string) bool {
	s := p.Of(name)
	return s.gone != nil || s.tells() || p.complete()
}

// Reporter names who says of another node what this one did not hear itself.
func (v *View) Reporter(name string, of routerid.ID) routerid.ID {
	for _, p := range v.all {
		r := p.Of(name).Record
		if r == nil || !v.Up(p.ID) {
			continue
		}
		if who, unknown := v.ReportedUnknown(r); unknown && who == of {
			return p.ID
		}
	}
	return 0
}

// Reporters are the nodes that say of another one that it fell silent while it held the
// service. They may have heard more of it than this node, which a word given here does
// not cover: the records do not tell.
func (v *View) Reporters(name string, of routerid.ID) string {
	var ids []string
	for _, p := range v.all {
		if r := p.Of(name).Record; r != nil && v.Up(p.ID) && slices.Contains(r.Instance.Unknown, of) {
			ids = append(ids, p.ID.String())
		}
	}
	return strings.Join(ids, ", ")
}
