package network

import (
	"cmp"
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
	if o := n.prober.services[service]; o != nil && o.answer.holder == holder && o.answer.hasFailedSince {
		return o.answer.at
	}
	return 0
}

// lastAnswer is the last round of probes in which a holder has lost no address, or else the first round.
type lastAnswer struct {
	holder         routerid.ID
	at             time.Duration
	hasFailedSince bool
}

func (o *observed) noteAnswer(r roundResult) {
	round := medium.ProbeResults{Answered: r.up, Silent: r.failed, Proven: o.current.Proven}
	if round.Lost() != 0 {
		o.answer = cmp.Or(o.answer, lastAnswer{holder: o.holder, at: o.begunAt})
		o.answer.hasFailedSince = true
	} else if r.up != (medium.Probes{}) {
		o.answer = lastAnswer{holder: o.holder, at: o.begunAt}
	}
}
