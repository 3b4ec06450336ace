// Package hooks runs programs when this node becomes master or backup of a service, as keepalived runs its notify
// scripts. The state is derived from the core's published state, and hooks have no effect on the core.
package hooks

import "srr/internal/service"

// State is the role of this node for a service, in the terms of VRRP.
type State string

// The states. None means that no state was notified for the service since boot.
const (
	None   State = ""
	Master State = "master"
	Backup State = "backup"
	Fault  State = "fault"
	Stop   State = "stop"
)

// Facts describe a service on this node.
type Facts struct {
	State service.State
	// Serves: it is started, and its addresses are on their interfaces.
	Serves bool
	// Arriving: addresses of it or of its group are about to be added.
	Arriving bool
	// Resuming: its addresses expired in a stall, and return unless another node has taken over.
	Resuming bool
	// Unfit: this node cannot take the service or its group.
	Unfit bool
	// Unchecked: a check that could make it unfit has not answered since srrd started.
	Unchecked bool
	// Leaving: srrd ends, and hands its services over.
	Leaving bool
}

// Tracker derives from Facts the states to notify. It is plain data.
type Tracker struct {
	// Last is the last state notified, possibly before a restart of srrd.
	Last State
	// The service was seen active, and was seen not serving, by this srrd.
	wasActive, wasIdle bool
}

// Step returns the states to notify, in order.
func (t *Tracker) Step(f Facts) (news []State) {
	next := t.next(f)
	// keepalived passes through BACKUP on its way to MASTER, and scripts rely on that.
	if next == Master && t.Last != Master && t.Last != Backup && t.wasIdle {
		news = append(news, Backup)
	}
	if next != t.Last {
		news = append(news, next)
	}
	t.Last, t.wasActive, t.wasIdle = next, t.wasActive || f.State.Active(), t.wasIdle || !f.Serves
	return news
}

func (t *Tracker) next(f Facts) State {
	switch {
	case f.Serves && f.Arriving, f.State == service.Stopping: // the outcome is not known yet
		return t.Last
	case f.Serves:
		return Master
	case f.State == service.Inactive && !t.wasActive && t.Last != Master: // srrd has just started
		return t.Last
	case f.Leaving, f.State == service.Inactive, f.State == service.Disabled, f.State == service.Deactivated:
		if t.Last == None {
			return None
		}
		return Stop
	case f.Unfit:
		return Fault
	case t.Last != Master && f.Unchecked, t.Last == Master && f.Resuming:
		return t.Last
	}
	return Backup
}
