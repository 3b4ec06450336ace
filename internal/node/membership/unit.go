package membership

import (
	"cmp"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Unit is a group, or a service without one, that is configured on this node.
type Unit struct {
	Key      service.Unit
	Services []string // its members on any node, sorted
	// Strict: it runs here only with a lease of the voters.
	Strict bool
	// Anycast: it runs here beside the instances of other nodes that are anycast, too.
	Anycast bool
	members int // services that are configured here
	touched bool

	followsRollCall bool // see FollowRollCall
}

// UnitOf names the unit of an instance.
func UnitOf(b *medium.Instance) service.Unit {
	if b.Group != "" {
		return service.Unit{Name: b.Group, Group: true}
	}
	return service.Unit{Name: b.Service}
}

// list adds a service to the members of a unit.
func (v *View) list(u *Unit, name string) {
	if at, here := slices.BinarySearch(u.Services, name); !here {
		u.Services = slices.Insert(u.Services, at, name)
		v.listedIn[name] = append(v.listedIn[name], u)
	}
}

// unlist undoes list in the index. The caller updates or drops the unit.
func (v *View) unlist(u *Unit, name string) {
	v.listedIn[name] = slices.DeleteFunc(v.listedIn[name], func(other *Unit) bool { return other == u })
	if len(v.listedIn[name]) == 0 {
		delete(v.listedIn, name)
	}
}

// leaveUnit removes a service from a unit once no node has it there. It would otherwise be a critical member that is
// active nowhere.
func (v *View) leaveUnit(key service.Unit, name string) {
	u, k := v.units[key], v.services[name]
	if u == nil || v.local[name] == u || k != nil && k.in(key) {
		return
	}
	u.Services = slices.DeleteFunc(u.Services, func(s string) bool { return s == name })
	v.unlist(u, name)
	v.touch(u)
}

// touch marks a unit for reevaluation. It ignores nil.
func (v *View) touch(u *Unit) {
	if u != nil && !u.touched {
		u.touched = true
		v.touched = append(v.touched, u)
	}
}

// Touched returns the local units affected by changes since the last call. The next change overwrites the slice.
func (v *View) Touched() []*Unit {
	us := v.touched
	v.touched = us[:0]
	for _, u := range us {
		u.touched = false
	}
	return us
}

// touchNode touches every unit that a node has, or may have, a part in.
func (v *View) touchNode(p *Node) {
	for name, s := range p.instances {
		if s.hasRecord() || s.gone != nil || len(s.silenced) > 0 {
			v.touchService(name)
		}
	}
	v.touchIfExited(p)
}

// touchIfExited touches all units, since Released also concerns the services of which an exit has left nothing.
func (v *View) touchIfExited(p *Node) {
	if p.exitedAt == 0 {
		return
	}
	for _, u := range v.units {
		v.touch(u)
	}
}

// touchService touches every unit that lists a service. There are several if the nodes group it differently.
func (v *View) touchService(name string) {
	for _, u := range v.listedIn[name] {
		v.touch(u)
	}
}

// known is a service that appears in a peer's record.
type known struct {
	authors []routerid.ID // sorted
	part    map[routerid.ID]part
}

// part is how one author has configured a service. Units differ between authors if groups do.
type part struct {
	unit     service.Unit
	critical bool
}

// in reports whether any author has the service in the unit.
func (k *known) in(u service.Unit) bool {
	for _, m := range k.part {
		if m.unit == u {
			return true
		}
	}
	return false
}

// index updates the service and address indexes when record b replaces old, which may be nil, and touches the
// affected units.
func (v *View) index(p *Node, old, b *medium.Instance) {
	if old == nil || !slices.Equal(old.Addresses, b.Addresses) {
		v.unindexAddresses(p.ID, old)
		v.indexAddresses(p.ID, b)
	}
	k := v.services[b.Service]
	if k == nil {
		k = &known{part: map[routerid.ID]part{}}
		v.services[b.Service] = k
	}
	if at, here := slices.BinarySearch(k.authors, p.ID); !here {
		k.authors = slices.Insert(k.authors, at, p.ID)
	}
	u, was := UnitOf(b), k.part[p.ID].unit
	k.part[p.ID] = part{u, b.Critical}
	if was != u {
		v.leaveUnit(was, b.Service)
	}
	if own := v.units[u]; own != nil {
		v.list(own, b.Service)
	}
	v.touchService(b.Service)
}

// unindex removes a node from a service's index once it has neither a record nor a hold.
func (v *View) unindex(p *Node, name string) {
	k := v.services[name]
	if s := p.Of(name); k == nil || s.Record != nil || s.gone != nil {
		return
	}
	if at, here := slices.BinarySearch(k.authors, p.ID); here {
		k.authors = slices.Delete(k.authors, at, at+1)
	}
	was := k.part[p.ID].unit
	delete(k.part, p.ID)
	v.leaveUnit(was, name)
	if v.local[name] != nil {
		return // keep oldest, to reject older records that return
	}
	p.change(name, func(s *Instance) { s.oldest = medium.Version{} })
	if len(k.authors) == 0 {
		delete(v.services, name)
	}
}

func compareKeys(a, b medium.Key) int {
	return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Service, b.Service))
}

