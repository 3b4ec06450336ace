package lease

import (
	"time"
)

// This file decides when a server bids. The evidence only orders the bids: race.go lets at most one win, whenever they
// are written.

// Fitness counts the strict units of a server.
type Fitness struct {
	Units int
	Able  int // those that it could run, and that clients would reach there
}

// standing is what a server says of itself on the storage. The higher one should win.
type standing struct {
	able  int
	holds bool // it has a lease
	// accessTime is that of its path to the storage, and tells how soon it can show that it is alive.
	accessTime time.Duration
}

// rank orders standings, from 1.
func (s standing) rank() uint64 {
	rank := 1 + 2*uint64(min(s.able, MaxServices))
	if s.holds {
		rank++
	}
	return rank
}

// A standing is encoded as its rank, with the access time above it.
const (
	rankBits       = 15
	accessTimeUnit = 10 * time.Millisecond
	// standingLimit is far below the stamps that earlier versions write in the place of a standing.
	standingLimit = 1 << 30
)

func (s standing) encode() uint64 {
	units := uint64(min(s.accessTime, MaxLength) / accessTimeUnit)
	return units<<rankBits | s.rank()
}

func decodeStanding(code uint64) (_ standing, known bool) {
	rank := code % (1 << rankBits)
	if rank == 0 || code >= standingLimit {
		return standing{}, false
	}
	return standing{able: int(rank-1) / 2, holds: rank%2 == 0, accessTime: time.Duration(code>>rankBits) * accessTimeUnit}, true
}

// pairTiming has the settings from which the timers of a storage witness follow. The waits count from the last poll
// that the peer has answered.
type pairTiming struct {
	term
	tolerance time.Duration
}

// grace is the silence beyond the tolerance after which a server with a lease bids. It leaves about as much time again
// for the race.
func (t pairTiming) grace() time.Duration {
	if t.stopTime != 0 {
		return time.Second
	}
	return min(t.length/5, 2*time.Second)
}

// earliest is the wait of a server that has no reason to let its peer go first. Without evidence, a server with a lease
// so wins against one without.
func (t pairTiming) earliest(holds bool) time.Duration {
	holder := t.tolerance + t.grace()
	switch {
	case holds:
		return holder
	case t.stopTime != 0:
		return t.stopAfter()
	}
	return max(holder+t.grace(), t.length*2/5)
}

// latest is the wait of a server whose peer should win. That one may be unable to bid.
func (t pairTiming) latest() time.Duration {
	return max(t.equivalent()*4/5, t.earliest(false)+2*t.grace())
}

// pollInterval is how often a server queries both voters, and writes its standing while its peer is silent.
func (t pairTiming) pollInterval() time.Duration { return t.grace() / 4 }

// suspectAfter is the silence from which a server tests its path, and exchanges standings on the storage.
func (t pairTiming) suspectAfter() time.Duration { return t.pollInterval() * 3 / 2 }

// markInterval is how often a server tests the storage while the evidence is complete.
func (t pairTiming) markInterval() time.Duration { return t.pollInterval() * 6 }

// evidenceAge is how long a test counts. The peer reads a mark within one interval and repeats it after another, this
// node reads that within a third, and the next confirmation follows after a fourth.
func (t pairTiming) evidenceAge() time.Duration { return 6*t.markInterval() + t.tolerance }

// pathTestedAfter is the silence after which a server knows whether it has lost its own path.
const pathTestedAfter = 2 * time.Second

// SetFitness tells the proposer which strict units its node could serve.
func (p *Proposer) SetFitness(f Fitness) { p.arbiter.fitness = f }

func (a *arbiter) standing(now time.Duration, s *storage) standing {
	return standing{able: a.fitness.Able, holds: a.proposer.holdsAny(now), accessTime: s.accessTime()}
}

// peerStanding returns what the peer has said last. Until it has written in this set, it is taken to serve everything.
func (a *arbiter) peerStanding(s *storage) (_ standing, known bool) {
	block := 1 - a.race.row
	m := &s.marks[block]
	if m.node != a.peer.node {
		return standing{able: a.fitness.Units, accessTime: s.accessTime()}, true
	}
	peer, known := decodeStanding(m.seen[block])
	if m.set < a.race.version {
		peer.able = a.fitness.Units
	}
	return peer, known
}

