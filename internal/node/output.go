package node

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// Output is how the world should look. It is a level: applying it twice or
// late is harmless. Package apply does it, in this order:
//
//  1. what TakeSaves gives: it must survive. Records of a new incarnation wait
//     until it is durable, everything else goes on after a short while.
//  2. Routes: withdraw, disown, own, announce. Leases.
//  3. Records.
//  4. Calls: what vanished is killed, then the new ones.
//  5. Checks, Watch and Drains.
//
// The facts of the routing driver (Routed) come back before anything is
// flooded, and gate the rest: `start` is asked for after the address is owned,
// an address announced after the service has started and been checked, and the
// release flooded after it is withdrawn.
type Output struct {
	Records []discovery.Record
	Routes  map[string]WantRoute
	Calls   map[string]Call
	// Checks are the services whose checks should run.
	Checks map[string]CheckWant
	// Watch are the services whose processes should live: tell when they die.
	Watch map[string]bool
	// Drains are the addresses of units that move as soon as no connection to them is open: tell when that is so.
	Drains map[service.Unit][]netip.Addr
	// Leases are the strict units for which the voters are to be asked. What is not named any
	// more has ended here, verified. Nobody changes the map.
	Leases map[service.Unit]WantLease
	// Exit: the daemon may end, everything is handed over.
	Exit bool
	// Version changes whenever anything else may have.
	Version uint64
	// Shown changes whenever Routes, Checks, Watch or Drains have, Called whenever Calls have:
	// most outputs differ by a record.
	Shown, Called uint64
}

// WantRoute is what routing should do for the addresses of a service.
type WantRoute struct {
	Addresses []netip.Addr
	Announce  bool
	Withheld  []netip.Addr // those of them that are not announced, whatever becomes of the others
	// Inherited: with Announce, only what the last daemon left, for as long as that lives.
	Inherited bool
	// Successor is taking the service over in a move that overlaps: tell while its route is missing. 0: nobody.
	Successor routerid.ID
}

// CheckWant is how checks of a service should run now.
type CheckWant struct {
	// Now asks for an immediate check; a different value asks again.
	Now uint64
	// Every overrides the interval, while the first answer is awaited. 0: the configured one.
	Every time.Duration
}

// Call is a primitive that should run. A call that vanishes from the output
// before its Done is to be killed.
type Call struct {
	ID        uint64
	Service   string
	Primitive service.Primitive
	Timeout   time.Duration
	Reason    service.Reason
	Peer      string // of join and leave
	// Kill asks for no primitive: end what is left of the service, and verify.
	Kill bool
}

// Output returns how the world should look after the last step.
func (n *Node) Output() Output {
	if !n.stale {
		return n.output
	}
	n.stale = false
	o := Output{
		Version: n.output.Version + 1,
		Routes:  n.output.Routes,
		Calls:   n.calls.share(),
		Checks:  n.output.Checks,
		Watch:   n.output.Watch,
		Drains:  n.output.Drains,
		Exit:    n.orders.leaving && n.allGone(),
		Shown:   n.output.Shown,
		Called:  n.calls.version,
	}
	o.Leases = n.wantLeases(n.output.Leases)
	n.show(&o)
	o.Records = n.records() // they tell what is withheld
	n.output = o
	return o
}

// shown is what the last output says of an instance, beside its record and call.
type shown struct {
	own, announce, inherited, watch, check, drains bool
	want                                           CheckWant
	successor                                      routerid.ID
}

// show brings routes, checks and watch up to date. An output keeps its maps for
// ever, so they are made anew, but only when one entry has changed: most outputs
// differ by a record.
func (n *Node) show(o *Output) {
	changed := o.Routes == nil
	for _, i := range n.order {
		runs := i.state == service.Started && !i.restart.due // what is restarted is checked anew
		s := shown{watch: runs, check: i.spec.HasCheck && runs || i.state == service.Stopped && i.checksTurn()}
		if i.spec.Ranked {
			s.check = i.runsRanked()
		}
		s.own, s.announce = n.wantRoute(i)
		s.inherited = s.announce && i.serving.inherited
		s.drains = s.announce && i.unit.overlap.awaitsIdle()
		if s.announce {
			s.successor = i.unit.overlap.to
		}
		if s.check {
			s.want = CheckWant{Now: i.checked.now, Every: i.check.every}
		}
		if s != i.shown {
			i.shown, changed = s, true
		}
	}
	if !changed {
		return
	}
	o.Shown++
	o.Routes, o.Checks, o.Watch = map[string]WantRoute{}, map[string]CheckWant{}, map[string]bool{}
	o.Drains = map[service.Unit][]netip.Addr{}
	for _, i := range n.order {
		name, s := i.spec.Name, &i.shown
		if s.own {
			o.Routes[name] = WantRoute{
				Addresses: i.spec.Addresses, Announce: s.announce, Withheld: i.address.withheld, Inherited: s.inherited, Successor: s.successor,
			}
		}
		if s.drains {
			o.Drains[i.unit.Key] = append(o.Drains[i.unit.Key], i.spec.Addresses...)
		}
		if s.watch {
			o.Watch[name] = true
		}
		if s.check {
			o.Checks[name] = s.want
		}
	}
}

// wantRoute says whether the addresses of an instance should be owned, and announced.
func (n *Node) wantRoute(i *instance) (own, announce bool) {
	if i.spec.Resource() {
		return false, false
	}
	switch i.state {
	case service.Stopped:
		return i.unit.onTrial, false
	case service.Starting:
		return i.starting.owns, false
	case service.Started:
		return true, i.serving.ready && n.mayAnnounce(i)
	case service.Stopping:
		return !i.stopping.disown, i.stopping.retains
	}
	return false, false
}
