package node

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
)

// finishMove ends a move. Only the target decides this: when it runs the unit and all preferences are equal, when the
// move expires, or when the unit has failed there. It does not know the peers' preferences until its view has
// converged. The peers persist and flood its decision, so that it outlasts the target.
func (n *Node) finishMove(u *unit) {
	in := &u.intent
	if in.Kind != medium.IntentPrefer || u.spent == in.Version {
		return
	}
	if in.Target != n.opt.RouterID {
		if selection.Spent(*in, u.view.of(in.Target).Members) {
			u.spent = in.Version
			n.saveUnit(u)
		}
		return
	}
	if !equalPreferences(u.view.order) && u.uneven != in.Version {
		u.uneven = in.Version // remembered even if the preferred node is absent and srrd restarts meanwhile
		n.saveUnit(u)
	}
	switch {
	case selection.Spent(*in, u.view.members): // the host has been replaced since
	case !in.Until.IsZero() && n.passed(n.bootTimeOf(in.Until)):
	case u.view.order[u.view.self].Bar == selection.BarReserved:
	case n.stoppingCritical(u) != "" && anyFailing(u), allFailed(u):
	case holdsStarted(u) && !u.onTwo() && n.gate.open && u.uneven != in.Version:
	default:
		return
	}
	u.spent = in.Version
	n.saveUnit(u)
	n.mark(u)
	n.rankNodes(u)
}

// onTwo reports whether a unit also runs on another node, in an overlap or after a partition. A move stays in force until
// that node has yielded: either may have the newer claim, and without the move each could stop for the other. A holder
// whose srrd is restarting has not yielded.
func (u *unit) onTwo() bool {
	if u.contest.since != 0 {
		return true
	}
	return u.mayOverlap() && slices.ContainsFunc(u.view.facts[1:], func(f selection.Facts) bool {
		return u.view.active(f.Node) || f.Reachable && f.Unknown
	})
}

// equalPreferences compares the nodes that are eligible or still joining, except those that anti-affinity ranks last.
func equalPreferences(order []selection.Candidate) bool {
	for i := range order {
		if (order[i].Eligible() || order[i].Bar == selection.BarJoinGate) && !order[i].Colocated && order[i].Preference != order[0].Preference {
			return false
		}
	}
	return true
}

func (n *Node) unitVerb(u *unit, c Command) (string, error) {
	n.rankNodes(u)
	if !n.canFlood(u) {
		return "", refuse("no member of %s is active on this node, which cannot distribute any more commands; run the command on a node where it is active", u.Key)
	}
	if u.intent.Version.Counter >= medium.MaxNumber {
		return "", refuse("the stop or move recorded for %s has reached the highest possible version number; to reset it, "+
			"stop srrd and remove its state on every node that has it", u.Key)
	}
	if c.Verb == Run || c.Verb == Start && c.Until.IsZero() {
		if names := n.resumeMembers(u, c); len(names) > 0 && u.intent.Kind != medium.IntentStopped {
			return fmt.Sprintf("%s: run %s again", u.Key, strings.Join(names, ", ")), nil
		}
	}
	if c.Verb == Start && u.intent.Kind == medium.IntentStopped && c.Until.IsZero() {
		c.Verb = Run
	}
	when := ""
	in := medium.Intent{Author: clip(c.Author, 32), Reason: clip(c.Reason, 64)}
	switch c.Verb {
	case Stop:
		in.Kind = medium.IntentStopped
	case Run:
		in.Kind = medium.IntentRun
	case Unmove:
		if u.intent.Kind != medium.IntentPrefer {
			return "", refuse("%s has not been moved", u.Key)
		}
		in.Kind = medium.IntentRun
	case Start, Move:
		if u.Anycast {
			return "", refuse("%s is an anycast service, which runs on every node; to take one node out, run `srrctl drain` or `srrctl deactivate %[1]s` there", u.Key)
		}
		if id := u.view.anycastHolder(); id != 0 {
			return "", refuse("%s runs as an anycast service on %s, but is not one on this node; configure it alike on all nodes first", u.Key, id)
		}
		if c.Verb == Start {
			c.Node = n.opt.RouterID
		}
		var err error
		if when, err = n.acceptMove(u, c.Node); err != nil {
			return "", err
		}
		if why := n.whyRefused(u, u.view.candidate(c.Node), selection.Doubted); why != "" {
			when += "; warning: " + why
		}
		when += u.preflightWarning(c.Node)
		in.Kind, in.Target = medium.IntentPrefer, c.Node
		in.Until = n.expiry(c.Until)
		in.Trial = c.Trial
	}
	in.Version = medium.IntentVersion{
		Counter: u.intent.Version.Counter + 1, Stopped: in.Kind == medium.IntentStopped,
		Incarnation: n.flood.incarnation, Author: n.opt.RouterID,
	}
	n.setIntent(u, in)
	return fmt.Sprintf("%s: %s%s", u.Key, describeIntent(in), when), nil
}

// moveExpiry is how long a move holds unless the operator says otherwise.
const moveExpiry = 8 * time.Hour

func (n *Node) expiry(until time.Time) time.Time {
	if until.IsZero() {
		until = n.now.Wall.Add(moveExpiry)
	}
	return until.UTC().Truncate(time.Second)
}

