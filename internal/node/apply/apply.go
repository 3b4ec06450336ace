// Package apply applies the core's output to the host, in the order that keeps a service from running twice and an
// address from being announced too early. Both srrd and the simulator use it.
//
//  1. Persistent state is written. Two things wait for the write, with a timeout: each start, and the first
//     records of an incarnation, whose number a restart would otherwise reuse.
//  2. Addresses are withdrawn, disowned, owned and announced. The results are fed back into the core until its
//     output is stable: a release is flooded after the withdrawal, and start is called once the address is owned.
//  3. Leases are requested from the voters.
//  4. Records are flooded.
//  5. Cancelled calls are killed, and new ones begin.
//  6. Processes are watched, and services checked.
package apply

import (
	"reflect"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// World is the host that the output is applied to. All methods except Save take a desired state and are idempotent.
type World interface {
	// Save persists the entries, which may be empty. It returns a function that reports whether all of them are on
	// disk or the disk has failed, or nil if they are on disk already.
	Save(map[string]node.Saved) (isSettled func() bool)
	// Wake schedules a call of Apply after at most the given delay.
	Wake(after time.Duration)
	// Route applies the desired routes, passes the results to the core, and reports whether they changed. If again is
	// set, another program may have modified the addresses.
	Route(o *node.Output, again bool) (news bool)
	// Lease requests leases from the voters.
	Lease(map[service.Unit]node.WantLease)
	// Flood publishes the records to the other nodes.
	Flood([]medium.Record)
	// Call runs these primitives and cancels all others.
	Call(map[string]node.Call)
	// Check runs the checks and watches the processes of the output.
	Check(*node.Output)
}

// rounds limits how often routing results may change the core's output within one Apply.
const rounds = 16

// Applier tracks the output that was last applied.
type Applier struct {
	core  *node.Node
	world World

	version uint64 // of the last applied output
	again   bool   // reapply the routes even if the output is unchanged

	leases     map[service.Unit]node.WantLease
	leasesSaid bool

	incarnation uint64
	flooded     []medium.Record

	called uint64 // Output.Called of the applied calls
	calls  map[string]node.Call

	isSettled func() bool        // reports whether the last save has succeeded or failed; nil if none is pending
	records   awaited            // delays the first records of an incarnation
	starts    map[uint64]awaited // delays start calls, by call ID
}

// New returns an Applier for a world to which nothing has been applied yet.
func New(core *node.Node, world World) *Applier {
	return &Applier{core: core, world: world, starts: map[uint64]awaited{}}
}

// RouteAgain makes the next Apply reapply the routes, which may have been modified externally.
func (a *Applier) RouteAgain() { a.again = true }

// Apply applies the core's output and returns it. Now is a monotonic time. If the routes do not converge, ok is false
// and the remaining steps are skipped.
func (a *Applier) Apply(now time.Duration) (o node.Output, ok bool) {
	for range rounds {
		if isSettled := a.world.Save(a.core.TakeSaves()); isSettled != nil {
			a.isSettled = isSettled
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

// lease passes the wanted leases on when they change, which the core signals with a new map. The first call always
// passes them on, even if empty, because the previous srrd's leases continue until then.
func (a *Applier) lease(wanted map[service.Unit]node.WantLease) {
	if a.leasesSaid && reflect.ValueOf(wanted).Pointer() == reflect.ValueOf(a.leases).Pointer() {
		return
	}
	a.leases, a.leasesSaid = wanted, true
	a.world.Lease(wanted)
}

// flood publishes the records. The previous ones remain until the first records of a new incarnation may be sent.
func (a *Applier) flood(records []medium.Record, now time.Duration) {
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

// same reports whether two lists hold the same records. A version identifies a record within one node.
func same(a, b []medium.Record) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if &a[i] == &b[i] {
			return true // same backing array
		}
		if a[i].Version != b[i].Version {
			return false
		}
	}
	return true
}

// call runs the primitives. A start waits briefly for its state to reach the disk.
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
