package network

import (
	"log/slog"
	"net/netip"
	"testing"

	"srr/internal/medium"
)

func TestEditedCheck(t *testing.T) {
	port := netip.MustParseAddrPort("192.0.2.80:80")
	withCheck := func(hash uint32) *targets {
		return &targets{definition: definition{check: hash}, addresses: []netip.Addr{port.Addr()}, checks: map[int]netip.AddrPort{0: port}}
	}
	check := medium.Probes{Check: 1}
	for name, c := range map[string]struct {
		results    medium.ProbeResults
		wantCounts bool
	}{
		"a check that responded may be replaced by a local one": {medium.ProbeResults{Proven: check, Answered: check}, false},
		"a port that is blocked stays so":                       {medium.ProbeResults{Proven: check, Silent: check}, true},
	} {
		dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
		r := openResponses(dir, "shop", log)
		r.note(withCheck(1), &c.results)
		r.save()
		if err := r.file.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		counting, ever := openResponses(dir, "shop", log).proven(withCheck(2))
		if ever != check {
			t.Errorf("%s: %+v have ever succeeded, want the check", name, ever)
		}
		if counting.Check.Has(0) != c.wantCounts {
			t.Errorf("%s: failures count: %t, want %t", name, !c.wantCounts, c.wantCounts)
		}
	}
}
