package storage

import (
	"crypto/ed25519"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// TestAcceptBesideOlderNode: the accept of a superseded disk voids the request, although a primary of 1.1.0 drops the
// history. After any other accept, the request still applies.
func TestAcceptBesideOlderNode(t *testing.T) {
	request := server.NewSupersession(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), 0)
	for _, isSuperseded := range []bool{true, false} {
		r := mirror.Record{
			Mirror: "m", Copies: []mirror.Replica{{Node: "n1"}, {Node: "n2", Good: true}},
			Follower: mirror.Follower{Key: server.Fingerprint(request.Key)},
		}
		if isSuperseded {
			r.Supersede(0, time.Now())
		}
		j := job(api.MirrorAccept, "n1")
		j.Accepted = true
		data, err := survey{hasOlder: true}.accept(j, lease.Value{Data: r.String()})
		if err != nil {
			t.Fatal(err)
		}
		r, _ = mirror.Parse(data)
		r.History = 0
		if got, want := request.IsDue(&r), !isSuperseded; got != want {
			t.Errorf("the request applies to %s: %t, want %t", r.String(), got, want)
		}
	}
}
