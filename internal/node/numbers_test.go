package node_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// TestHighestNumbers: no number from a peer or an older version leads to one beyond the protocol's limit, or undoes a
// command.
func TestHighestNumbers(t *testing.T) {
	for name, c := range map[string]struct {
		saved   uint64
		refused bool
		claim   uint64
	}{
		"an ordinary one":      {saved: 7, claim: selection.FirstClaim},
		"a newer one":          {saved: 7777, claim: 7778},
		"the highest":          {saved: medium.MaxNumber, refused: true, claim: medium.MaxNumber},
		"one that none may be": {saved: math.MaxUint64, claim: selection.FirstClaim},
	} {
		at := node.Now{Boot: time.Hour, Wall: wallStart}
		web := service.Unit{Name: "web"}
		spec := testSpec("web")
		spec.Primitives = [service.NumPrimitives]bool{}
		n := node.New(at, node.Options{
			Cluster: "test", Name: "n1", RouterID: 0x0a000001, StartCutOff: true, Services: []service.Spec{spec},
			Saved: map[string]node.Saved{"unit/service/web": {
				Unit: web, Claim: c.saved, Intent: medium.Intent{Kind: medium.IntentRun, Version: medium.IntentVersion{Counter: c.saved}},
			}},
		})
		n.Step(at, node.Medium{Event: medium.Up{}}, node.Medium{Event: medium.Links{Full: []routerid.ID{1}}})
		for range 100 {
			at.Boot += time.Second
			n.Step(at, node.Tick{})
			for _, r := range n.Output().Records {
				n.Step(at, seen(r))
			}
		}
		_, err := n.Command(at, node.Command{Verb: node.Stop, Subject: "web", Unit: web, Author: "op"})
		if errors.Is(err, node.ErrRefused) != c.refused {
			t.Errorf("%s: stop answers %v", name, err)
		}
		if stopped := n.Snapshot().Intents[web].Kind == medium.IntentStopped; stopped == c.refused {
			t.Errorf("%s: stop is kept: %v", name, stopped)
		}
		for _, r := range n.Output().Records {
			if _, err := medium.Encode("test", r); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if r.Instance != nil && r.Instance.Claim != c.claim {
				t.Errorf("%s: claim %d, want %d", name, r.Instance.Claim, c.claim)
			}
		}
	}
}

// TestClaimAboveSilentHolder: a takeover gets a newer claim than the holder whose records have gone. Otherwise a holder
// that had only stalled would win the service back.
func TestClaimAboveSilentHolder(t *testing.T) {
	w := newWorld(&strings.Builder{})
	for _, line := range []string{"hosts n1 n2", "service web pref=n1:200", "boot", "run 10s", "do n1 move web n2", "run 10s"} {
		w.command(line)
	}
	claim := func(host string) uint64 { return w.hosts[host].core.Claim("web") }
	silent := claim("n2")
	w.command("kill-srrd n2")
	w.command("run 10s")
	if state, _ := w.hosts["n1"].core.State("web"); state != service.Started || claim("n1") <= silent {
		t.Errorf("n1 is %s with claim %d, and n2 had %d", state, claim("n1"), silent)
	}
}
