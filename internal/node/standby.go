package node

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/discovery"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// Some services run only where somebody else says so: on the leader that Patroni has elected, or on the
// node that a resource agent would promote. Elsewhere `start` or the check answers "standby", which is no
// failure. A node that stands by is ineligible, and stops what it runs.

// readiness is what keeps an instance from running here although nothing has failed.
type readiness struct {
	lacks    string // of a mirrored disk: what this node's copy waits for; empty: nothing
	standby  standby
	probe    probe
	weight   weight
	evidence evidence
	// attributes are what its agent shares with those of other nodes. The core only floods them.
	attributes string
}

// standby is about whose turn it is.
type standby struct {
	why     string        // empty: it may be this node's turn
	byCheck bool          // a check has said so once, so checks can tell
	retryAt time.Duration // `start` has said so, and is not asked again before this
}

// Attributes is a level: what the agent of a service shares with those of other nodes.
type Attributes struct{ Service, Data string }

func (Attributes) isInput() {}

func (n *Node) stepAttributes(in Attributes) {
	if i := n.instances[in.Service]; i != nil && i.attributes != in.Data {
		i.attributes, i.changed, n.stale = in.Data, true, true
	}
}

// checksTurn reports whether its check tells whose turn it is. Then it runs while the service is stopped, too.
func (i *instance) checksTurn() bool { return i.spec.HasCheck && (i.spec.Leader || i.standby.byCheck) }

// standBy notes why it is not this node's turn; without a reason, that it may be.
func (n *Node) standBy(i *instance, why string) {
	if (why == "") != (i.standby.why == "") {
		i.changed, i.unit.rankMoved = true, n.now.Boot
	}
	i.standby.why = why
	n.mark(i.unit)
}

const unanswered = "its health check has not returned a result yet"

// forgetTurn has an instance wait for its check: what that said last is out of date.
func (n *Node) forgetTurn(i *instance) {
	if i.checksTurn() && i.standby.why == "" {
		n.standBy(i, unanswered)
	}
}

// turnChecked takes what a check says about whose turn it is, and reports whether that is all.
func (n *Node) turnChecked(i *instance, in Checked) bool {
	stopped := i.state == service.Stopped && i.checksTurn()
	if !stopped && i.state != service.Started {
		return false
	}
	if stopped && i.spec.Promotable { // in maintenance this is all that happens
		if i.check.fault = ""; in.Health == service.Down && n.maintenance() {
			i.check.fault = "check says down: " + in.Text
		}
		n.mark(i.unit)
	}
	switch {
	case in.Health == service.Standby:
		i.standby.byCheck = true
		n.standBy(i, cmp.Or(in.Text, "its check says so"))
		return true
	case in.Health == service.Up || stopped && !i.spec.Leader && in.Last == service.Down: // down until it is started
		if i.standby.why != "" && n.now.Boot >= i.standby.retryAt {
			n.standBy(i, "")
		}
	case stopped:
		n.standBy(i, "its check says "+in.Last.String()+": "+in.Text)
		if i.spec.Promotable && in.Last == service.Down && !n.maintenance() && !i.want.inactive {
			i.want.inactive, i.want.why, i.want.again = true, service.CheckDown, true // what `activate` has started is broken
		}
	}
	return stopped
}

// retryTurn lets a stopped instance find out by another start what no check tells. It waits while another
// node runs the unit, which would have to stop for that; but not for one whose check says down, which
// keeps it until another node is eligible.
func (n *Node) retryTurn(i *instance) {
	switch {
	case i.standby.why == "" || i.checksTurn() || i.unit.view.worksElsewhere():
	case n.now.Boot < i.standby.retryAt:
		n.wakeAt(i.unit, i.standby.retryAt)
	default:
		n.standBy(i, "")
	}
}

// worksElsewhere reports whether another node holds the unit, and no check of what is vital says down there.
// What is not announced yet may still be coming up, and would never get there if it were stopped for each try.
func (v *view) worksElsewhere() bool {
	k := slices.IndexFunc(v.facts, func(f selection.Facts) bool { return f.Node == v.holder })
	return v.holder != 0 && !slices.ContainsFunc(v.facts[k].Members, func(m *discovery.Instance) bool {
		return m.Flags.Has(discovery.Announced) && m.Health == service.Down &&
			(len(v.unit.Critical) == 0 || slices.Contains(v.unit.Critical, m.Service))
	})
}

// notItsTurn is about the whole unit, which runs in one place.
func notItsTurn(_ *Node, u *unit) objection { return u.standsBy(true) }

// turnIsOver: a member that comes back to a group waits for its check, and the others run on meanwhile.
func turnIsOver(_ *Node, u *unit) objection { return u.standsBy(!holdsStarted(u)) }

func (u *unit) standsBy(alsoUnanswered bool) objection {
	for _, i := range u.members {
		if why := i.standby.why; why != "" && i.state.Active() && (alsoUnanswered || why != unanswered) {
			return objection{reason: service.NotItsTurn, detail: i.spec.Name + ": " + i.standby.why}
		}
	}
	return objection{}
}
