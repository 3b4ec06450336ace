package restore

import (
	"math/rand/v2"
	"testing"
	"time"

	"srr/internal/mirror"
)

// cleanReplica has no dirty regions. An offer applies no op.
type cleanReplica struct{ Replica }

func (cleanReplica) Head() mirror.Head          { return mirror.Head{} }
func (cleanReplica) Bitmap() mirror.DirtyBitmap { return nil }

// TestOnlyNewestReplicaOffersThePoint: the dirty bitmap of any other does not cover its differences from that point, so
// a restore would leave old blocks. Such a replica can be restored when the record no longer has a newer one.
func TestOnlyNewestReplicaOffersThePoint(t *testing.T) {
	now := time.Unix(1e9, 0)
	offers := map[bool]int{}
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := mirror.Record{
			Copies:   []mirror.Replica{{Node: "n1", ID: "newest", Good: true}, {Node: "n2"}, {Node: "n3", New: true}},
			Follower: mirror.Follower{Key: "key", Point: mirror.Point{ID: "point"}},
		}
		for range 12 {
			attempt := mirror.Restore{Node: []string{"n1", "n2", "n3"}[random.IntN(3)]}
			switch random.IntN(4) { // Refused changes leave the record as it is.
			case 0:
				r.Supersede(0, now)
			case 1:
				_ = r.Remove(attempt.Node)
			case 2:
				_ = r.Add(attempt.Node, "added", false)
			case 3:
				_ = r.BeginRestore(attempt, now)
			}
			if r.MayRestore(attempt.Node) != nil {
				continue
			}
			offer, err := (&Receiver{Replica: cleanReplica{}, Record: r, Attempt: attempt}).Offer()
			if err != nil {
				t.Fatal(err)
			}
			want := r.Of(attempt.Node).ID == "newest"
			if got := offer.Since != ""; got != want {
				t.Fatalf("seed %d: %s of %s offers the point: %t, want %t", seed, attempt.Node, r.String(), got, want)
			}
			offers[want]++
		}
	}
	if len(offers) != 2 {
		t.Errorf("the offers with and without a point are %v, want some of each", offers)
	}
}
