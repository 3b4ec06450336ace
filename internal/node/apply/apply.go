// Package apply makes the world as the core wants it, in the one order that keeps a service from
// running twice and an address from being announced too early. srrd and the simulator run it.
//
//  1. What must survive goes to the disk. Two things wait for that, but not for long: the first
//     records of an incarnation, or the next life would use it again, and each start.
//  2. Addresses are withdrawn, disowned, owned, announced. What becomes of them goes back into the
//     core, until it wants nothing else: a release is flooded after the withdrawal, and start is
//     called after the address is owned.
//  3. The voters are asked for leases.
//  4. Records are flooded.
//  5. Calls that vanished are killed, new ones begin.
//  6. Processes are watched, and services checked.
package apply

import (
	"reflect"
	"time"

	"srr/internal/discovery"
	"srr/internal/node"
	"srr/internal/service"
)

// World is what the core's output changes. All but Save take levels: the same again is nothing new.
type World interface {
	// Save hands over what must survive; there may be nothing. It returns who tells whether all
	// of it is on the disk; nil: it is.
	Save(map[string]node.Saved) (durable func() bool)
	// Wake has Apply called again after so long, if not before.
	Wake(after time.Duration)
	// Route makes the addresses as wanted and tells the core what became of them; it reports
	// whether that was news. With again, somebody else may have changed them.
	Route(o *node.Output, again bool) (news bool)
	// Lease asks the voters.
	Lease(map[service.Unit]node.WantLease)
	// Flood tells the other nodes.
	Flood([]discovery.Record)
	// Call has these primitives run, and no others.
	Call(map[string]node.Call)
	// Check runs the checks and watches the processes of the output.
	Check(*node.Output)
}

// rounds is how often the core may want something else because of what became of the addresses.
const rounds = 16

// Applier remembers what the world was told.
type Applier struct {
	core  *node.Node
	world World

	version uint64 // of the output that was applied last
	again   bool   // the addresses are to be looked at, whatever the core wants

	leases     map[service.Unit]node.WantLease
	leasesSaid bool

	incarnation uint64
	flooded     []discovery.Record

	called uint64 // of the output whose calls these are
	calls  map[string]node.Call

	durable func() bool        // of what was saved last; nil: there is nothing to wait for
	records awaited            // what the first records of an incarnation wait for
	starts  map[uint64]awaited // what calls wait for, by their ID
}

// New returns who applies the output of a core to a world that was told nothing yet.
func New(core *node.Node, world World) *Applier {
	return &Applier{core: core, world: world, starts: map[uint64]awaited{}}
}

// RouteAgain: the addresses may not be as they were left.
func (a *Applier) RouteAgain() { a.again = true }

// Apply makes the world as the core wants it, and returns how that is. Now is a time that never
// jumps. If the addresses do not settle, ok is false, and the rest is left as it is.
func (a *Applier) Apply(now time.Duration) (o node.Output, ok bool) {
	for range rounds {
		if durable := a.world.Save(a.core.TakeSaves()); durable != nil {
			a.durable = durable
		}
		o = a.core.Output()
		if o.Version == a.version && !a.again && !a.Due(now) {
			return o, true
		}
		again := a.again
		a.again = false
		if a.world.Route(&o, again) {
			continue
		}
		a.version = o.Version
		a.lease(o.Leases)
		a.flood(o.Records, now)
		a.call(&o, now)
		a.world.Check(&o)
		return o, true
	}
	return o, false
}

// lease has the voters asked when the core wants something else than before: it makes a new map
// then. What the last srrd has held goes on until the core has said for the first time what it
// wants, if that is nothing, too.
func (a *Applier) lease(wanted map[service.Unit]node.WantLease) {
	if a.leasesSaid && reflect.ValueOf(wanted).Pointer() == reflect.ValueOf(a.leases).Pointer() {
		return
	}
	a.leases, a.leasesSaid = wanted, true
	a.world.Lease(wanted)
}

// flood tells the others. What was flooded before stays until the first records of a new
// incarnation may go.
func (a *Applier) flood(records []discovery.Record, now time.Duration) {
	if same(records, a.flooded) {
		return
	}
	if inc := a.core.Self().Incarnation; inc != a.incarnation {
		a.incarnation = inc
		a.records = a.await(incarnationWait, now)
	}
	if !a.records.over(now) {
		return
	}
	a.records = awaited{}
	a.flooded = records
	a.world.Flood(records)
}

// same reports whether two lists have the same records: of one node, a version names one.
func same(a, b []discovery.Record) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if &a[i] == &b[i] {
			return true // one list
		}
		if a[i].Version != b[i].Version {
			return false
		}
	}
	return true
}

// call has primitives run. What start begins should be on the disk before.
func (a *Applier) call(o *node.Output, now time.Duration) {
	if o.Called == a.called && len(a.starts) == 0 {
		return
	}
	a.called = o.Called
	calls := make(map[string]node.Call, len(o.Calls))
	for name, c := range o.Calls {
		if c.Primitive == service.Start && a.calls[name].ID != c.ID && !a.mayStart(c.ID, now) {
			continue
		}
		calls[name] = c
	}
	for id := range a.starts {
		if !isWanted(id, o.Calls) {
			delete(a.starts, id)
		}
	}
	a.calls = calls
	a.world.Call(calls)
}
