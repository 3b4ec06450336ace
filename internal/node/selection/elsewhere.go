package selection

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Elsewhere is a reachable node's record of a service that it has in a different unit, because the nodes disagree
// about its group. Neither node is a candidate for the other's unit, so they are compared by the service alone
// (docs/internals/decisions/placement.md).
type Elsewhere struct {
	Node     routerid.ID
	Flags    medium.NodeFlags
	Instance *medium.Instance
	Failed   bool // a critical member of that unit has failed there, so it does not start the others
}

// wants reports whether the node holds the service or could start it, which an operator's command may trigger at any
// time.
func (e *Elsewhere) wants() bool {
	return holdOf(e.Instance) != HoldsNothing || e.Instance.State == service.Stopped && !e.Failed &&
		!e.Instance.Flags.Has(medium.Leaving) &&
		e.Flags&(medium.CutOff|medium.JoinGate|medium.DrainHard|medium.NodeLeaving) == 0
}

// Bars reports whether the node with facts f must leave the service to e.Node.
func (e *Elsewhere) Bars(f *Facts) bool {
	if e.Node == f.Node || !e.wants() {
		return false
	}
	mine := Elsewhere{Node: f.Node, Flags: f.Flags}
	for _, m := range f.Members {
		if m.Service == e.Instance.Service {
			mine.Instance = m
		}
	}
	return mine.Instance != nil && e.before(&mine)
}

// before orders two nodes: by running it in maintenance, then by hold, newest claim and router ID.
func (e *Elsewhere) before(other *Elsewhere) bool {
	switch {
	case e.pinned() != other.pinned():
		return e.pinned()
	case holdOf(e.Instance) != holdOf(other.Instance):
		return holdOf(e.Instance) > holdOf(other.Instance)
	case e.Instance.Claim != other.Instance.Claim:
		return e.Instance.Claim > other.Instance.Claim
	}
	return e.Node > other.Node
}

func (e *Elsewhere) pinned() bool {
	return e.Flags.Has(medium.Maintenance) && e.Instance.State == service.Started && e.Instance.Health != service.Down
}

// barsElsewhere reports whether the node with facts f must leave a service to a node that has it in a different unit.
func (u *Unit) barsElsewhere(f *Facts) bool {
	return slices.ContainsFunc(u.Elsewhere, func(e Elsewhere) bool { return e.Bars(f) })
}
