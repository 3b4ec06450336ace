package lease

import "time"

// Voters have probeTimeout to answer a probe. The request is repeated, since the first one may only reveal a closed
// connection.
const (
	rollTime  = time.Second
	rollEvery = rollTime / 4
)

// probe is an on-demand liveness check for display. It is separate from heartbeats, which are counted to decide that a
// voter is lost: frequent probes must not hasten that.
type roll struct {
	number    uint64
	next, end time.Duration
	tally     tally
}

// Probe starts a liveness check of all voters, unless one is running. VoterStatuses has the result once Probing is
// false.
func (h *Manager) Probe(now time.Duration) {
	if !h.Probing() {
		h.asker.call(now)
	}
}

// Probing reports whether a Probe is still running.
func (h *Manager) Probing() bool { return h.asker.roll != nil }

func (a *Proposer) call(now time.Duration) {
	a.roll = &roll{number: a.number(), next: now, end: now + rollTime}
	a.roll.tally.clear(len(a.set.Members))
}

// tickProbe repeats the request to voters that have not responded, and marks them absent at the timeout.
func (a *Proposer) tickRoll(now time.Duration) {
	r := a.roll
	if r == nil || now < r.next {
		return
	}
	r.next = now + rollEvery
	round, over := r.tally.send(now), now >= r.end
	for i, m := range a.set.Members {
		switch p := a.presence(m.Node); {
		case r.tally.votes[i].yes:
		case over:
			p.absent, p.since = true, p.heard
		default:
			a.ask(m, Request{Kind: Read, Claim: r.number, Round: round})
		}
	}
	if over {
		a.roll = nil
	}
}

// handleProbeResponse takes any response of the voter with the given index. The probe ends when all voters have
// answered it.
func (a *Proposer) hearRoll(now time.Duration, voter int, ans *Response) {
	r := a.roll
	if r == nil || ans.Claim != r.number || !r.tally.counts(ans.Round) {
		return
	}
	a.presence(a.set.Members[voter].Node).took = now - r.tally.sent[ans.Round%rounds]
	if r.tally.agree(voter, ans.Round); r.tally.agreed() == len(a.set.Members) {
		a.roll = nil
	}
}
