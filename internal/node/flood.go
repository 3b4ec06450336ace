package node

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// flood is what others hear of this node.
type flood struct {
	incarnation uint64 // of all records: rises with each start of srrd and each loss of the medium
	nonce       uint64 // random for each incarnation: nobody else has it
	overtaken   bool   // it began again above a record of our past, since the medium is up
	counter     uint64 // of the newest record
	settled     bool   // all was heard that this node held when the incarnation began
	node        ownRecord
	records     []discovery.Record // all of them, sorted; nil: to be listed anew
}

// ownRecord is a record of this node: what is flooded, and what of it was
// heard again.
type ownRecord struct {
	rec    discovery.Record // zero version: not flooded
	madeAt time.Duration
	echo   discovery.Version // newest version heard
}

// instanceRecord is that of an instance.
type instanceRecord struct {
	ownRecord
	body    discovery.Instance // what it would say now, see instanceBody
	hash    uint32             // of the name, as in membership.Set
	unknown []routerid.ID      // who fell silent while it held the service
}

// heard reports whether the medium holds a record that tells the present state
// of i: one that was written after the state was entered.
func (n *Node) heard(i *instance) bool {
	return i.record.echo.Incarnation == n.flood.incarnation && i.record.echo.Counter > i.entry.counter
}

// write makes a new version of a record.
func (n *Node) write(o *ownRecord, node *discovery.Node, inst *discovery.Instance) {
	n.flood.counter++
	o.rec = discovery.Record{
		Author: n.opt.RouterID, Boot: n.opt.Boot, Nonce: n.flood.nonce,
		Version: discovery.Version{Incarnation: n.flood.incarnation, Counter: n.flood.counter},
		Node:    node, Instance: inst,
	}
	o.madeAt = n.now.Boot
}

// flooded reports whether an instance has a record: in the active states, while
// it is injected, and while it takes its leave.
func (n *Node) flooded(i *instance) bool {
	switch i.state {
	case service.Injected:
		return true
	case service.Deactivated:
		return i.leaving.deactivateAt == 0
	}
	return i.state.Active()
}

// uncarried reports whether no instance record of this node tells about a service.
func (n *Node) uncarried(name string) bool {
	i := n.instances[name]
	return i == nil || !n.flooded(i)
}

func (i *instance) guarantee() time.Duration {
	if i.state == service.FailedHeld && i.spec.Release != service.ReleaseAddress {
		return 0
	}
	return i.spec.DeadAfter
}
