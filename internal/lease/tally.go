package lease

import (
	"slices"
	"time"
)

// rounds is how many rounds of requests may be in flight. Responses to older rounds are ignored.
const rounds = 64

// tally counts the responses to one request and its repetitions.
type tally struct {
	votes []vote                // in the order of the set
	round uint64                // the last round sent
	floor uint64                // the first round of the current request
	sent  [rounds]time.Duration // when each round was sent
}

// vote is the state of one voter in a tally.
type vote struct {
	answered bool
	yes      bool          // once is enough: the voter has persisted it
	sent     time.Duration // send time of the newest round that it has accepted
	free     time.Duration // when it could promise a ballot
}

// clear starts counting for a new request.
func (t *tally) clear(voters int) {
	t.votes, t.floor = make([]vote, voters), t.round+1
}

// send starts a new round of the same request and returns its number.
func (t *tally) send(now time.Duration) uint64 {
	t.round++
	t.sent[t.round%rounds] = now
	return t.round
}

// counts reports whether a round belongs to the current request.
func (t *tally) counts(round uint64) bool {
	return round >= t.floor && round <= t.round && t.round-round < rounds
}

// agree records that a voter has accepted a round.
func (t *tally) agree(voter int, round uint64) {
	v := &t.votes[voter]
	v.answered, v.yes, v.sent = true, true, max(v.sent, t.sent[round%rounds])
}

// count returns the number of votes that satisfy fits.
func (t *tally) count(fits func(*vote) bool) int {
	n := 0
	for i := range t.votes {
		if fits(&t.votes[i]) {
			n++
		}
	}
	return n
}

func (t *tally) agreed() int { return t.count(func(v *vote) bool { return v.yes }) }

// lost reports whether no majority can agree any more.
func (t *tally) lost(majority int) bool {
	return t.count(func(v *vote) bool { return v.yes || !v.answered }) < majority
}

// since returns the latest time such that a majority has accepted rounds sent at or after it. A majority must have
// agreed.
func (t *tally) since(majority int) time.Duration {
	return t.nth(majority, func(v *vote) (time.Duration, bool) { return -v.sent, v.yes }) * -1
}

// current reports whether a majority has accepted the last round.
func (t *tally) current(majority int) bool {
	last := t.sent[t.round%rounds]
	return t.count(func(v *vote) bool { return v.yes && v.sent == last }) >= majority
}

// free returns when a majority could promise a ballot; false: no majority has responded.
func (t *tally) free(majority int) (time.Duration, bool) {
	if t.count(func(v *vote) bool { return v.answered }) < majority {
		return 0, false
	}
	return t.nth(majority, func(v *vote) (time.Duration, bool) { return v.free, v.answered }), true
}

// nth is the nth smallest time of the votes that have one.
func (t *tally) nth(n int, of func(*vote) (time.Duration, bool)) time.Duration {
	times := make([]time.Duration, 0, MaxVoters)
	for i := range t.votes {
		if d, ok := of(&t.votes[i]); ok {
			times = append(times, d)
		}
	}
	slices.Sort(times)
	return times[n-1]
}
