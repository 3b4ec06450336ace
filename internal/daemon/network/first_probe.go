package network

import (
	"time"

	"srr/internal/medium"
	"srr/internal/node"
)

// After a drain or a failback, waiting clients are reset only when a standby has reached the new holder. The regular
// probes would take up to two ticks, so a move is followed by extra rounds at once. Only their successes count, since
// the routes may still be converging.

const (
	// firstProbeLead lets the announcement arrive, and is the interval at which a move is checked for its end.
	firstProbeLead = 30 * time.Millisecond
	// firstProbePerService lengthens that interval, since each check visits all services.
	firstProbePerService = time.Millisecond
	// firstProbeWithin is how long the former holder may take to stop. The regular probes cover a slower one.
	firstProbeWithin = 10 * time.Second
	// firstProbeRounds cover a second, with pauses that double.
	firstProbeRounds = 6
)

// move is a new claim whose holder has not responded yet.
type move struct {
	claim  uint64
	until  time.Duration
	rounds int
	due    time.Duration // of the next round
}

// noteMove schedules the extra rounds if a record announces the addresses under a new claim.
func (n *Network) noteMove(e medium.Event) {
	seen, _ := e.(medium.Seen)
	i := seen.Record.Instance
	if i == nil || !i.Flags.Has(medium.Announced) || seen.Record.Author == n.host.Config().RouterID {
		return
	}
	t := n.prober
	o := t.services[i.Service]
	if o == nil || o.announcedClaim == i.Claim {
		return
	}
	o.announcedClaim = i.Claim
	if o.current.Proven == (medium.Probes{}) || len(t.moves) >= roundsAtOnce {
		return
	}
	if len(t.moves) == 0 {
		n.probeMovesSoon()
	}
	t.moves[i.Service] = &move{claim: i.Claim, until: n.host.SinceBoot() + firstProbeWithin}
}

func (n *Network) probeMovesSoon() {
	pause := firstProbeLead + firstProbePerService*time.Duration(len(n.targets))
	time.AfterFunc(pause, func() { n.host.Do(n.probeMoves) })
}

// probeMoves is scheduled exactly while there are moves.
func (n *Network) probeMoves() {
	t := n.prober
	t.setSubjects(n.subjects())
	now := n.host.SinceBoot()
	for name, m := range t.moves {
		switch o := t.services[name]; {
		case o == nil || now >= m.until || m.rounds == firstProbeRounds:
			delete(t.moves, name)
		case o.holder == 0 || o.claim != m.claim || !n.isOutside(name):
		case o.current.Confirmed():
			delete(t.moves, name)
		case now >= m.due:
			m.due = now + firstProbeLead<<m.rounds
			m.rounds++
			n.probeFirst(roundResult{service: name, subject: o.subject})
		}
	}
	if len(t.moves) > 0 {
		n.probeMovesSoon()
	}
}

func (n *Network) probeFirst(r roundResult) {
	s := n.host.Config().Service(r.service)
	checks := n.targets[r.service].checks
	go func() {
		r := n.probeRound(s, checks, r)
		n.host.Do(func() {
			if n.isOutside(r.service) {
				n.publishProbes(n.prober.recordFirst(r))
			}
		})
	}()
}

// recordFirst returns the results to publish, like changes. A regular round that has failed meanwhile takes precedence.
func (t *prober) recordFirst(r roundResult) (inputs []node.Input, onlyConfirm bool) {
	o := t.services[r.service]
	if o == nil || !r.subject.sameTarget(o.subject) {
		return nil, false
	}
	answered := o.current.Answered.Or(r.up)
	if o.suspect || o.current.Silent != (medium.Probes{}) || answered == o.current.Answered {
		return nil, false
	}
	o.current.Answered = answered
	o.current.Proven = o.current.Proven.Or(r.up)
	return t.publish([]string{r.service})
}
