package node

import (
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// instance is one service on this node.
type instance struct {
	spec  service.Spec
	unit  *unit
	state service.State
	entry
	phase

	want      wishes
	wasActive bool // at any time since it was configured like this, or srrd began
	failure   failure
	restarts  []time.Duration // in place, of late
	checked   checked
	call      outstanding
	info      []infoCall           // join, leave, failed: in line with the other calls
	partners  map[routerid.ID]bool // that it was told of
	lease     epochs
	readiness

	record  instanceRecord
	changed bool // the record must be looked at again
	shown   shown
	address address
	faults  faults
}

// entry is how the present state was entered.
type entry struct {
	since   time.Duration
	wall    time.Time
	reason  service.Reason
	detail  string
	counter uint64 // of the newest record then: later ones tell of the state
}

// phase is what only one state needs: whoever enters a state begins without any of it.
type phase struct {
	starting struct {
		owns   bool // the addresses
		called bool // primitive `start`
	}
	serving struct { // started
		inherited bool          // its address is still the last srrd's, see addressExpired
		ready     bool          // the first check after the start did not say down
		lostAt    time.Duration // when the medium was lost; 0: it was not
		publish   publishing
	}
	check    checking // started
	restart  restart  // started
	stopping struct {
		failing  bool          // it stops because of an error
		at       time.Duration // linger: do not call `stop` before
		killed   bool          // because its lease was lost
		called   bool          // primitive `stop`
		stopped  bool          // that has returned
		verified bool          // nothing of it is left
		retains  bool          // its addresses stay announced for what depends on it
		released bool          // its addresses are withdrawn
		disown   bool          // the addresses
	}
	verify struct { // failed held
		next   time.Duration
		killed bool // what was left was killed last time, not stopped
	}
	leaving struct { // deactivated
		flushAt      time.Duration
		deactivateAt time.Duration
	}
}

// wishes are what is to become of an instance, by itself, an operator or srrd.
type wishes struct {
	active   bool // activate it, as soon as that is possible
	inactive bool // stop and deactivate it
	why      service.Reason
	disabled bool // disable it then
	again    bool // activate it again then
}

// failure is the last failure of an instance; the zero value: it had none, or that is over.
type failure struct {
	discovery.Failure
	at      time.Duration
	before  bool // it is of an earlier run of srrd, and not over
	heldOff bool // it has timed out: the node takes the service from nobody
}

// epochs are those of the lease of a strict service.
type epochs struct {
	epoch    uint64 // 0: it has none
	ranUnder uint64 // when it was started
	// inherited: the last srrd left it running under a lease, whose epoch the first Leased tells.
	inherited bool
}

// outstanding is the primitive that runs, or is to be called again.
type outstanding struct {
	id        uint64            // 0: none runs
	deadline  time.Duration     // of all its calls together
	again     time.Duration     // when to call it again; 0: it did not ask for that
	primitive service.Primitive // then
}

type infoCall struct {
	primitive service.Primitive
	peer      string
	at        time.Duration // not before: it asked to be called again
}

// deactivate has an instance stop and leave: an operator wants it, the daemon stops,
// or it should not have run when the daemon started.
func (i *instance) deactivate(reason service.Reason) { i.want.inactive, i.want.why = true, reason }

// set is the only place where a state changes.
func (n *Node) set(i *instance, on service.Event, reason service.Reason, detail string) {
	to, ok := service.Next(i.state, on)
	if !ok {
		panic(fmt.Sprintf("node: %s cannot %q in %s", i.spec.Name, on, i.state))
	}
	n.event(Event{Kind: EventState, Subject: i.spec.Name, From: i.state, To: to, Reason: reason, Detail: detail})
	if to == service.Injected || to == service.Stopped && i.state != service.Starting {
		n.forgetTurn(i)
	}
	i.state, i.entry, i.phase = to, entry{n.now.Boot, n.now.Wall, reason, detail, n.flood.counter}, phase{}
	i.call.deadline, i.call.again = 0, 0
	i.resetProbe()
	i.changed, i.wasActive = true, i.wasActive || to.Active()
	switch {
	case to == service.Started:
		i.serving.ready, i.serving.publish.due = !i.spec.HasCheck || i.spec.Ranked, true
		n.awaitCheck(i, service.Start)
	case to != service.Stopping:
		i.restarts = nil
	}
	if !to.Held() {
		i.faults.stray, i.lease.ranUnder, i.lease.inherited = "", 0, false
	}
	if to == service.Inactive {
		i.faults.refusal = ""
	}
	if to != service.FailedHeld {
		n.others.Unconfirm(n.opt.RouterID, i.spec.Name)
	}
	n.saveInstance(i)
	n.mark(i.unit)
}
