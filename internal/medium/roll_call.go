package medium

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/routerid"
)

// MaxCalled is how many members one node record calls.
const MaxCalled = 8

// GuardFor is how long a holder at least keeps a lowered metric after a member's silence. It covers the retransmission of an LSA
// after a partition, for which FRR takes up to 10 s.
const GuardFor = 12 * time.Second

// GuardLasts is how long the holder does keep it. That outlasts the wait of a node that yields, and the withdrawal of its route.
const GuardLasts = GuardFor + 5*time.Second

// SourceRollCall is the Reach.Source of a member whose Silence is Lost.
const SourceRollCall = "heartbeats and LSAs"

// RollCall is the part of a node record that asks members without heartbeats for a fresh record, or is such a reply.
// As an Event, it tells the core what to flood.
type RollCall struct {
	Number uint32        // changes with each call and each reply; 0: the author takes no part
	Called []routerid.ID // sorted, at most MaxCalled
}

func (RollCall) isEvent() {}

// Same reports whether two values are equal.
func (c RollCall) Same(o RollCall) bool {
	return c.Number == o.Number && slices.Equal(c.Called, o.Called)
}

// Silence is the stage of the roll call for a member to which OSPF has a route, or that may have one to this node.
type Silence uint8

// The stages.
const (
	NotCalled Silence = iota
	Called            // its heartbeats have ended
	Overdue           // it does not reply, although this node's router does; or it may be calling this node in vain
	Lost              // it has not replied in time; its ReachState is ReachDown
)

// IsRouted reports whether the router is reachable, regardless of a roll call.
func (r Reach) IsRouted() bool { return r.State != ReachDown || r.Silence == Lost }

// rollCall: number u32, then the router IDs.
func (w *writer) rollCall(c RollCall) {
	if c.Number != 0 {
		w.put(tagRollCall, appendIDs(binary.BigEndian.AppendUint32(nil, c.Number), c.Called))
	}
}

func parseRollCall(v []byte) (c RollCall, err error) {
	if len(v) < 4 || len(v) > 4+4*MaxCalled {
		return c, fmt.Errorf("length %d, want 4 to %d", len(v), 4+4*MaxCalled)
	}
	c.Number = binary.BigEndian.Uint32(v)
	if c.Number != 0 && len(v) > 4 {
		c.Called, err = parseIDs(v[4:])
	}
	return c, err
}

// Side is where a node finds itself in a partition that the routers have confirmed. Each node decides that alone, so both
// sides can be the larger one, as on a tie, or the smaller one.
type Side uint8

// The sides. The state file has their numbers.
const (
	NoPartition Side = iota
	SmallerSide
	LargerSide
)
