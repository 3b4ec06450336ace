package mirror_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestSalvageRestartsOtherResyncs: n3 may have been sent the primary's former version of the block, or
// keep its own, since no dirty bitmap had it.
func TestSalvageRestartsOtherResyncs(t *testing.T) {
	r := mirror.Record{Mirror: "m", Size: 64 * region}
	for _, node := range []string{"n1", "n2", "n3"} {
		r.Copies = append(r.Copies, mirror.Replica{Node: node, ID: node, Good: true})
	}
	g := mirror.Geometry{Size: r.Size, Region: region}
	h, err := mirror.NewPrimary(0, mirror.Options{Node: "n1", Record: r, Geometry: g, Until: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	h.Recorded(0)
	h.Connected(0, "n3", mirror.Welcome{})
	h.Recorded(0)
	h.Effects()
	h.Salvaged(0, "n2", 5*region)
	if got := h.Effects().Hangups; !slices.Equal(got, []string{"n3"}) {
		t.Fatalf("it disconnects %v", got)
	}
	h.Connected(0, "n3", mirror.Welcome{})
	if sends := h.Effects().Sends; len(sends) != 1 || sends[0].Op.Kind != mirror.Resync || sends[0].Op.Off != 5*region {
		t.Errorf("it sends %+v", sends)
	}
}
