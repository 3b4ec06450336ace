package leases

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestSupersedeSchedules delays and repeats requests to supersede among other changes of the stored record. A request
// bars every replica until an accept, and is void after that. Nothing else makes it void.
func TestSupersedeSchedules(t *testing.T) {
	nodes := []string{"n1", "n2", "n3"}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		r, _ := mirror.Create(nodes, "n1", 1<<20, "", false, func() string { return "id" })
		for i := range r.Copies {
			r.Copies[i].New = false
			r.Copies[i].Good = i == 0 || random.IntN(2) == 0
		}
		var sent []uint32
		void := 0 // how many of sent
		isSuperseded := false
		for step := range int64(40) {
			now := time.Unix(step+1, 0)
			node := nodes[random.IntN(len(nodes))]
			switch action := random.IntN(8); {
			case action == 0 || sent == nil:
				sent = append(sent, r.History)
			case action == 1:
				if r.Accept(node, now) == nil && isSuperseded {
					isSuperseded = false
					void = len(sent)
				}
			case action == 2:
				_ = r.Discard(node) // Most are refused.
			case action == 3:
				r.After(r.Losses + 1)
			default:
				i := random.IntN(len(sent))
				good := r.LastGood()
				if applies := r.Supersede(sent[i], now); applies != (i >= void) {
					t.Fatalf("seed %d: request %d applies: %v, want that from request %d on", seed, i, applies, void)
				}
				if !slices.Equal(r.LastGood(), good) {
					t.Fatalf("seed %d: the last good replicas are %v, want %v", seed, r.LastGood(), good)
				}
				isSuperseded = isSuperseded || i >= void
			}
			r, _ = mirror.Parse(r.String())
			if r.HasYielded(r.History) != isSuperseded {
				t.Fatalf("seed %d: the record is %s, want superseded: %v", seed, &r, isSuperseded)
			}
			if isSuperseded && r.MayStart(node) == nil {
				t.Fatalf("seed %d: %s may start a superseded disk", seed, node)
			}
		}
	}
}