// canFlood reports whether an intent can be flooded, in a member's record or in the node record.
func (n *Node) canFlood(u *unit) bool {
	full := n.uncarriedIntents()
	return len(full) < medium.MaxIntents || slices.ContainsFunc(u.members, n.flooded) ||
		slices.ContainsFunc(full, func(x medium.UnitIntent) bool { return x.Unit == u.Key })
}

// acceptMove returns an error if the unit cannot move to the node, or else describes any delay. Transient conditions,
// which are common in a newly formed cluster, are no reason to refuse: the move stays in force until it ends.
func (n *Node) acceptMove(u *unit, id routerid.ID) (when string, err error) {
	v := &u.view
	k := slices.IndexFunc(v.order, func(c selection.Candidate) bool { return c.Node == id })
	if p := n.peers.Node(id); k < 0 && (p == nil || p.Record == nil || !n.peers.Up(id) || p.Flags.Has(medium.JoinGate)) {
		return "", refuse("srrd on %s does not respond, or is still starting; see `srrctl nodes`", id)
	} else if k < 0 {
		return "", refuse("%s is not active on %s; `srrctl activate %s` there first", u.Key, id, u.missingOn(id))
	}
	o := n.obstacles(u, &v.order[k])
	if o.Any(selection.Joining) {
		return "; it waits until that node has joined, and can announce addresses", nil
	}
	o &^= selection.Unreached.If(!slices.ContainsFunc(v.order, selection.Candidate.Serves))
	o &^= selection.HeldOff.If(!slices.ContainsFunc(v.of(id).Members, needsClear))
	if o.Any(selection.ForMove) {
		return "", u.refuseMove(&v.order[k], o&selection.ForMove)
	}
	switch b, keeper := n.blockerFor(u, id), n.maintenanceHolder(u); {
	case keeper != 0 && keeper != id:
		return fmt.Sprintf("; it waits: the service is held by %s, which is in maintenance", keeper), nil
	case id == v.holder:
	case v.otherExclusion != 0:
		return "", refuse("no node starts %s: %s", u.Key, exclusionDiffers(n, u).detail)
	case o.Any(selection.Blocked):
		return "", refuse("%s could not start on %s: %s", u.Key, id, b)
	case o.Any(selection.Delayed) && b.hold.Until != never:
		return fmt.Sprintf("; it waits for %s at most: %s", (b.hold.Until - n.now.Boot).Round(time.Second), b), nil
	case o.Any(selection.Delayed):
		return "; it waits: " + b.String(), nil
	case n.whyJobIsAwaited(u) != "" && id != u.incumbent().Node:
		return "; it waits: " + n.whyJobIsAwaited(u), nil
	case v.holder != 0 && n.awaitsMetrics(u):
		return "; it waits: " + metricsUnsettled, nil
	case u.Strict && n.condition.votersWait:
		return "; it waits until the voters grant a new lease", nil
	}
	return "", nil
}

// refuseMove names an obstacle of the target, and its remedy.
func (u *unit) refuseMove(c *selection.Candidate, o selection.Obstacles) error {
	id := c.Node
	why := o.Describe(c, u.view.of(id))
	switch {
	case c.Bar == selection.BarNoRecord:
		return refuse("no record received yet from %s for %s; try again in a moment, or run the command on that node", id, u.Key)
	case c.Unhealthy && o.Any(selection.NotLeader|selection.Unreached):
		return refuse("the check of %s is down on %s; `srrctl status` there", u.Key, id)
	case o.Any(selection.Ineligible):
	case o.Any(selection.HeldOff):
		return refuse("%s is held off on %s after a failure; `srrctl clear %s` there first", u.Key, id, u.failedOn(id))
	case o.Any(selection.Unreached):
		return refuse("%s would be unreachable on %s: %s; `srrctl doctor` there", u.Key, id, why)
	case o.Any(selection.Drained):
		return refuse("%s is drained; `srrctl undrain` there first", id)
	case o.Any(selection.Maintained):
		return refuse("%s is in maintenance; `srrctl maintenance off` there first", id)
	}
	return refuse("%s cannot run on %s: %s", u.Key, id, why)
}

// preflightWarning is the end of the reply to a move to a node whose preflight has failed.
func (u *unit) preflightWarning(id routerid.ID) string {
	for _, m := range u.view.of(id).Members {
		if m.Evidence.Preflight == medium.PreflightFailed && !m.State.Held() {
			return "; warning: the preflight of " + m.Service + " has failed there, so its start may fail: " + m.Evidence.Fault
		}
	}
	return ""
}

// missingOn names a service of the unit for which a node has no record.
func (u *unit) missingOn(id routerid.ID) string {
	there := u.view.of(id).Members
	for _, name := range u.Services {
		if !slices.ContainsFunc(there, func(m *medium.Instance) bool { return m.Service == name }) {
			return name
		}
	}
	return u.Services[0]
}

// maintenanceHolder returns the node that runs the unit and keeps it because of maintenance, or 0.
func (n *Node) maintenanceHolder(u *unit) routerid.ID {
	if n.maintenance() && holdsStarted(u) {
		return n.opt.RouterID
	}
	if p := n.peers.Node(u.view.holder); p != nil && p.Flags.Has(medium.Maintenance) {
		return p.ID
	}
	return 0
}

func clip(s string, n int) string {
	if len(s) > n {
		s = s[:n]
	}
	return strings.ToValidUTF8(s, "")
}
