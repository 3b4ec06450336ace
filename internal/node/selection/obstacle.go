package selection

import (
	"slices"

	"srr/internal/medium"
	"srr/internal/service"
)

// Obstacles is a set of reasons why a node may not be able to take a unit. They never change the ranking: they tell a
// holder whether giving the unit up would help.
type Obstacles uint32

// The obstacles, in the order in which they are reported.
const (
	// The first four divide Candidate.Bar.
	Barred     Obstacles = 1 << iota
	Joining              // BarJoinGate
	NotLeader            // BarStandby
	StandsBack           // BarFailed, only so that another node can try to reach the clients

	Unreached    // clients would not reach one of its addresses, or its ranking check is down
	ReachedLess  // than the node that it is compared with
	Disconnected // clients reach none of its addresses, and that is no guess
	Doubted      // its gateway test fails, and another node is better off
	Drained
	Maintained
	HeldOff
	LacksMember // the service in question is inactive or has failed there
	LosesMember // the same holds for a member that runs on the holder
	FailsPreflight
	AwaitsPreflight
	NotDurable

	// The core adds those that do not follow from its Facts.
	LacksVotes // the unit is strict, and no majority of the voters could store its lease
	Awaited    // it has started the unit, and does not serve yet
	AsSlow     // the check has timed out there, too
	Blocked    // a node may hold the unit until an operator acts
	Delayed    // a third node may hold the unit for a moment
	Occupied   // any other node holds the unit, or may

	Ineligible = Barred | Joining | NotLeader | StandsBack
	Held       = Blocked | Delayed
)

// The table of decisions. Each refuses a successor with one of these obstacles.
const (
	// ForFailingCheck is a failover, so a node that is drained, held off or fails its preflight gets a try. The program
	// may still serve, and therefore keeps running if the successor would have to wait. A doubt about the
	// successor's path does not outweigh a program that may be dead.
	ForFailingCheck = Ineligible | Disconnected | Maintained | LacksMember | Awaited | AsSlow | Held
	// ForReset lets this node be fenced for a failed stop. That ends its own hold, and cannot be undone.
	ForReset = Ineligible | Disconnected | Maintained | LacksMember | FailsPreflight | Occupied
	// ForHungService abandons a start or restart that may still succeed.
	ForHungService = ForFailingCheck | ForReset
	// ForSilence moves a healthy service on a guess, so the successor must be flawless.
	ForSilence = ForReset | Unreached | Doubted | Drained | HeldOff
	// ForTrial chooses the former holder to which a trial would return. It may be drained or stand back.
	ForTrial = Ineligible&^StandsBack | Unreached | Maintained
	// ForReturn undoes a trial that has failed.
	ForReturn = ForTrial | Held
	// ForFaultyReplica is a failover. Another node may become the leader once this one has stopped.
	ForFaultyReplica = Ineligible&^NotLeader | Disconnected
	// ForHungDisk also needs a successor that can store its vote.
	ForHungDisk = ForFaultyReplica | NotDurable
	// ForProtection is the verdict of status on the loss of the holder, after which any eligible node takes over. Status
	// then assesses the preflight and the holds for each service, since a group may start without one.
	ForProtection = Ineligible | Unreached | Doubted
	// ForDoubt finds a node that is better off than one whose gateway test fails. A hold-off gives way to that,
	// and other faults are compared by their number.
	ForDoubt = Ineligible | Disconnected | Drained | Maintained
	// ForHoldOff finds a node to which one with a failed trial leaves the unit. That may be the drained former holder.
	ForHoldOff = Barred | NotLeader | Unreached | Doubted

	// ForDrain accepts a successor after a delay. A preflight only warns, since the unit returns if its start fails.
	ForDrain = Ineligible | ReachedLess | Drained | Maintained | HeldOff | LacksVotes | Blocked
	// ForDrainCommand promises that every service arrives, also one without which its group would move.
	ForDrainCommand = ForDrain | LosesMember
	// ForHardDrain stops the unit otherwise, and so does not wait for a node that has yet to serve.
	ForHardDrain = ForDrain | Awaited
	// ForMove stays in force until its target has joined, or a hold has ended. A preflight only warns.
	ForMove = Ineligible&^Joining | Unreached | Drained | Maintained | HeldOff
	// ForDeparture is a drain after which the unit cannot return: for a shutdown, a reboot, or the removal of the node.
	ForDeparture = ForDrainCommand | FailsPreflight
	// ForTransfer is a change of the definition that takes the unit from this node. Nobody watches it arrive.
	ForTransfer = ForDrain | FailsPreflight | AwaitsPreflight
	// ForRedefinition restarts the unit on its holder, where it has just worked.
	ForRedefinition = Occupied
	// ForFailback is decided by the node that ranks first. Nobody has asked for it, so it takes no risk.
	ForFailback = FailsPreflight | AwaitsPreflight
)

