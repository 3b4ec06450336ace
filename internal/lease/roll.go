package lease

import "time"

// Voters have rollTime to answer a roll call. They are asked several times, since the first
// question may only find out that a connection has ended.
const (
	rollTime  = time.Second
	rollEvery = rollTime / 4
)

// roll finds out who is there now, because somebody wants to see it. It is no greeting: those are
// counted to tell who is lost, and looking often must not hasten that.
type roll struct {
	number    uint64
	next, end time.Duration
	tally     tally
}

// Probe asks the voters whether they are there, unless that is under way. Attendance has the result
// when Calling is over.
func (h *Manager) Probe(now time.Duration) {
	if !h.Probing() {
		h.asker.call(now)
	}
}

// Probing reports whether voters still have time to answer a Call.
func (h *Manager) Probing() bool { return h.asker.roll != nil }

func (a *Proposer) call(now time.Duration) {
	a.roll = &roll{number: a.number(), next: now, end: now + rollTime}
	a.roll.tally.clear(len(a.set.Members))
}

// tickRoll asks those who have not answered yet, and notes in the end that they are absent.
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

// hearRoll takes any answer of a voter, given by its place in the set. The roll call ends when all
// have answered it.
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
