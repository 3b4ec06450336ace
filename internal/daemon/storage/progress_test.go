package storage

import (
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// TestMirrorPolling: nothing is polled while all is well, and figures disappear when the primary falls silent.
func TestMirrorPolling(t *testing.T) {
	const now = time.Hour
	for name, c := range map[string]struct {
		second mirror.Replica
		verify mirror.Verify
		want   bool
	}{
		"all is well": {mirror.Replica{Good: true}, mirror.Verify{Began: 1, Ended: 2, Next: 8, To: 8, Repaired: 1}, false},
		"set aside":   {mirror.Replica{Aside: true}, mirror.Verify{}, false},
		"outdated":    {mirror.Replica{}, mirror.Verify{}, true},
		"verifying":   {mirror.Replica{Good: true}, mirror.Verify{To: 8}, true},
		"differences": {mirror.Replica{Good: true}, mirror.Verify{Next: 8, To: 8, Differing: 1}, true},
	} {
		if got := new(polled).wanted(now, &mirror.Record{Copies: []mirror.Replica{{Good: true}, c.second}, Verify: c.verify}); got != c.want {
			t.Errorf("%s: polled: %t", name, got)
		}
	}
	var p polled
	started, well := &server.Progress{Verify: mirror.VerifyState{Verify: mirror.Verify{Began: 5, To: 8}}}, &mirror.Record{}
	p.store(now, "n1", started)
	p.store(now-time.Second, "n1", &server.Progress{})
	if p.current(now+pollEvery) != started || !p.wanted(now, well) {
		t.Error("a verification that the record does not have yet is not followed")
	}
	if late := now + progressValid + time.Second; p.current(late) != nil || p.wanted(late, well) {
		t.Error("an old answer still counts")
	}
}

// TestVerifyStart: a verification with the start time of the last one would count as made already.
func TestVerifyStart(t *testing.T) {
	for last, want := range map[int64]int64{0: 1000, 999: 1000, 1000: 1001, 1001: 1002, 99999: 1000} {
		if got := verifyStart(time.Unix(1000, 0), &mirror.Verify{Began: last}); got != want {
			t.Errorf("after %d: %d, want %d", last, got, want)
		}
	}
}
