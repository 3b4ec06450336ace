package membership

import (
	"iter"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// NodeView is another node as operators see it.
type NodeView struct {
	ID        routerid.ID
	Reach     medium.Reach
	Node      *medium.Record   // nil: srrd there is silent
	Flags     medium.NodeFlags // of its last node record
	Duplicate bool
	Instances []medium.Record    // sorted by service
	Unknown   map[string]Unclear // services that it may hold
}

// Unclear is why it is not known whether a node holds a service.
type Unclear struct {
	Why string
	// NeedsWord is set if the hold does not end without an operator's confirmation.
	NeedsWord bool
}

// Show returns the other nodes, sorted by router ID.
func (v *View) Show() []NodeView {
	type named struct { // cheaper to sort than records are
		name   string
		record *medium.Record
	}
	var vs []NodeView
	var said []named
	for _, p := range v.all {
		w := NodeView{ID: p.ID, Reach: v.net.reach[p.ID], Node: p.Record, Flags: p.Flags, Duplicate: p.Shared(), Unknown: map[string]Unclear{}}
		said = said[:0]
		for name, s := range p.instances {
			if s.Record != nil {
				said = append(said, named{name, s.Record})
			}
			if !p.mayHoldInstance(s) {
				continue
			}
			if h := v.Hold(p, name); h.Blocked() {
				w.Unknown[name] = Unclear{h.cause(), !h.Transient()}
			}
		}
		slices.SortFunc(said, func(a, b named) int { return strings.Compare(a.name, b.name) })
		w.Instances = slices.Grow(w.Instances, len(said))
		for _, r := range said {
			w.Instances = append(w.Instances, *r.record)
		}
		vs = append(vs, w)
	}
	return vs
}

// Counted yields each valid instance record of the peers with its node record, ordered by node only.
func (v *View) Counted() iter.Seq2[*medium.Record, *medium.Record] {
	return func(yield func(node, instance *medium.Record) bool) {
		for _, p := range v.all {
			if p.Record == nil {
				continue
			}
			for _, s := range p.instances {
				if s.Record != nil && !yield(p.Record, s.Record) {
					return
				}
			}
		}
	}
}

// Partners are the other nodes that can be reached and on which a service is active, sorted.
func (v *View) Partners(name string) (ids []routerid.ID) {
	if k := v.services[name]; k != nil {
		for _, id := range k.authors {
			if p := v.nodes[id]; p != nil && v.upForService(id, name) && p.Of(name).Record != nil {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// NameOf returns a node's name, or its router ID if the name is unknown.
func (v *View) NameOf(id routerid.ID) string {
	if p := v.nodes[id]; p != nil && p.Record != nil && p.Record.Node.Name != "" {
		return p.Record.Node.Name
	}
	return id.String()
}

// Intents returns the intents that the peers flood for a unit.
func (v *View) Intents(u service.Unit) (all []medium.Intent) {
	for _, p := range v.all {
		for _, name := range p.names() {
			if r := p.Of(name).Record; r != nil && UnitOf(r.Instance) == u {
				all = append(all, r.Instance.Intent)
			}
		}
		if p.Record == nil {
			continue
		}
		for _, in := range p.Record.Node.Intents {
			if in.Unit == u {
				all = append(all, in.Intent)
			}
		}
	}
	return all
}
