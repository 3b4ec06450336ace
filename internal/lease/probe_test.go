package lease

import (
	"slices"
	"testing"
	"time"
)

// TestProbe: a probe detects within a second that a voter has gone, and at once that one has returned.
func TestProbe(t *testing.T) {
	b := newTestCluster(t)
	h := b.nodes["n1"]
	call := func(within time.Duration, want string) {
		t.Helper()
		h.Probe(b.now)
		b.pass(within)
		var there []Member
		for _, a := range h.VoterStatuses(b.now) {
			if a.Responding {
				there = append(there, a.Member)
			}
		}
		if h.Probing() || nodes(there) != want {
			t.Errorf("%s answer, want %s; it still asks: %t", nodes(there), want, h.Probing())
		}
	}
	const moment = 10 * time.Millisecond
	b.pass(10*time.Second + moment)
	call(moment, "n1, n2, pi")
	b.off("pi")
	call(probeTimeout+moment, "n1, n2")
	if _, err := h.CheckRecovery(b.now, h.Voters().Members[:2]); err == nil || h.proposer.livenessOf("pi").missed > 0 {
		t.Errorf("a roll call counts towards the loss of a voter: %v", err)
	}
	if err := h.Change(b.now, append(slices.Clone(h.Voters().Members[:2]), b.add("x"))); err != nil {
		t.Fatal(err)
	}
	b.pass(moment)
	call(moment, "n1, n2, x")
}
