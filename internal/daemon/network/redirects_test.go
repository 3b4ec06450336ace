package network

import (
	"net/netip"
	"slices"
	"testing"

	"srr/internal/medium"
)

func TestDoubtfulRoutes(t *testing.T) {
	p := newProber()
	addresses := []netip.Addr{netip.MustParseAddr("203.0.113.1")}
	ping := medium.Probes{Ping: 1}
	for _, phase := range []struct {
		name   string
		claim  uint64
		result roundResult
		want   []int
	}{
		{name: "the first holder", claim: 1, result: roundResult{up: ping}, want: []int{0}},
		{name: "after a move", claim: 2, result: roundResult{up: ping}, want: []int{0}},
		{name: "in an outage", claim: 2, result: roundResult{failed: ping}, want: []int{1, 2, 4, 8, 16}},
	} {
		r := phase.result
		r.service = "web"
		r.subject = subject{holder: 1, claim: phase.claim}
		p.setSubjects(map[string]subject{r.service: r.subject})
		var rounds []int
		for round := range 20 {
			if len(p.services[r.service].doubtfulRoutes(addresses)) > 0 {
				rounds = append(rounds, round)
			}
			p.record(r)
		}
		if !slices.Equal(rounds, phase.want) {
			t.Errorf("%s: redirects are removed before the rounds %v, want %v", phase.name, rounds, phase.want)
		}
	}
}
