// Package selection ranks the nodes for a unit. It is a pure function of flooded facts, so nodes with the same facts
// make the same choice.
package selection

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// Candidate is one node's ranking data for one unit.
type Candidate struct {
	Node         routerid.ID
	Bar          Bar  // why it may not run the unit; NoBar if it may
	Pinned       bool // started there and in maintenance, so it must not be displaced
	HeldOff      bool
	Unreached    bool // clients would not reach one of its addresses there
	Unhealthy    bool // with Unreached: the cause is a check that is down
	HasFault     bool // with Unreached: the cause is more than a doubt about the gateway
	Faults       int  // with Unreached: see medium.Instance.Faults
	Disconnected bool // with Unreached: that holds for all addresses, and is no guess
	Drained      bool
	IsRecalled   bool  // although it is drained, since clients reach no other node; set by Rank
	Level        uint8 // see medium.Node.Level
	Maintained   bool  // in maintenance, and not holding a working unit
	MoveTarget   bool  // of a move that is in force
	SameConfig   bool  // as the reference, see Reference
	Colocated    bool  // its preference is lowered, because it runs a service that the unit avoids
	Preference   int
	Hold         Hold
	Claim        uint64 // newest of the unit on this node
}

// Eligible reports whether the node may run the unit at all.
func (c *Candidate) Eligible() bool { return c.Bar == NoBar }

// Serves reports whether the node is eligible, and clients would be served there.
func (c Candidate) Serves() bool { return c.Eligible() && !c.Unreached }

// Hold is how much of a unit a node holds, in the order of the ranking.
type Hold uint8

// The holds.
const (
	HoldsNothing Hold = iota
	HoldsStarting
	HoldsUnit // started, stopping, failed held or unknown
)

// Bar is why a node may not run a unit.
type Bar uint8

// The bars.
const (
	NoBar Bar = iota
	BarUnreachable
	BarNoRecord
	BarInactive
	BarFailed
	BarCutOff
	BarJoinGate
	BarLeaving
	BarDuplicate
	BarElsewhere
	BarNoQuorum
	BarOutOfDate
	BarStandby
	BarNoWatchdog
	BarReserved
)

var barNames = [...]string{
	"eligible", "cannot be reached", "no record of it", "inactive there", "it failed there",
	"cut off from the network", "still joining, or cannot announce addresses", "is leaving", "its router ID is used twice",
	"another node has it in another group, and comes first", "it reaches no majority of the voters",
	"it has no good copy of the disk", "it is not its turn", "it has no working watchdog",
	"a failed cleanup on the active node has not been confirmed",
}

func (b Bar) String() string { return barNames[b] }

// Rule is one criterion of the ranking.
type Rule uint8

// The rules, the strongest first.
const (
	RuleEligible Rule = iota
	RulePinned
	RuleHolderOrNotHeldOff
	RuleNotDrained
	RuleReached
	RuleHealthy // in the place of RuleReached, where a check has made the difference
	RuleMove
	RuleConfig
	RulePreference
	RuleAvoid // in the place of RulePreference, where anti-affinity has made the difference
	RuleHolds
	RuleClaim
	RuleLot
	RuleRouterID
)

var ruleNames = [...]string{
	"eligible", "runs it in maintenance", "holds it, or is not held off", "not drained, nor in maintenance",
	"can announce its addresses", "passes its check", "target of a move", "same configuration", "preference", "anti-affinity", "holds it", "newest claim", "lot", "router ID",
}

func (r Rule) String() string { return ruleNames[r] }

// Compare compares two different nodes and returns the deciding rule. The result is negative if a ranks better, and
// positive if b does.
func Compare(a, b *Candidate) (int, Rule) {
	switch {
	case a.Eligible() != b.Eligible():
		return first(a.Eligible()), RuleEligible
	case a.Pinned != b.Pinned:
		return first(a.Pinned), RulePinned
	case a.idleInMaintenance() != b.idleInMaintenance():
		return first(b.idleInMaintenance()), RuleNotDrained
	case a.notHeldOff() != b.notHeldOff():
		return first(a.notHeldOff()), RuleHolderOrNotHeldOff
	case a.stays() != b.stays():
		return first(a.stays()), RuleNotDrained
	case a.Unreached != b.Unreached && (a.Unhealthy || b.Unhealthy):
		return first(b.Unreached), RuleHealthy
	case a.Unreached != b.Unreached: // after stays: a node that can announce nothing at all counts as drained
		return first(b.Unreached), RuleReached
	case a.Unreached && a.Faults != b.Faults:
		return first(a.Faults < b.Faults), RuleReached
	case a.MoveTarget != b.MoveTarget:
		return first(a.MoveTarget), RuleMove
	case a.SameConfig != b.SameConfig:
		return first(a.SameConfig), RuleConfig
	case a.Preference != b.Preference && (a.Colocated || b.Colocated):
		return first(a.Preference > b.Preference), RuleAvoid
	case a.Preference != b.Preference:
		return first(a.Preference > b.Preference), RulePreference
	case a.Hold != b.Hold:
		return first(a.Hold > b.Hold), RuleHolds
	case a.Claim != b.Claim && IsLot(max(a.Claim, b.Claim)):
		return first(a.Claim > b.Claim), RuleLot
	case a.Claim != b.Claim:
		return first(a.Claim > b.Claim), RuleClaim
	}
	return first(a.Node > b.Node), RuleRouterID
}

// first converts "a ranks first" to a result of Compare.
func first(a bool) int {
	if a {
		return -1
	}
	return 1
}

// idleInMaintenance reports whether the node is in maintenance and does not hold the unit. It then ranks below all
// other eligible nodes, even those that are held off (docs/internals/decisions/placement.md).
func (c *Candidate) idleInMaintenance() bool { return c.Maintained && c.Hold != HoldsUnit }

// notHeldOff reports whether the node holds the unit or is not held off by an expired failure.
func (c *Candidate) notHeldOff() bool { return c.Hold == HoldsUnit || !c.HeldOff }

// stays reports whether neither drain nor maintenance makes the node yield.
func (c *Candidate) stays() bool { return (!c.Drained || c.IsRecalled) && !c.Maintained }

// recallDrained lets the drained nodes that clients reach rank like the others, if all of those are disconnected.
func recallDrained(cs []Candidate) {
	isNeeded := false
	for i := range cs {
		switch c := &cs[i]; {
		case !c.Eligible():
		case c.Level < medium.LevelOfRecalls: // All nodes must agree with its ranking.
			return
		case c.Drained || c.Maintained || !c.notHeldOff():
		case !c.Disconnected:
			return
		default:
			isNeeded = true
		}
	}
	for i := range cs {
		cs[i].IsRecalled = isNeeded && cs[i].Drained && !cs[i].Unreached
	}
}

// Rank sorts the candidates, best first. It is total: router IDs differ.
func Rank(cs []Candidate) {
	// A version that does not count faults ranks without them, and all nodes must agree with it.
	if slices.ContainsFunc(cs, func(c Candidate) bool { return c.Eligible() && c.Unreached && c.Faults == 0 }) {
		for i := range cs {
			cs[i].Faults = 0
		}
	}
	recallDrained(cs)
	// Insertion sort: there are few candidates, and they are mostly in order.
	for i := range cs {
		k := i
		for k > 0 && better(&cs[i], &cs[k-1]) {
			k--
		}
		if k < i {
			c := cs[i]
			copy(cs[k+1:i+1], cs[k:i])
			cs[k] = c
		}
	}
}

func better(a, b *Candidate) bool {
	c, _ := Compare(a, b)
	return c < 0
}
