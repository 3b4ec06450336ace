package frr

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"srr/internal/doctor/frrcheck"
)

// TestHold: only the configuration lifts the hold, and not below the local router's MinLSArrival.
func TestHold(t *testing.T) {
	seen := func(ms int) ospfd {
		return ospfd{process: frrcheck.Process{RouterID: "10.0.0.1", LSAMinArrival: ms}}
	}
	for _, c := range []struct {
		name      string
		said      time.Duration
		view      ospfd
		want      time.Duration
		disproved bool
	}{
		{"zero everywhere", 0, seen(0), 0, false},
		{"not said", time.Second, seen(0), 1100 * time.Millisecond, false},
		{"not true here", 0, seen(1000), 1100 * time.Millisecond, true},
		{"not yet read", 0, ospfd{}, 1100 * time.Millisecond, false},
		{"does not answer", 0, ospfd{err: errors.New("no ospfd")}, 1100 * time.Millisecond, false},
		{"slower than usual", 2 * time.Second, seen(0), 2100 * time.Millisecond, false},
		{"slower than said", time.Second, seen(5000), 5100 * time.Millisecond, true},
	} {
		if got := c.view.hold(c.said); got != c.want || c.view.disproves(c.said) != c.disproved {
			t.Errorf("%s: hold %s, want %s; disproved %t", c.name, got, c.want, c.view.disproves(c.said))
		}
	}
}

// TestFaultUnlessKnown: the flooding scope must be known before anything starts.
func TestFaultUnlessKnown(t *testing.T) {
	if (ospfd{}).fault() == nil || (ospfd{err: errors.New("x")}).fault() == nil {
		t.Error("ready without knowing the areas")
	}
	if err := (ospfd{areas: map[string]frrcheck.AreaKind{"0.0.0.0": frrcheck.NormalArea}}).fault(); err != nil {
		t.Error(err)
	}
}

// TestFaultOfMany: with more routers than fit into a message, ospfd's API lists some, or none.
func TestFaultOfMany(t *testing.T) {
	view := ospfd{areas: map[string]frrcheck.AreaKind{"0.0.0.0": frrcheck.NormalArea, "0.0.0.1": frrcheck.NormalArea}}
	for routers, fits := range map[int]bool{374: true, 375: false} { // and this one
		said := fmt.Sprintf(`{"areas":{"0.0.0.0":{"lsaRouterNumber":%d},"0.0.0.1":{"lsaRouterNumber":1}}}`, routers)
		if err := json.Unmarshal([]byte(said), &view.process); err != nil {
			t.Fatal(err)
		}
		if err := view.fault(); (err == nil) != fits {
			t.Errorf("%d routers: %v", routers, err)
		}
	}
}

// TestHoldAtStart: addresses are held from the beginning, until ospfd has been read.
func TestHoldAtStart(t *testing.T) {
	if newTested(t).holdFor() == 0 {
		t.Error("no hold for a router that was not yet read")
	}
}