// inPair reports whether this node is one of two servers that both vote.
func (a *arbiter) inPair() bool {
	p := a.proposer
	return a.peer.node != "" && p.set.paired() && a.race.version == p.set.Version
}

// suspects reports whether a race may be imminent.
func (a *arbiter) suspects(now time.Duration) bool {
	silence := now - a.peer.heard
	return a.inPair() && silence >= a.timing.suspectAfter() && silence < a.timing.latest()+a.timing.grace()
}

// overdue reports whether the peer has been silent for long enough for a race.
func (a *arbiter) overdue(now time.Duration) bool {
	return a.inPair() && now >= a.peer.heard+a.timing.earliest(a.proposer.holdsAny(now))
}

// racing reports whether this node wants to continue without its peer. A bid blocks the peer, so it is followed through.
func (a *arbiter) racing(now time.Duration) bool {
	return a.overdue(now) && (a.race.entered() || now >= a.bidAt(now))
}

// raceTime is the silence by which a holder must have won, so that its next renewal comes before its services stop.
func (a *arbiter) raceTime() time.Duration {
	age := a.timing.renewInterval()
	if len(a.proposer.claims) >= manyClaims {
		age = age * 3 / 2
	}
	return a.timing.stopAfter() - age - a.timing.pollInterval()
}

// firstStop returns when the first lease of this node reaches Deadlines.Stop.
func (p *Proposer) firstStop() time.Duration {
	first := never
	for _, c := range p.claims {
		if c.taken && !c.spec.Guard && !c.releasing {
			first = min(first, c.Deadlines().Stop)
		}
	}
	return first
}

// accessLimit is the longest access with which a holder wins in time. A test may be pending when the peer fails.
func (a *arbiter) accessLimit() time.Duration {
	return min(a.raceTime()-a.timing.earliest(true), a.raceTime()/2)
}

// bidAt returns when this node bids, by the present evidence.
func (a *arbiter) bidAt(now time.Duration) time.Duration {
	t, heard := a.timing, a.peer.heard
	earliest, latest := heard+t.earliest(a.proposer.holdsAny(now)), heard+t.latest()
	s := a.storage(a.proposer.set.Storage.Device)
	if s == nil || now < heard+t.suspectAfter() {
		return earliest
	}
	own := a.standing(now, s)
	peer, known := a.peerStanding(s)
	servesNothing := a.fitness.Able == 0 && a.fitness.Units > 0
	switch {
	case !known && servesNothing: // the peer has an earlier version, which does not show that it is alive
		return latest
	case !known:
		return earliest
	}
	suspectedAt := heard + t.suspectAfter()
	// A live peer writes a mark in each poll interval. That takes it an access or two, and reading it takes as many.
	deadAt := max(s.peerMarkedAt, suspectedAt) + 2*t.pollInterval() + 2*peer.accessTime + 2*own.accessTime
	inTime := min(heard+a.raceTime(), a.proposer.firstStop()-t.pollInterval()) - s.accessTime()
	wait := earliest
	switch {
	case own.rank() < peer.rank():
		wait = min(deadAt, latest)
		if own.holds && s.peerMarkedAt <= suspectedAt { // the peer has given no sign of life since
			wait = min(wait, inTime)
		}
	case own.holds && own.able > 0 && peer.able >= own.able: // it may yet find that its own path has failed
		wait = min(deadAt, heard+pathTestedAfter, inTime)
	}
	if own.holds && servesNothing { // Haste gains it nothing, and the storage of its peer may just have become slow.
		wait = max(wait, inTime-t.pollInterval())
		isAlive := s.peerMarkedAt > suspectedAt+t.pollInterval()+2*own.accessTime // the first read may find an old mark
		if isAlive && peer.able > 0 {
			wait = latest
		}
	}
	return max(earliest, wait)
}
