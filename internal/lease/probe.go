package lease

import "time"

// Voters have probeTimeout to answer a probe. The request is repeated, since the first one may only reveal a closed
// connection.
const (
	probeTimeout  = time.Second
	probeInterval = probeTimeout / 4
)

// probe is an on-demand liveness check for display. It is separate from heartbeats, which are counted to decide that a
// voter is lost: frequent probes must not hasten that.
type probe struct {
	number    uint64
	next, end time.Duration
	tally     tally
}

// Probe starts a liveness check of all voters, unless one is running. VoterStatuses has the result once Probing is
// false.
func (m *Manager) Probe(now time.Duration) {
	if !m.Probing() {
		m.proposer.startProbe(now)
	}
}

// Probing reports whether a Probe is still running.
func (m *Manager) Probing() bool { return m.proposer.probe != nil }

func (p *Proposer) startProbe(now time.Duration) {
	p.probe = &probe{number: p.number(), next: now, end: now + probeTimeout}
	p.probe.tally.clear(len(p.set.Members))
}

// tickProbe repeats the request to voters that have not responded, and marks them absent at the timeout.
func (p *Proposer) tickProbe(now time.Duration) {
	r := p.probe
	if r == nil || now < r.next {
		return
	}
	r.next = now + probeInterval
	round, over := r.tally.send(now), now >= r.end
	for i, m := range p.set.Members {
		switch live := p.livenessOf(m.Node); {
		case r.tally.votes[i].yes:
		case over:
			live.absent, live.since = true, live.lastResponse
		default:
			p.send(m, Request{Kind: Read, Claim: r.number, Round: round})
		}
	}
	if over {
		p.probe = nil
	}
}

// handleProbeResponse takes any response of the voter with the given index. The probe ends when all voters have
// answered it.
func (p *Proposer) handleProbeResponse(now time.Duration, voter int, resp *Response) {
	r := p.probe
	if r == nil || resp.Claim != r.number || !r.tally.counts(resp.Round) {
		return
	}
	p.livenessOf(p.set.Members[voter].Node).roundTrip = now - r.tally.sent[resp.Round%rounds]
	r.tally.agree(voter, resp.Round)
	if r.tally.agreed() == len(p.set.Members) {
		p.probe = nil
	}
}
