package node

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/discovery"
	"srr/internal/service"
)

// An anycast service runs on every node that has it. Its instances neither outrank nor block each other, but an
// instance that is not anycast does both, as usual. One rule replaces the election: a failed check or a drain
// withdraws the route only while Spec.Anycast other instances serve (docs/decisions/placement.md).

const (
	// yieldQuiet is how long an instance waits after the echo of its intent to withdraw. Instances that fail or are
	// drained at the same moment learn of each other meanwhile.
	yieldQuiet = 250 * time.Millisecond
	// anycastLinger is how long a withdrawn instance still responds, while the routers converge.
	anycastLinger = time.Second
	// silentServesFor is how long a peer whose srrd has exited is presumed to serve. Its addresses last longer.
	silentServesFor = 3 * time.Second
)

// anycast is the state of a started anycast instance.
type anycast struct {
	failing     bool // its check has reported down, and not up since
	yield       discovery.Yield
	echoedAt    time.Duration // when the medium echoed yield; 0: it has not
	withdrawnAt time.Duration // 0: it is not withdrawn
}

// isAnycast reports whether the service may run on all nodes at once. The configuration refuses the conflicting
// settings, but a reload changes Anycast at once and those only when nothing runs.
func (i *instance) isAnycast() bool {
	s := &i.spec
	return s.Anycast > 0 && s.Group == "" && !s.Strict && !s.Resource() && s.Release == service.ReleaseAddress
}

// yield returns why the instance would withdraw if enough others served.
func (n *Node) yield(i *instance) discovery.Yield {
	switch {
	case i.anycast.failing || i.restart.died:
		return discovery.YieldUnhealthy
	case n.baseFlags().Has(discovery.Drained) && !n.maintenance():
		return discovery.YieldDrained
	}
	return discovery.NoYield
}

// stepAnycast applies the rule to an instance.
func (n *Node) stepAnycast(i *instance) {
	a := &i.anycast
	if !i.unit.Anycast {
		*a = anycast{} // a reload may have changed the mode
		return
	}
	n.watchSilent(i)
	if y := n.yield(i); y != a.yield {
		a.yield, a.echoedAt, i.changed = y, 0, true
	}
	if i.state != service.Started {
		return
	}
	if r := &i.record; a.yield != discovery.NoYield && a.echoedAt == 0 && !i.changed && !r.echo.Less(r.rec.Version) {
		a.echoedAt = n.now.Boot
	}
	withdraws := a.yield != discovery.NoYield && n.mayWithdraw(i)
	switch was := a.withdrawnAt != 0; {
	case withdraws && !was && a.yield == discovery.YieldUnhealthy:
		n.emitAnycastEvent(i, service.Withdrawn, "it is unhealthy")
	case was && a.yield == discovery.NoYield:
		n.emitAnycastEvent(i, service.Reannounced, "it is healthy")
	case was && !withdraws:
		n.emitAnycastEvent(i, service.Reannounced, tooFew(i, n.othersPresumed(i)))
	}
	n.noteSince(&a.withdrawnAt, withdraws)
}

// mayWithdraw reports whether an instance that yields may be without its route now.
func (n *Node) mayWithdraw(i *instance) bool {
	a := &i.anycast
	if !i.address.Announced || a.withdrawnAt != 0 {
		return n.othersPresumed(i) >= i.spec.Anycast
	}
	if a.echoedAt == 0 || !n.gate.open {
		return false
	}
	n.wakeAt(i.unit, a.echoedAt+yieldQuiet)
	return n.now.Boot >= a.echoedAt+yieldQuiet && n.othersProven(i, a.yield) >= i.spec.Anycast
}

// watchSilent schedules an evaluation for when a peer is no longer presumed to serve.
func (n *Node) watchSilent(i *instance) {
	for _, f := range i.unit.view.facts[1:] {
		if at, served := n.peers.Node(f.Node).ServedUntil(i.spec.Name); served {
			n.wakeAt(i.unit, at+silentServesFor)
		}
	}
}

