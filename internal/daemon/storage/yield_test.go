package storage

import (
	"crypto/ed25519"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

func supersession(history uint32) *server.Supersession {
	return server.NewSupersession(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), history)
}

func TestYieldSteps(t *testing.T) {
	stop := func(author, reason string) *api.Intent {
		return &api.Intent{Kind: api.IntentStopped, Author: author, Reason: reason}
	}
	operator := stop("root", tentativeReason+"a")
	plain := stop(api.FollowerAuthor, "is being promoted")
	own := stop(api.FollowerAuthor, tentativeReason+"a")
	other := stop(api.FollowerAuthor, tentativeReason+"b")
	asks := server.State{StopRequest: 1, Promotion: server.Promotion{Tag: "a"}}
	withdraws := server.State{Promotion: server.Promotion{Withdrawn: []string{"a"}}}
	supersedes := server.State{Promotion: server.Promotion{Supersede: supersession(1)}}
	r := mirror.Record{History: 1, Follower: mirror.Follower{Key: server.Fingerprint(supersession(1).Key)}}
	for name, c := range map[string]struct {
		intent *api.Intent
		state  server.State
		want   yieldStep
	}{
		"planned":                          {nil, asks, yieldStopTentatively},
		"planned, again":                   {own, asks, yieldNothing},
		"planned after an abandoned one":   {other, asks, yieldStopTentatively},
		"planned after a promotion":        {plain, asks, yieldNothing},
		"planned after an operator's stop": {operator, asks, yieldNothing},
		"follower of 1.1.0":                {nil, server.State{StopRequest: 1}, yieldStop},
		"follower of 1.1.0, stopped":       {plain, server.State{StopRequest: 1}, yieldNothing},
		"withdrawn":                        {own, withdraws, yieldResume},
		"delayed withdrawal":               {other, withdraws, yieldNothing},
		"withdrawn, operator's stop":       {operator, withdraws, yieldNothing},
		"silence while it is served":       {own, server.State{Serving: 1, Promotion: asks.Promotion}, yieldResume},
		"silence after the stop":           {own, server.State{Promotion: asks.Promotion}, yieldNothing},
		"forced":                           {nil, supersedes, yieldStop},
		"completed":                        {own, supersedes, yieldStop},
		"completed and stopped":            {plain, supersedes, yieldSetAside},
		"earlier history":                  {nil, server.State{Promotion: server.Promotion{Supersede: supersession(0)}}, yieldNothing},
	} {
		if got := new(yielding).next(time.Hour, &api.Unit{Intent: c.intent}, &c.state, &r); got != c.want {
			t.Errorf("%s: step %d, want %d", name, got, c.want)
		}
	}
}

// TestSourceRequestFitsAndEndsOnce: a follower that has missed the end does not begin the request again.
func TestSourceRequestFitsAndEndsOnce(t *testing.T) {
	long := strings.Repeat("a", 64)
	node := server.SourceNode{Name: long, Key: long, Addresses: []netip.AddrPort{netip.MustParseAddrPort("[2001:db8::1]:8445")}}
	source := &server.Source{Cluster: long, Authorities: []string{long, long}, Nodes: slices.Repeat([]server.SourceNode{node}, mirror.MaxReplicas)}
	s := follower.Settings{Source: source, Promoted: time.Unix(1, 0), MustStop: true, Supersede: supersession(0)}
	text, _ := sourceRequest{}.with(&s).encode()
	q := parseSourceRequest(text)
	if len(text) > lease.MaxData {
		t.Errorf("the request has %d bytes, want at most %d", len(text), lease.MaxData)
	}
	if !q.isOpen() {
		t.Fatalf("the voters get %q, want an open request", text)
	}
	if q.ended().with(&s).isOpen() {
		t.Error("an ended request is open again")
	}
	s.MustStop = false
	if q.with(&s).isOpen() {
		t.Error("the request stays open after the follower has its confirmation")
	}
}
