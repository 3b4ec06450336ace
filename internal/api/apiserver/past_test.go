package apiserver

import (
	"iter"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
)

func at(second int) time.Time { return time.Date(2026, 11, 26, 12, 0, second, 0, time.UTC) }

func eventSeq(events []api.Event) iter.Seq2[api.Event, error] {
	return func(yield func(api.Event, error) bool) {
		for _, e := range events {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// TestReconstruct: the state comes from the last earlier entry, or else from the next entry, or else from the current
// state.
func TestReconstruct(t *testing.T) {
	events := []api.Event{
		{Sequence: 1, Time: at(1), Reason: "node 10.0.0.2", Detail: "cannot be reached"},
		{Sequence: 2, Time: at(2), Service: "web", From: "active/stopped", To: "active/starting", Reason: "ranks first"},
		{Sequence: 3, Time: at(3), Service: "web", From: "active/starting", To: "active/started", Reason: "ok"},
		{Sequence: 4, Time: at(3), Service: "web", From: "active/started", To: "active/started", Reason: "restarted"},
		{Sequence: 5, Time: at(4), Reason: "node n2", Detail: "can be reached"},
		{Sequence: 6, Time: at(5), Service: "old", From: "inactive/stopped", To: "disabled/stopped"},
	}
	now := api.Snapshot{RouterID: 1, Node: "n1", Nodes: []api.Node{{RouterID: 0x0a000002, Name: "n2"}}, Services: []api.Service{
		{Name: "web", Instances: []api.Instance{{RouterID: 1, State: "active/started", Since: at(3)}, {RouterID: 2, State: "active/stopped", Since: at(1)}}},
		{Name: "still", Instances: []api.Instance{{RouterID: 1, State: "active/stopped", Since: at(-100), Reason: "own echo heard"}}},
		{Name: "lost", Instances: []api.Instance{{RouterID: 1, State: "active/failed", Since: at(9)}}},
		{Name: "there", Instances: []api.Instance{{RouterID: 2, State: "active/started", Since: at(1)}}},
	}}
	still := api.PastState{Service: "still", State: "active/stopped", Since: at(-100), Reason: "own echo heard"}
	old := api.PastState{Service: "old", State: "inactive/stopped"}
	for second, want := range map[int]api.Past{
		0: {After: &events[0], States: []api.PastState{{Service: "lost"}, old, still, {Service: "web", State: "active/stopped"}}, Heard: []api.Event{}},
		2: {
			Before: &events[0], Now: events[1:2], After: &events[2], Heard: events[:1],
			States: []api.PastState{{Service: "lost"}, old, still, {Service: "web", State: "active/starting", Since: at(2), Reason: "ranks first"}},
		},
		4: {
			Before: &events[3], Now: events[4:5], After: &events[5], Heard: events[4:5],
			States: []api.PastState{{Service: "lost"}, old, still, {Service: "web", State: "active/started", Since: at(3), Reason: "ok"}},
		},
		8: {
			Before: &events[5], Heard: events[4:5],
			States: []api.PastState{{Service: "lost"}, {Service: "old", State: "disabled/stopped", Since: at(5)}, still, {Service: "web", State: "active/started", Since: at(3), Reason: "ok"}},
		},
	} {
		want.Node, want.RouterID, want.At = "n1", 1, at(second)
		got, err := reconstruct(eventSeq(events), at(second), now)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("at %d s:\n%s", second, diff)
		}
	}
}
