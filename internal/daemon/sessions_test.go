package daemon

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
)

// TestWhoIsToldOfSessions: each other node once for each change, again if it did not answer, was
// away, or has a new srrd.
func TestWhoIsToldOfSessions(t *testing.T) {
	node := func(id routerid.ID, incarnation uint64) *api.Node {
		return &api.Node{RouterID: id, Incarnation: incarnation, Self: id == 1}
	}
	known, now := audience{}, time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC)
	for _, step := range []struct {
		why   string
		after time.Duration
		nodes []*api.Node
		state uint64
		fails bool
		told  []routerid.ID
	}{
		{"somebody logs in", 0, []*api.Node{node(1, 9), node(2, 9), node(3, 9)}, 1, false, []routerid.ID{2, 3}},
		{"nothing has changed", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 9)}, 1, false, nil},
		{"n3 was restarted", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, []routerid.ID{3}},
		{"n2 is away", time.Second, []*api.Node{node(1, 9), node(3, 10)}, 1, false, nil},
		{"n2 is back, and does not answer", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, true, []routerid.ID{2}},
		{"it is not asked at once", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, nil},
		{"but soon", sessionsRetry, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, []routerid.ID{2}},
		{"a session ends", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 2, false, []routerid.ID{2, 3}},
	} {
		now = now.Add(step.after)
		var mu sync.Mutex
		var told []routerid.ID
		known = known.tell(step.nodes, step.state, now, func(n *api.Node) error {
			mu.Lock()
			defer mu.Unlock()
			told = append(told, n.RouterID)
			if step.fails {
				return errors.New("no answer")
			}
			return nil
		})
		slices.Sort(told)
		if fmt.Sprint(told) != fmt.Sprint(step.told) {
			t.Errorf("%s: %v are told, want %v", step.why, told, step.told)
		}
	}
}
