package server_test

import (
	"testing"

	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

// TestAbandonedStopIsWithdrawnAfterRestart, and its final point can no longer be promoted.
func TestAbandonedStopIsWithdrawnAfterRestart(t *testing.T) {
	t.Parallel()
	s, d := followed(t, nil)
	var status follower.Status
	eventually(t, "the last writes have arrived", func() bool {
		status, _ = d.ask(follower.Request{Verb: follower.VerbStopSource, ID: "stop"})
		return status.Stop.Final != ""
	})
	d.stop()
	d.run()
	eventually(t, "the stop is withdrawn", func() bool {
		asked := s.primary.State(service).Promotion
		return len(asked.Withdrawn) > 0 && asked.Withdrawn[0] == asked.Tag
	})
	_, err := d.ask(follower.Request{Verb: follower.VerbPromote, Opened: follower.Opened{Point: status.Stop.Final}})
	wantError(t, err, "give the command again")
}

// TestSupersessionNeedsNoKey, and gives neither the disk's data nor power over another history.
func TestSupersessionNeedsNoKey(t *testing.T) {
	t.Parallel()
	_, d := followed(t, nil)
	settings, err := d.Load()
	check(t, err)
	settings.BeginSuperseding()
	source := settings.Source
	altered := *settings.Supersede
	altered.History++
	if _, err := server.DialSource(t.Context(), source, source.Nodes[0], nil, server.FollowerHello{Supersede: &altered}); err == nil {
		t.Error("a request for another history is admitted, want it refused")
	}
	conn, err := server.DialSource(t.Context(), source, source.Nodes[0], nil, server.FollowerHello{Supersede: settings.Supersede, Feed: true})
	check(t, err)
	conn.Close()
	if conn.Offer != nil {
		t.Error("the disk is offered without the key, want no offer")
	}
	eventually(t, "the source has confirmed", func() bool { return follower.AskToYield(t.Context(), source, settings.Supersede) == nil })
}