func (v *View) indexAddresses(id routerid.ID, b *medium.Instance) {
	v.addresses.changes++
	who := medium.Key{Author: id, Service: b.Service}
	for _, a := range b.Addresses {
		at, here := slices.BinarySearchFunc(v.addresses.by[a], who, compareKeys)
		if !here {
			v.addresses.by[a] = slices.Insert(v.addresses.by[a], at, who)
		}
	}
}

func (v *View) unindexAddresses(id routerid.ID, b *medium.Instance) {
	if b == nil {
		return
	}
	v.addresses.changes++
	who := medium.Key{Author: id, Service: b.Service}
	for _, a := range b.Addresses {
		v.addresses.by[a] = slices.DeleteFunc(v.addresses.by[a], func(e medium.Key) bool { return e == who })
		if len(v.addresses.by[a]) == 0 {
			delete(v.addresses.by, a)
		}
	}
}

// concerns reports whether a service or its unit is configured here.
func (v *View) concerns(b *medium.Instance) bool {
	return v.local[b.Service] != nil || v.units[UnitOf(b)] != nil
}

// counts is like concerns, for a service of which the node no longer has a record.
func (v *View) counts(p *Node, name string) bool {
	k := v.services[name]
	return v.local[name] != nil || k != nil && v.units[k.part[p.ID].unit] != nil
}

// Parts returns the nodes that have, or may hold, a member of a unit, sorted. The next call overwrites the slice.
func (v *View) Parts(u *Unit) []routerid.ID {
	ids := v.ids[:0]
	for _, name := range u.Services {
		if k := v.services[name]; k != nil {
			ids = append(ids, k.authors...)
		}
	}
	for _, p := range v.all {
		if p.tally.gone+p.tally.early+p.tally.silenced > 0 && slices.ContainsFunc(u.Services, p.mayHold) {
			ids = append(ids, p.ID)
		}
	}
	slices.Sort(ids)
	v.ids = ids
	return slices.Compact(ids)
}

// Critical reports whether a member of a unit is critical on another node that can be reached and
// has it there.
func (v *View) Critical(u *Unit, name string) bool {
	if k := v.services[name]; k != nil {
		for id, m := range k.part {
			if p := v.nodes[id]; m.critical && m.unit == u.Key && v.UpFor(u, id) && p != nil && p.Of(name).hasRecord() {
				return true
			}
		}
	}
	return false
}

// Failed reports whether a critical member of a unit has failed on the node.
func (p *Node) Failed(u service.Unit) bool {
	for _, s := range p.instances {
		if s.Record == nil {
			continue
		}
		b := s.Record.Instance
		if b.Critical && b.GivenUp() && UnitOf(b) == u {
			return true
		}
	}
	return false
}
