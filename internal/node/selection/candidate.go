package selection

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Facts is the information that one node floods about itself and a unit.
type Facts struct {
	Node      routerid.ID
	Reachable bool
	Known     bool // its node record is there, of the same incarnation as Members
	Duplicate bool // two nodes use this router ID
	Flags     medium.NodeFlags
	Level     uint8 // of its node record
	// Members are its current records of the unit's services; nil: none.
	Members []*medium.Instance
	// Unknown is set if the node may hold a member whose state is unknown.
	Unknown bool
	// Reserves is set if a failed cleanup keeps the unit on the node.
	Reserves bool
}

// Unit holds the criteria that are common to all candidates.
type Unit struct {
	// Critical are the members that are critical anywhere; of a service that
	// is a unit of its own, the service.
	Critical  []string
	Intent    medium.Intent
	Reference []*medium.Instance // the instances to compare digests with; see Reference
	Elsewhere []Elsewhere        // the unit's services in units of other names
	Reserved  bool               // by any node; see Facts.Reserves
}

// Evaluate derives a candidate from a node's facts.
func Evaluate(u *Unit, f *Facts) Candidate {
	c := Candidate{Node: f.Node, Level: f.Level, SameConfig: true, Drained: f.Flags.Has(medium.Drained), Bar: f.bar(u)}
	for _, m := range f.Members {
		c.Hold = max(c.Hold, holdOf(m))
		c.Claim = max(c.Claim, m.Claim)
		c.Preference, c.Colocated = m.Preference, m.Colocated
		c.Faults = max(c.Faults, m.Faults)
		c.HeldOff = c.HeldOff || m.Flags.Has(medium.HeldOff)
		c.Unreached = c.Unreached || m.Flags.Has(medium.Unreached)
		c.HasFault = c.HasFault || m.Flags.Has(medium.Unreached) && !m.Path.OnlyDoubt
		c.Unhealthy = c.Unhealthy || m.Flags.Has(medium.Unreached) && m.Health == service.Down
		for _, ref := range u.Reference {
			if ref.Service == m.Service && ref.Digest != m.Digest {
				c.SameConfig = false
			}
		}
	}
	c.Disconnected = c.Unreached && f.isDisconnected()
	if f.Unknown {
		c.Hold = HoldsUnit
	}
	// A node in maintenance takes over only as a last resort, and keeps only a working unit.
	maintenance, broken := f.Flags.Has(medium.Maintenance), f.broken(u)
	c.Maintained = maintenance && (c.Hold != HoldsUnit || broken)
	if holdsStarted(f.Members) {
		// Maintenance leaves a working unit untouched, so a node that started it meanwhile yields.
		c.Pinned = maintenance && !broken
		switch c.Bar {
		case BarCutOff, BarJoinGate, BarNoQuorum, BarNoWatchdog:
			c.Bar = NoBar
		}
	}
	c.MoveTarget = u.Intent.Kind == medium.IntentPrefer && u.Intent.Target == f.Node && !Spent(u.Intent, f.Members)
	return c
}

func holdOf(m *medium.Instance) Hold {
	switch {
	case !m.Holds():
		return HoldsNothing
	case m.State == service.Starting:
		return HoldsStarting
	}
	return HoldsUnit
}

func holdsStarted(ms []*medium.Instance) bool {
	for _, m := range ms {
		if m.State == service.Started {
			return true
		}
	}
	return false
}

// broken reports whether the unit was started on the node and does not work there:
// a critical member, or all that is started, has died or fails its check.
func (f *Facts) broken(u *Unit) bool {
	started, works := false, false
	for _, m := range f.Members {
		switch {
		case m.State != service.Started:
		case m.Health != service.Down:
			started, works = true, true
		case slices.Contains(u.Critical, m.Service):
			return true
		default:
			started = true
		}
	}
	return started && !works
}

