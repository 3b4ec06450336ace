package node

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
	"srr/internal/medium"
	"srr/internal/service"
)

// flood is the state of the records that this node publishes.
type flood struct {
	incarnation uint64 // of all records: rises with each start of srrd and each loss of the medium
	nonce       uint64 // random for each incarnation; identifies this process's records
	overtaken   bool   // the incarnation was raised above a stale own record since the medium came up
	counter     uint64 // of the newest record
	settled     bool   // all instances held when the incarnation began have been echoed
	node        ownRecord
	records     []medium.Record // all own records, sorted; nil: must be rebuilt
}

// ownRecord is a record of this node, together with its echo from the medium.
type ownRecord struct {
	rec    medium.Record // zero version: not flooded
	madeAt time.Duration
	echo   medium.Version // newest version echoed
}

// instanceRecord is the own record of an instance.
type instanceRecord struct {
	ownRecord
	due     bool            // the next output compares it with the instance
	body    medium.Instance // buffer for instanceBody
	hash    uint32          // of the name, as in membership.Set
	unknown []routerid.ID   // nodes that went silent while holding the service
}

// echoed reports whether the medium holds a record of i that was written after its current state was entered.
func (n *Node) echoed(i *instance) bool {
	return i.record.echo.Incarnation == n.flood.incarnation && i.record.echo.Counter > i.entry.counter
}

// write makes a new version of a record.
func (n *Node) write(o *ownRecord, node *medium.Node, inst *medium.Instance) {
	n.flood.counter++
	o.rec = medium.Record{
		Author: n.opt.RouterID, Boot: n.opt.Boot, Nonce: n.flood.nonce,
		Version: medium.Version{Incarnation: n.flood.incarnation, Counter: n.flood.counter},
		Node:    node, Instance: inst,
	}
	o.madeAt = n.now.Boot
}

// flooded reports whether an instance has a record, which it does while it is injected, active or leaving.
func (n *Node) flooded(i *instance) bool {
	switch i.state {
	case service.Injected:
		return true
	case service.Deactivated:
		return i.leaving.deactivateAt == 0
	}
	return i.state.Active()
}

// uncarried reports whether this node floods no instance record for a service.
func (n *Node) uncarried(name string) bool {
	i := n.instances[name]
	return i == nil || !n.flooded(i)
}

// guarantee returns how long an instance may be held after this srrd has gone silent; 0: indefinitely.
func (n *Node) guarantee(i *instance) time.Duration {
	hasRemains := i.state == service.FailedHeld || i.cleanup.unconfirmed != ""
	if hasRemains && i.spec.Release != service.ReleaseAddress {
		return 0
	}
	return tolerance.DeadAfter(n.opt.Tolerance, i.spec.DeadAfter)
}
