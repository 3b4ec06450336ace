package daemon

import (
	"log/slog"
	"testing"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/journal"
	"srr/internal/node"
)

// TestJournalSaysNames: new entries have node names. Entries of an older version are returned unchanged.
func TestJournalSaysNames(t *testing.T) {
	events, err := journal.OpenLog(t.TempDir(), journal.LogOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close(t.Context())
	d := &Daemon{log: slog.New(slog.DiscardHandler)}
	d.events = events
	d.config.Store(subsystem.Index(&config.Config{Name: "n1"}))
	d.snapshot.Store(&api.Snapshot{Nodes: []api.Node{{RouterID: 0x0a000002, Name: "n2"}}})
	events.Append(journal.Event{Node: "n1", Reason: "node 10.0.0.2", Detail: "cannot be reached"})
	d.logEvent(node.Event{Kind: node.EventPeer, Subject: "10.0.0.2", Detail: "can be reached"})
	want := []string{"node 10.0.0.2", "node n2"}
	for e, err := range (&apiBackend{d: d}).Events(t.Context(), api.EventQuery{}) {
		if err != nil || len(want) == 0 || e.Reason != want[0] {
			t.Fatalf("%+v, %v, want %q", e, err, want)
		}
		want = want[1:]
	}
	if len(want) > 0 {
		t.Errorf("missing %q", want)
	}
}
