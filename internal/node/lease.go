package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/node/membership"
	"srr/internal/service"
)

// Lease is the right of this node to run a strict unit, as the voters gave it. It ends by
// itself, and whoever gives it to the core keeps the time.
type Lease struct {
	Held   bool
	Ending bool              // it could not be renewed for half of its length
	Epochs map[string]uint64 // of each service, while it is held; nobody changes it
	// Holder is the node that has it, for others to wait for until Free, which is in boot time.
	// Both are empty where that is not known.
	Holder string
	Free   time.Duration
}

// Leased is a level: how far this node is with the lease of a unit.
type Leased struct {
	Unit  service.Unit
	Lease Lease
}

// Quorum is a level: whether this node reaches a majority of the voters. It does until it is
// told that it does not.
type Quorum struct{ Lost bool }

func (Leased) isInput() {}
func (Quorum) isInput() {}

// WantLease is a strict unit of which something runs here, or is to run.
type WantLease struct {
	Services []string // and their aliases, in the order of their names
	// Free: nobody says any more that it holds them.
	Free bool
	// Kept: nothing of it can be started here, so a lease that has ended is not taken again. It would
	// only keep the others waiting.
	Kept bool
}

func (w *WantLease) same(o *WantLease) bool {
	return w.Free == o.Free && w.Kept == o.Kept && slices.Equal(w.Services, o.Services)
}

// strict reports whether the unit runs only with a lease.
func (u *unit) strict() bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return i.spec.Strict })
}

// ranBefore: a reload has given a group its first strict member while it ran. That one waits for
// a lease; the others run on, unless another node has it.
func (u *unit) ranBefore() bool {
	return !u.adopted && slices.ContainsFunc(u.members, func(i *instance) bool { return i.state == service.Started && i.lease.ranUnder == 0 })
}

// forgetLease: a unit that is not strict any more may become so again while it runs.
func (u *unit) forgetLease() {
	u.lease, u.leaseTold, u.adopted = Lease{}, false, false
	for _, i := range u.members {
		i.changed = i.changed || i.lease.epoch != 0
		i.lease = epochs{}
	}
}

func (n *Node) stepLeased(in Leased) {
	u := n.units[in.Unit]
	if u == nil {
		return
	}
	u.lease, u.leaseTold = in.Lease, u.leaseTold || in.Lease.Held || in.Lease.Holder != "" || !u.ranBefore()
	for _, i := range u.members {
		if e := in.Lease.Epochs[i.spec.Name]; e != i.lease.epoch {
			i.lease.epoch, i.changed = e, true
		}
		if (i.state == service.Started || i.lease.inherited) && i.lease.ranUnder == 0 {
			i.lease.ranUnder = i.lease.epoch // adopted: the lease goes on
		}
	}
	n.mark(u)
}

func (n *Node) stepQuorum(in Quorum) {
	if n.condition.noQuorum == in.Lost {
		return
	}
	n.condition.noQuorum, n.stale = in.Lost, true
	for _, u := range n.units {
		if u.Strict {
			u.rankMoved = n.now.Boot
			n.mark(u)
		}
	}
}

// wantLeases lists the strict units of which anything may run here, also if it is not configured any
// more. It returns the last list as long as that is true.
func (n *Node) wantLeases(last map[service.Unit]WantLease) map[service.Unit]WantLease {
	var next map[service.Unit]WantLease
	if last == nil && len(n.orphans) == 0 && !slices.ContainsFunc(n.order, func(i *instance) bool { return i.spec.Strict }) {
		return nil // as in most clusters, where this is asked for each output
	}
	for key, u := range n.units {
		if !u.Strict || !holdsAny(u) {
			continue
		}
		w := WantLease{Services: n.leasedAliases(u), Free: len(u.view.blockers) == 0}
		for _, i := range u.members {
			w.Services = append(w.Services, i.spec.Name)
		}
		if next == nil {
			next = map[service.Unit]WantLease{}
		}
		next[key] = w
	}
	for name, a := range n.orphans {
		if !a.strict || a.seen {
			continue
		}
		if next == nil {
			next = map[service.Unit]WantLease{}
		}
		key := membership.UnitOf(&a.body)
		w, starts := next[key]
		w.Kept = !starts || w.Kept
		w.Services = append(w.Services, name)
		next[key] = w
	}
	for _, w := range next {
		slices.Sort(w.Services)
	}
	if maps.EqualFunc(last, next, func(a, b WantLease) bool { return a.same(&b) }) {
		return last
	}
	return next
}

// Epoch is that of the lease under which a service runs here, or is to be started; 0: it has none.
func (n *Node) Epoch(name string) uint64 {
	if i := n.instances[name]; i != nil {
		return max(i.lease.epoch, i.lease.ranUnder)
	}
	return 0
}

// withoutLease keeps a service from being started. One that a reload has put into a unit that runs
// gets a lease of its own first.
func withoutLease(n *Node, i *instance) objection {
	u := i.unit
	if !u.Strict {
		return objection{}
	}
	others := n.leasedAliases(u)
	missing := slices.ContainsFunc(others, func(name string) bool { return u.lease.Epochs[name] == 0 })
	switch waits := u.lease.waits(n.now.Boot); {
	case missing:
		return objection{detail: waits + " (also that of " + strings.Join(others, ", ") + ", which has the same address or agent)"}
	case !u.lease.Held || u.lease.Ending || i.lease.epoch == 0:
		return objection{detail: waits}
	}
	return objection{}
}

func (l *Lease) waits(now time.Duration) string {
	if l.Holder == "" || l.Free <= now {
		return "a lease from the voters"
	}
	return fmt.Sprintf("%s's lease, %d s left", l.Holder, (l.Free-now+time.Second-1)/time.Second)
}

// leaseEnds: what runs under a lease stops when that is not renewed, and does not go on under
// the next one, whatever has run in between elsewhere.
func leaseEnds(n *Node, i *instance) objection {
	u := i.unit
	if !u.Strict || !u.leaseTold || i.state == service.Starting && !i.starting.called {
		return objection{}
	}
	switch lost := n.leaseLost(i); {
	case lost != "":
		return objection{reason: service.LeaseEnds, detail: lost}
	case !u.lease.Held:
		return objection{reason: service.LeaseEnds, detail: "it is over"}
	case u.lease.Ending:
		return objection{reason: service.LeaseEnds, detail: "no majority of the voters has responded for half of the lease time"}
	}
	return objection{}
}

// exclusionDiffers: a service that is strict on one node only would be strict on none.
func exclusionDiffers(n *Node, u *unit) objection {
	if id, name := u.view.otherExclusion, u.view.otherExclusionOf; id != 0 {
		return objection{detail: fmt.Sprintf("%s has a different exclusion on %s: make the configuration files match", name, n.others.NameOf(id))}
	}
	return objection{}
}
