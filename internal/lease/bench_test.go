package lease

import (
	"fmt"
	"testing"
	"time"
)

// BenchmarkRest is one second of three idle voters, without TLS. One node holds 333 leases, its share of 1,000.
func BenchmarkRest(b *testing.B) {
	a, voters := NewProposer("n1", 0, trio), map[string]*Voter{}
	for _, m := range trio.Members {
		voters[m.Node] = NewVoter(0, Head{StorageID: m.StorageID, Set: trio}, nil, nil)
	}
	step := func(now time.Duration) {
		a.Tick(now)
		for ls := a.Envelopes(); len(ls) > 0; ls = a.Envelopes() {
			for i := range ls {
				q, err := DecodeRequest(ls[i].Request.Encode(nil))
				if err != nil {
					b.Fatal(err)
				}
				answer, _ := voters[ls[i].To.Node].Handle(now, "n1", &q)
				got, err := DecodeResponse(answer.Encode(nil))
				if err != nil {
					b.Fatal(err)
				}
				a.HandleResponse(now, ls[i].To.Node, &got)
			}
		}
	}
	var claims []*Claim
	for i := range 333 {
		claims = append(claims, a.Claim(0, ClaimSpec{Services: []string{fmt.Sprint("service-", i)}, Length: 10 * time.Second}))
	}
	now := time.Duration(0)
	step(now)
	for b.Loop() {
		now += time.Second
		step(now)
	}
	for _, c := range claims {
		if !c.Held(now) {
			b.Fatal("not held")
		}
	}
}
