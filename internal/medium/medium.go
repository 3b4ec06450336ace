package medium

import (
	"context"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
)

// Medium floods records and reports which nodes are reachable. Implementations pass the suite in mediumtest.
type Medium interface {
	// Run connects, keeps the connection and hands events to sink, in order,
	// from one goroutine, until ctx ends. Run returns an error only if it can
	// never succeed; a medium that cannot be reached yet or any more is retried
	// at least once a second and reported as Down.
	Run(ctx context.Context, sink func(Event)) error
	// Set replaces the set of records that this node wants flooded: one per key. Records that are no longer in the set
	// are flushed. A record with a new version is flooded at once. Set may be called at any time from any goroutine;
	// while the medium is down the set is remembered, but see Down.
	Set(records []Record)
}

// Event is something that a Medium observed.
type Event interface{ isEvent() }

// Up: connected and synchronised; everything that the medium holds has been
// reported. OwnHighest is the highest incarnation that it holds of this node,
// 0 for none: a fresh incarnation must be higher.
type Up struct{ OwnHighest uint64 }

// Down: the medium, or the connection to it, is lost. The medium discards the records passed to Set; the node floods
// under a new incarnation after Up.
type Down struct{ Err error }

// Seen: a record is in the medium. The node's own records are reported too, as their echo.
type Seen struct{ Record Record }

// Gone: the record of this version was flushed. A version older than the newest seen is to be ignored.
type Gone struct {
	Key     Key
	Version Version
	// Silent is how long this node had been listening in vain for the author's srrd before the flush; 0: not known.
	Silent time.Duration
}

// Reachable is a snapshot of all routers that the medium reaches, whether or not they run srrd, excluding this node.
// Reach.Source names the origin of the information.
type Reachable struct {
	Routers map[routerid.ID]Reach
}

// Reach is the failure detector's state for one router.
type Reach struct {
	State  ReachState
	Source string // "spf", "bfd", "type-4", …
	// Untrusted: srrd runs there, and one side rejects the certificate of the other.
	Untrusted bool
	// InOtherArea: an area border router reports it.
	InOtherArea bool
	// LacksHeartbeats: OSPF has a route to the member, and its peer link is down. It is set only with roll calls.
	LacksHeartbeats bool
	Silence         Silence
	// FrozenSince is set for a Lost member whose kernel still responds: since when its srrd has been silent.
	FrozenSince time.Duration
}

// ReachState is Up, Suspect or Down.
type ReachState uint8

// The states; a router that is not listed is Down.
const (
	ReachDown ReachState = iota
	ReachSuspect
	ReachUp
)

// Links is a snapshot of the adjacency state, for the join gate.
type Links struct {
	Waiting    int           // interfaces that have not left Waiting
	Exchanging int           // neighbors between ExStart and Loading
	Full       []routerid.ID // neighbors that are Full, sorted
	// LANOnly: neither a peer nor the gateway responds, but a LAN with service addresses has carrier, and a placeholder
	// for it is listed in Full. The node is isolated for all services except those on a LAN.
	LANOnly bool
	// CutOff: LANOnly, and the gateway was lost together with the peers. So these may be alive behind the same fault.
	CutOff bool
	// Estranged: no peer is connected, and TLS errors, which may be this node's fault, are a cause.
	Estranged bool
	// WithoutOSPF is why ospfd was lost, while the peer links stand in for it. Full then lists the linked members.
	WithoutOSPF string
	// Neighbors are the OSPF neighbors from the state 2-Way on, sorted by address.
	Neighbors []Neighbor
}

// Neighbor is an OSPF neighbor on one link.
type Neighbor struct {
	ID    routerid.ID
	Addr  netip.Addr
	Local netip.Addr // this node's address on the link
}

// Rejected: the medium holds an unusable record that claims to belong to this cluster. The event only informs the
// operator.
//
// If Err wraps ErrNotTrusted, the record is not authenticated; it is still used if signatures are in warn mode. A
// Rejected without Err means that all records of the author are trusted again.
type Rejected struct {
	Author routerid.ID
	Where  string // link-state ID and type
	Err    error
	Again  bool // reported before, and still present
}

// Refused: the medium rejects one or all records of this node, for example because the opaque type has another owner.
type Refused struct {
	Key Key // of the record; zero: the medium as a whole
	Err error
}

// Polled: the medium no longer receives change notifications and polls instead, which is slower. A nil Err means that
// polling has ended.
type Polled struct{ Err error }

func (Up) isEvent()        {}
func (Down) isEvent()      {}
func (Seen) isEvent()      {}
func (Gone) isEvent()      {}
func (Reachable) isEvent() {}
func (Links) isEvent()     {}
func (Rejected) isEvent()  {}
func (Refused) isEvent()   {}
func (Polled) isEvent()    {}

// OtherAreas is what the summary LSAs tell of the OSPF areas whose routers a node cannot see.
type OtherAreas struct {
	Networks int
	// Distances counts the different metrics. It grows with the number of routers that lie in a row.
	Distances int
	// Nearest counts the subnets with the lowest metric, which are those of the border routers themselves.
	Nearest int
}
