package lease

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// TestFoolishVoter: whatever a voter responds, the proposer keeps sending valid requests.
func TestFoolishVoter(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		b := newTestCluster(t)
		b.want("n1", true)
		b.pass(time.Duration(r.IntN(1500)) * time.Millisecond)
		h := b.nodes["n1"]
		for range 60 {
			number := uint64(0)
			if cs := h.proposer.claims; len(cs) > 0 {
				number = cs[r.IntN(len(cs))].number
			}
			if c := h.proposer.change; c != nil && r.IntN(2) == 0 {
				number = c.number
			}
			big := func() uint64 { return []uint64{0, 1, 2, 3, 1 << 40}[r.IntN(5)] }
			a := Response{Claim: number, Round: uint64(r.IntN(70)), Verdict: Verdict(r.IntN(8)), Saves: big(), Ballot: Ballot{big(), "pi"}, Wait: time.Duration(r.IntN(1e10))}
			members := h.proposer.set.Members
			a.StorageID = members[r.IntN(len(members))].StorageID
			if r.IntN(3) == 0 {
				a.Set = Set{Version: big(), Members: slices.Clone(members[:r.IntN(len(members)+1)]), Former: members[:r.IntN(len(members)+1)]}
			}
			for _, s := range [][]string{nil, {"db"}, {"db", "disk"}, {"x", "y"}}[r.IntN(4)] {
				a.Entries = append(a.Entries, Entry{s, Ballot{big(), "pi"}, Record{Ballot{big(), "pi"}, big(), big(), "pi", time.Duration(big() % uint64(MaxLength)), ""}})
			}
			if _, err := DecodeResponse(a.Encode(nil)); err != nil {
				continue
			}
			h.HandleResponse(b.now, "pi", &a)
			h.Tick(b.now)
			for _, l := range h.Envelopes() {
				if _, err := DecodeRequest(l.Request.Encode(nil)); err != nil {
					t.Fatalf("seed %d: after %+v: %v", seed, a, err)
				}
			}
			b.now += time.Duration(r.IntN(100)) * time.Millisecond
			if len(h.proposer.set.Members) == 0 {
				t.Fatalf("seed %d: no voters after %+v", seed, a)
			}
		}
	}
}
