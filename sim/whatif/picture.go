// Package whatif asks the simulator what would happen: it takes the state of a
// real cluster, continues it in simulated machines and a simulated network that
// run the core of srrd, breaks or changes something there, and tells what
// follows. Nothing touches the cluster.
package whatif

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/node"
	"srr/internal/node/membership"
	"srr/internal/ospf/lsdb"
	"srr/internal/service"
	"srr/sim/network"
)

// Snapshot is the state of a cluster as one of its nodes knows it: that node
// itself, what all others flood, and the link-state database. It is a value:
// nobody changes it any more.
type Snapshot struct {
	Cluster  string
	RouterID routerid.ID // of the node that asks
	Name     string
	At       time.Time // wall time of the picture

	Database   *lsdb.DB      // all LSA types
	DatabaseAt time.Duration // now, on the clock that ages it

	Self    node.SelfView
	Own     []node.InstanceView // their specs are copies
	Intents map[service.Unit]discovery.Intent
	Peers   []membership.NodeView
	Quorum  *Quorum // nil: nobody votes

	Timers      network.Timers
	Took        map[Call]time.Duration // measured on the node that asks
	AloneAfter  time.Duration
	StartCutOff bool
	Assumed     []string // what whoever took the picture did not know and assumed
}

// Call names a primitive of a service.
type Call struct {
	Service   string
	Primitive service.Primitive
}

// ReadCore fills in what a core knows. Whoever owns the core calls it.
func (p *Snapshot) ReadCore(core *node.Node) {
	s := core.Snapshot()
	p.Self, p.Own, p.Intents, p.Peers = s.Self, s.Instances, s.Intents, s.Peers
}
