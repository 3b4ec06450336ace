package mirror

import (
	"testing"
	"time"
)

// beforeRestore has two up-to-date replicas, an outdated one, and one with data of its own.
func beforeRestore() Record {
	return Record{Mirror: "m", Copies: []Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}, {Node: "n3"}, {Node: "n4", Aside: true}}}
}

func mustBeginRestore(t *testing.T, r *Record, attempt Restore) {
	t.Helper()
	if err := r.BeginRestore(attempt, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
}

func TestRestoreNeedsTheNewestReplica(t *testing.T) {
	stopped := beforeRestore()
	superseded := beforeRestore()
	superseded.Supersede(0, time.Unix(1e9, 0))
	for _, r := range []Record{stopped, superseded} {
		for node, want := range map[string]bool{"n1": true, "n2": true, "n3": false, "n4": false, "n5": false} {
			if err := r.MayRestore(node); (err == nil) != want {
				t.Errorf("a restore to %s of %s gives %v; want it allowed: %t", node, r.String(), err, want)
			}
		}
	}
}

func TestRestoreReleasesOnlyWhatItHasSetAside(t *testing.T) {
	r := beforeRestore()
	mustBeginRestore(t, &r, Restore{Node: "n1", Attempt: 1})
	mustBeginRestore(t, &r, Restore{Node: "n1", Attempt: 2})
	if err := r.CompleteRestore(r.Restore, Restored{Generation: 3}); err != nil {
		t.Fatal(err)
	}
	for _, c := range r.Copies {
		if want := c.Node == "n4"; c.Aside != want {
			t.Errorf("the replica of %s is set aside: %t, want %t", c.Node, c.Aside, want)
		}
	}
}

func TestOvertakenRestoreCannotComplete(t *testing.T) {
	for event, change := range map[string]func(*Record){
		"another attempt":    func(r *Record) { mustBeginRestore(t, r, Restore{Node: "n1", Attempt: 2}) },
		"an accept":          func(r *Record) { _ = r.Accept("n2", time.Time{}) },
		"a failback":         func(r *Record) { r.BeginFollowing("n2", time.Time{}) },
		"its node's removal": func(r *Record) { _ = r.Remove("n1") },
	} {
		r := beforeRestore()
		attempt := Restore{Node: "n1", Attempt: 1}
		mustBeginRestore(t, &r, attempt)
		change(&r)
		if r.CompleteRestore(attempt, Restored{Generation: 3}) == nil {
			t.Errorf("a restore completes after %s, want an error", event)
		}
	}
}
