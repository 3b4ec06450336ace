package frr

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/routing"
)

const (
	ownFlush     = "Link type: 5\nLink State ID: 10.0.0.1\nAdvertising Router: 0.0.0.1\n"
	memberFlush  = "Link type: 5\nLink State ID: 10.0.0.1\nAdvertising Router: 0.0.0.2\n"
	foreignFlush = "Link type: 3\nLink State ID: 192.0.2.0\nAdvertising Router: 0.0.0.9\n"
	opaqueFlush  = "Link type: 11\nLink State ID: 222.0.0.1\nAdvertising Router: 0.0.0.2\n"
)

func newPostponer() func(now time.Duration, flushed string) bool {
	a := New(Options{RouterID: 1}, Config{})
	a.wants = map[netip.Addr]routing.Want{netip.MustParseAddr("10.0.0.1"): {}}
	return func(now time.Duration, flushed string) bool {
		return a.postponesRemoval(now, parseFlushed([]byte(flushed)))
	}
}

func TestOriginatorKeepsAFlushedRouteLongest(t *testing.T) {
	for name, c := range map[string]struct {
		before, flushed string
		want            bool
	}{
		"own flush":                     {"", ownFlush + opaqueFlush, true},
		"nothing new":                   {ownFlush, ownFlush + opaqueFlush, false},
		"a member's flush follows":      {ownFlush, ownFlush + memberFlush, true},
		"only a member's flush":         {"", memberFlush, false},
		"beside another router's flush": {"", ownFlush + foreignFlush, false},
	} {
		postpones := newPostponer()
		postpones(time.Second, c.before)
		if got := postpones(2*time.Second, c.flushed); got != c.want {
			t.Errorf("%s: postponed is %t, want %t", name, got, c.want)
		}
	}
}

func TestConstantMovesLetFlushedLSAsBeRemoved(t *testing.T) {
	postpones := newPostponer()
	var last time.Duration
	for now := time.Second; now < 2*maxPostponed; now += time.Second {
		postpones(now, "")
		if !postpones(now, ownFlush) {
			continue
		}
		if now-last > flushedFor {
			return
		}
		last = now
	}
	t.Error("want a pause in which ospfd's timer expires, and restarts after it")
}

func TestRestartsOfSrrdLetFlushedLSAsBeRemoved(t *testing.T) {
	if newPostponer()(time.Second, ownFlush) {
		t.Error("want no restart of the timer for a flush that precedes srrd's start")
	}
}
