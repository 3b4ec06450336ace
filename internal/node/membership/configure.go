package membership

import (
	"srr/internal/discovery"
	"srr/internal/service"
)

// Configure tells that a service is configured on this node from now on, and returns its unit.
func (v *View) Configure(name string, key service.Unit) *Unit {
	u := v.units[key]
	if u == nil {
		u = &Unit{Key: key}
		v.units[key] = u
	}
	for other, k := range v.services {
		if k.in(key) {
			u.add(other)
		}
	}
	u.add(name)
	u.members++
	v.local[name] = u
	v.rememberAll(name)
	return u
}

// Remove tells that a service is not configured on this node any more.
func (v *View) Remove(name string) {
	u := v.local[name]
	delete(v.local, name)
	v.leaveUnit(u.Key, name)
	if u.members--; u.members == 0 {
		delete(v.units, u.Key)
	}
}

// rememberAll keeps who else has a service that is configured here since now: who may hold it counts
// also after srrd is started again.
func (v *View) rememberAll(name string) {
	for _, p := range v.all {
		s := p.Of(name)
		if a := s.gone; a != nil && a.version != (discovery.Version{}) {
			v.keepMember(Member{Service: name, Node: p.ID, DeadAfter: a.announced, Held: !a.released, Version: a.version, Boot: a.boot, Strict: a.strict})
		}
		if s.Record != nil {
			v.keepMember(memberOf(s.Record))
			p.expect = max(p.expect, s.Record.Instance.DeadAfter)
		}
	}
}

// ExpectAgain: a reload has configured a service of which is kept that another node holds it and
// never releases it by itself, and meanwhile nobody noted what became of that. If all records of
// the node are here, it does not. Nor was heard what anybody confirmed of it.
func (v *View) ExpectAgain(name string) {
	for _, p := range v.all {
		m, known := v.members[discovery.Key{Author: p.ID, Service: name}]
		if s := p.Of(name); known && m.forever() && s.Record == nil && s.gone == nil && !p.complete() {
			p.change(name, func(s *Instance) {
				if s.oldest.Less(m.Version) {
					s.oldest = m.Version
				}
			})
			v.expectFrom(p, name, absence{boot: m.Boot, strict: m.Strict})
		}
		p.watches = false
	}
}

// Prune drops what was kept of services that are not configured here any more, but for who holds
// one and never releases it by himself: it may be configured again.
func (v *View) Prune() {
	for key, m := range v.members {
		if v.local[m.Service] == nil && !m.forever() {
			v.forgetMember(key)
		}
	}
}

// Restore takes what the last process has kept.
func (v *View) Restore(m Member) { v.members[discovery.Key{Author: m.Node, Service: m.Service}] = m }

// RestoreConfirmation does the same for a confirmation.
func (v *View) RestoreConfirmation(c discovery.Confirmation) {
	v.confirmed[discovery.Key{Author: c.Node, Service: c.Service}] = c
}
