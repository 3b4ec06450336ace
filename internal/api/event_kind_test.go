package api_test

import (
	"testing"

	"srr/internal/api"
)

// TestEventKind: the kind decides, and the wording only in an entry that has none.
func TestEventKind(t *testing.T) {
	for e, want := range map[api.Event]string{
		{Kind: api.EventAlarm, Reason: "command"}:               api.EventAlarm,
		{Kind: api.EventAlarmOver, Reason: "alarm check ended"}: "",
		{Reason: "alarm failed web"}:                            api.EventAlarm,
		{Reason: "alarm failed web is over"}:                    "",
		{Reason: "command"}:                                     api.EventCommand,
		{Reason: "took over"}:                                   api.EventTakeover,
	} {
		for _, kind := range []string{api.EventAlarm, api.EventCommand, api.EventTakeover} {
			if got := e.Is(kind); got != (kind == want) {
				t.Errorf("%+v is %s: %t", e, kind, got)
			}
		}
	}
}

func TestEventAboutPeer(t *testing.T) {
	for _, e := range []api.Event{{Peer: "n2", Reason: "neighbor n2"}, {Reason: "node n2"}} {
		if peer, ok := e.AboutPeer(); !ok || peer != "n2" {
			t.Errorf("%+v is about %q", e, peer)
		}
	}
}
