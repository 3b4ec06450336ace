package server

import (
	"crypto/ed25519"
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestRequestIsCarriedOutOnce: a node of 1.1.0 drops the history from the record, so a request that was kept would
// supersede an accepted disk again.
func TestRequestIsCarriedOutOnce(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	request := NewSupersession(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), 0)
	r, _ := mirror.Parse(x.want.Data)
	r.Follower.Key = Fingerprint(request.Key)
	isPendingWith := func(record string) bool {
		x.want.Data = record
		x.unit.apply(x.name, x.identity, &x.want)
		return x.unit.state().Promotion.Supersede != nil
	}
	withoutHistory := r.String()
	x.unit.welcome(&signedHello{FollowerHello: FollowerHello{Supersede: request}}, &r, r.Follower.Key)
	if !isPendingWith(withoutHistory) {
		t.Fatal("the request is forgotten, want it kept until the record complies")
	}
	r.Supersede(0, time.Now())
	isPendingWith(r.String())
	if isPendingWith(withoutHistory) {
		t.Error("the request is pending after it was carried out, want it forgotten")
	}
}
