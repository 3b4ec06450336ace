package network

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/peers"
)

// LastResponse implements status.Source.LastResponse. Heartbeats are more frequent than probes, and so come first.
func (n *Network) LastResponse(service string, holder routerid.ID) time.Duration {
	links, _ := n.medium.(*peers.Medium)
	if both, is := n.medium.(*bothMedia); is {
		links = both.peers
	}
	if links != nil && !n.host.Core().Others().Up(holder) {
		if at := links.LastResponse(holder); at != 0 {
			return at
		}
	}
	if s := n.host.Config().Service(service); s == nil || !n.hasPathForProbes(s) {
		return 0
	}
	if o := n.prober.services[service]; o != nil && o.answer.holder == holder && o.answer.datesOutage() {
		return o.answer.at
	}
	return 0
}

// lastAnswer is the last round of probes in which a holder has lost no address, or else the first round.
type lastAnswer struct {
	holder         routerid.ID
	at             time.Duration
	hasFailedSince bool
	wasOverruled   bool // the holder has responded to another standby since
}

func (a lastAnswer) datesOutage() bool { return a.hasFailedSince && !a.wasOverruled }

// isOverruled reports whether another standby confirms what a round has lost, after it has had the time to fail too.
func (o *observed) isOverruled(round medium.ProbeResults) bool {
	round.Answered = round.Answered.Or(o.confirmed)
	detection := 2*o.every + silentAfter*slowFailure
	return round.Lost() == 0 && o.begunAt > o.answer.at+detection
}

func (o *observed) noteAnswer(r roundResult) {
	round := medium.ProbeResults{Answered: r.up, Silent: r.failed, Proven: o.current.Proven}
	if round.Lost() != 0 {
		// After a gap in the rounds, as in a stall, the other standby has had no time to fail too.
		isAfterGap := !o.answer.hasFailedSince && o.isOverruled(round)
		if isAfterGap || o.answer == (lastAnswer{}) {
			o.answer = lastAnswer{holder: o.holder, at: o.begunAt}
		}
		o.answer.hasFailedSince = true
		o.answer.wasOverruled = o.answer.wasOverruled || o.isOverruled(round)
	} else if r.up != (medium.Probes{}) {
		o.answer = lastAnswer{holder: o.holder, at: o.begunAt}
	}
}