// Spent reports whether a move is over according to its target's records.
func Spent(in medium.Intent, target []*medium.Instance) bool {
	for _, m := range target {
		if m.Flags.Has(medium.IntentSpent) && m.Intent.Version == in.Version {
			return true
		}
	}
	return false
}

func (f *Facts) bar(u *Unit) Bar {
	switch {
	case f.Duplicate:
		return BarDuplicate
	case !f.Reachable:
		return BarUnreachable
	case !f.Known || len(f.Members) == 0:
		return BarNoRecord
	}
	if b := f.memberBar(u); b != NoBar {
		return b
	}
	switch {
	case f.Flags&(medium.DrainHard|medium.NodeLeaving) != 0:
		return BarLeaving
	case u.Reserved && !f.Reserves && !holdsStarted(f.Members):
		return BarReserved
	case u.barsElsewhere(f):
		return BarElsewhere
	case f.Flags.Has(medium.CutOff):
		return BarCutOff
	case f.Flags.Has(medium.JoinGate):
		return BarJoinGate
	case f.Flags.Has(medium.NoQuorum|medium.NoWatchdog) && f.strict():
		return BarNoWatchdog
	case f.Flags.Has(medium.NoQuorum) && f.strict():
		return BarNoQuorum
	}
	return NoBar
}

// strict reports whether the node runs the unit only with a lease.
func (f *Facts) strict() bool {
	return slices.ContainsFunc(f.Members, func(m *medium.Instance) bool { return m.Flags.Has(medium.Strict) })
}

// memberBar checks the members. Each critical one must be active and not failed; if none is critical, one usable
// member with its dependencies suffices. A member that is inactive where the unit runs was added later, and does not
// stop it (docs/internals/decisions/placement.md).
func (f *Facts) memberBar(u *Unit) Bar {
	failed, standby, runs := false, false, holdsStarted(f.Members)
	for _, m := range f.Members {
		if m.Flags.Has(medium.Lacking) && !runs {
			return BarInactive
		}
		if m.Flags.Has(medium.OutOfDate) && !runs {
			return BarOutOfDate
		}
		// Where the unit runs, a stopped member may only be waiting for its check, so its node decides.
		standby = standby || m.Flags.Has(medium.Standby) && !m.Flags.Has(medium.Leaving) && (!runs || m.State.Held())
		failed = failed || m.GivenUp()
	}
	for _, name := range u.Critical {
		switch s := f.state(name); {
		case !s.Active() && !runs:
			return BarInactive
		case s == service.FailedReleased:
			return BarFailed
		}
	}
	switch {
	case standby && f.usable(): // also if that member has failed since: its node claims none of the others
		return BarStandby
	case f.usable():
		return NoBar
	case failed:
		return BarFailed
	}
	return BarInactive
}

// state returns the state of a member: Deactivated if it is leaving, FailedReleased after any failure, and Inactive if
// it has no record.
func (f *Facts) state(name string) service.State {
	for _, m := range f.Members {
		switch {
		case m.Service != name:
		case m.Flags.Has(medium.Leaving):
			return service.Deactivated
		case m.GivenUp():
			return service.FailedReleased
		default:
			return m.State
		}
	}
	return service.Inactive
}

// Reference returns the instances of the unit's holder, whose digests the other nodes are compared with, or nil if
// there is no holder. Among several, the newest claim wins, then the router ID. A node that is only starting does not
// count, since yielding would change the reference that made it yield (docs/internals/decisions/placement.md).
func Reference(all []Facts) []*medium.Instance {
	var best *Facts
	var claim uint64
	for i := range all {
		f := &all[i]
		if !f.Reachable || !f.Known {
			continue
		}
		held, c := false, uint64(0)
		for _, m := range f.Members {
			held = held || holdOf(m) == HoldsUnit
			c = max(c, m.Claim)
		}
		if held && (best == nil || c > claim || c == claim && f.Node > best.Node) {
			best, claim = f, c
		}
	}
	if best == nil {
		return nil
	}
	return best.Members
}