// othersProven counts the peers on which an instance may rely when it withdraws. Their checks must be up. Among
// instances that yield at the same time, the unhealthy ones go first, then the drained ones by router ID, so no two rely
// on each other.
func (n *Node) othersProven(i *instance, own discovery.Yield) (count int) {
	for _, f := range i.unit.view.facts[1:] {
		count += bit(f.Reachable && slices.ContainsFunc(f.Members, func(m *discovery.Instance) bool {
			stays := m.Anycast.Yield == discovery.NoYield || own == discovery.YieldUnhealthy || own == discovery.YieldDrained && f.Node > n.opt.RouterID
			return stays && i.servedBy(m) && (m.Health == service.Up || m.CheckInterval == 0)
		}))
	}
	return count
}

// othersPresumed counts the peers that keep a withdrawn instance withdrawn. It includes those whose srrd is
// restarting, so that an upgrade moves no traffic.
func (n *Node) othersPresumed(i *instance) (count int) {
	for _, f := range i.unit.view.facts[1:] {
		at, served := n.peers.Node(f.Node).ServedUntil(i.spec.Name)
		count += bit(f.Reachable && (slices.ContainsFunc(f.Members, i.servedBy) || served && n.now.Boot < at+silentServesFor))
	}
	return count
}

// servedBy reports whether a peer's instance serves all addresses of this one.
func (i *instance) servedBy(m *discovery.Instance) bool {
	return m.Serving() && !slices.ContainsFunc(i.spec.Addresses, func(a netip.Addr) bool { return !slices.Contains(m.Addresses, a) })
}

func tooFew(i *instance, others int) string {
	return fmt.Sprintf("the number of other serving nodes is %d, and anycast.min is %d", others, i.spec.Anycast)
}

// withdrawnAnycast reports whether a started instance keeps its route withdrawn. During a restart in place the other
// instances serve its clients.
func (i *instance) withdrawnAnycast() bool {
	return i.unit.Anycast && (i.anycast.withdrawnAt != 0 || i.restart.due)
}

// linger returns how long a started instance must keep responding before it is stopped or restarted.
func (i *instance) linger() time.Duration {
	if i.unit.Anycast && i.state == service.Started {
		return anycastLinger
	}
	return 0
}

// sibling reports whether a node's instances run beside that of this node.
func (u *unit) sibling(members []*discovery.Instance) bool {
	return u.Anycast && len(members) == 1 && members[0].Anycast.Min > 0
}

func (n *Node) emitAnycastEvent(i *instance, reason service.Reason, detail string) {
	n.event(Event{Kind: EventCall, Subject: i.spec.Name, From: i.state, To: i.state, Reason: reason, Detail: detail})
}

// notNeeded keeps an anycast service off a node that is drained or in maintenance.
func notNeeded(n *Node, u *unit) objection {
	if !u.Anycast || !n.baseFlags().Has(discovery.Drained) && !n.maintenance() || n.othersPresumed(u.members[0]) < u.members[0].spec.Anycast {
		return objection{}
	}
	return objection{detail: "this node is drained or in maintenance, and enough others serve it"}
}

// drainedAnycast stops the instance of a drained node once it may withdraw.
func drainedAnycast(n *Node, i *instance) objection {
	if !i.unit.Anycast || !n.baseFlags().Has(discovery.Drained) {
		return objection{}
	}
	if n.admin.flags.Has(discovery.DrainHard) || i.anycast.withdrawnAt != 0 || i.state == service.Starting && n.othersPresumed(i) >= i.spec.Anycast {
		return objection{reason: service.Drained}
	}
	return objection{}
}

// floodedAnycast returns the anycast part of the instance's record.
func (i *instance) floodedAnycast() discovery.Anycast {
	if !i.unit.Anycast {
		return discovery.Anycast{}
	}
	return discovery.Anycast{Min: i.spec.Anycast, Yield: i.anycast.yield}
}
