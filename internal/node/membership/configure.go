package membership

import (
	"srr/internal/medium"
	"srr/internal/service"
)

// Configure registers a service as configured on this node, and returns its unit.
func (v *View) Configure(name string, key service.Unit) *Unit {
	u := v.units[key]
	if u == nil {
		u = &Unit{Key: key}
		v.units[key] = u
	}
	for other, k := range v.services {
		if k.in(key) {
			v.list(u, other)
		}
	}
	v.list(u, name)
	u.members++
	v.local[name] = u
	v.rememberAll(name)
	return u
}

// Remove unregisters a service that is no longer configured on this node.
func (v *View) Remove(name string) {
	u := v.local[name]
	delete(v.local, name)
	v.leaveUnit(u.Key, name)
	u.members--
	if u.members == 0 {
		delete(v.units, u.Key)
		for _, listed := range u.Services {
			v.unlist(u, listed)
		}
	}
}

// rememberAll saves the other nodes that have a newly configured service, so that their holds survive a restart of
// srrd.
func (v *View) rememberAll(name string) {
	for _, p := range v.all {
		s := p.Of(name)
		if a := s.gone; a != nil && a.version != (medium.Version{}) {
			v.keepMember(Member{Service: name, Node: p.ID, DeadAfter: a.announced, Held: !a.released, Version: a.version, Boot: a.boot, Strict: a.strict, Anycast: a.anycast})
		}
		if s.Record != nil {
			v.keepMember(memberOf(s.Record))
			p.expect = max(p.expect, s.Record.Instance.DeadAfter)
		}
	}
}

// ExpectAgain restores the non-expiring holds on a service that a reload has configured again, since they were not
// tracked meanwhile. Nodes whose records are complete hold nothing. Relayed confirmations were ignored meanwhile,
// too, and are read again.
func (v *View) ExpectAgain(name string) {
	for _, p := range v.all {
		m, known := v.members[medium.Key{Author: p.ID, Service: name}]
		if s := p.Of(name); known && m.forever() && s.Record == nil && s.gone == nil && !p.isAccountedFor() {
			p.change(name, func(s *Instance) {
				if s.oldest.Less(m.Version) {
					s.oldest = m.Version
				}
			})
			v.expectFrom(p, name, absence{boot: m.Boot, strict: m.Strict, anycast: m.Anycast})
		}
		p.watches = false
	}
}

// Prune drops the members of services that are no longer configured here. Holds that never expire are kept, since the
// service may be configured again.
func (v *View) Prune() {
	for key, m := range v.members {
		if v.local[m.Service] == nil && !m.forever() {
			v.forgetMember(key)
		}
	}
}

// Restore loads a member that the previous process saved.
func (v *View) Restore(m Member) { v.members[medium.Key{Author: m.Node, Service: m.Service}] = m }

// RestoreConfirmation loads a confirmation that the previous process saved.
func (v *View) RestoreConfirmation(c medium.Confirmation) {
	v.confirmed[medium.Key{Author: c.Node, Service: c.Service}] = c
}
