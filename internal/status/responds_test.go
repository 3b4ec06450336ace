package status

import (
	"net/netip"
	"testing"

	"srr/internal/api"
	"srr/internal/medium"
)

// TestResponseConcernsTheHoldersAddress: this node has replaced the address, and the holder has not yet.
func TestResponseConcernsTheHoldersAddress(t *testing.T) {
	const own = "203.0.113.10"
	for held, want := range map[string]api.Answer{own: api.AnswerYes, "203.0.113.9": api.AnswerUnknown} {
		probing := func(string) Probing { return Probing{Addresses: []netip.Addr{netip.MustParseAddr(own)}, Pinged: 1} }
		a := &assessor{catalog: &catalog{src: &Source{Probing: probing}}}
		svc := &api.Service{Served: &api.Verdict{Answer: api.AnswerYes}}
		svc.Local = true
		holder := &api.Instance{Addresses: []api.Address{{Address: held}}}
		holder.Differs = true
		a.assessResponse(svc, []*api.Instance{holder}, outside{standbys: medium.ProbeResults{Proven: medium.Probes{Ping: 1}}})
		if got := svc.Responds.Answer; got != want {
			t.Errorf("the holder has %s, which has responded: the verdict on %s is %q, want %q", held, own, got, want)
		}
	}
}