// Any reports whether the set has one of the given obstacles.
func (o Obstacles) Any(of Obstacles) bool { return o&of != 0 }

// First returns the obstacle of the set that is reported.
func (o Obstacles) First() Obstacles { return o & -o }

// If returns the set if a condition holds, and otherwise none.
func (o Obstacles) If(holds bool) Obstacles {
	if holds {
		return o
	}
	return 0
}

// Obstacles returns those that follow from the ranking alone.
func (c *Candidate) Obstacles() Obstacles {
	o := Unreached.If(c.HasFault) | Doubted.If(c.Unreached && !c.HasFault)
	o |= Drained.If(c.Drained) | Maintained.If(c.Maintained) | HeldOff.If(c.HeldOff)
	switch c.Bar {
	case NoBar:
		return o
	case BarJoinGate:
		return o | Joining
	case BarStandby:
		return o | NotLeader
	}
	return o | Barred
}

// ObstaclesOf returns all that follow from the records of a node, which is compared with the holder.
func ObstaclesOf(c *Candidate, f *Facts, holder *Candidate) Obstacles {
	o := c.Obstacles()
	if c.Bar == BarFailed && slices.ContainsFunc(f.Members, WasUnreachable) {
		o = o&^Barred | StandsBack
	}
	o |= ReachedLess.If(c.isReachedLess(holder))
	o |= Disconnected.If(c.Disconnected)
	o |= FailsPreflight.If(slices.ContainsFunc(f.Members, failsPreflight))
	o |= AwaitsPreflight.If(slices.ContainsFunc(f.Members, awaitsPreflight))
	o |= NotDurable.If(f.Flags.Has(medium.NotDurable))
	return o
}

func (c *Candidate) isReachedLess(than *Candidate) bool {
	return c.HasFault && (!than.HasFault || c.Faults > than.Faults)
}

func (f *Facts) isDisconnected() (found bool) {
	for _, m := range f.Members {
		if len(m.Addresses) > 0 && !m.Evidence.Disconnected {
			return false
		}
		found = found || m.Evidence.Disconnected
	}
	return found
}

// WasUnreachable reports whether a node has given the service up so that another one can try.
func WasUnreachable(m *medium.Instance) bool { return m.Failure.Code == service.FailNoResponse }

func failsPreflight(m *medium.Instance) bool {
	return m.Evidence.Preflight >= medium.PreflightFailed && !m.Paused.Stopped()
}

func awaitsPreflight(m *medium.Instance) bool { return m.Evidence.Preflight == medium.PreflightPending }

// Describe returns the text of the first obstacle of a node, or "" if there is none.
func (o Obstacles) Describe(c *Candidate, f *Facts) string {
	switch first := o.First(); {
	case c.Unhealthy && first.Any(NotLeader|Unreached|ReachedLess):
		return "its check is down there"
	case first.Any(Ineligible):
		return c.Bar.String()
	case first == FailsPreflight:
		m := f.Members[slices.IndexFunc(f.Members, failsPreflight)]
		return "the preflight of " + m.Service + " fails: " + m.Evidence.Fault
	}
	return obstacleTexts[o.First()]
}

const unreachedText = "its addresses cannot be announced there"

var obstacleTexts = map[Obstacles]string{
	Unreached:       unreachedText,
	ReachedLess:     unreachedText,
	Disconnected:    unreachedText,
	Doubted:         "its default route or gateway fails there",
	Drained:         "drained",
	Maintained:      "in maintenance",
	HeldOff:         "held off after a failure",
	LacksMember:     "the service is inactive or has failed there",
	AwaitsPreflight: "its preflight has not finished",
	LacksVotes:      "no majority of the voters could grant it a lease",
	NotDurable:      "it cannot write its state file",
	Awaited:         "still joining",
	AsSlow:          "its check has timed out there, too",
	Blocked:         "another node may still run it",
	Delayed:         "another node has not released it yet",
	Occupied:        "another node holds it",
}
