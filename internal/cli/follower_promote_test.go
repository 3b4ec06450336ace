//go:build linux

package cli

import (
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/client"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/history"
)

// TestPromotionWaits: the source has stopped by then, so a transient refusal must not fail the command.
func TestPromotionWaits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		refusal api.Refusal
		asked   int32
	}{
		"held lease":       {api.Refusal{Rule: "in-use", Text: "not now"}, 2},
		"starting process": {api.Refusal{Rule: "mirror", Text: "not now", Transient: true}, 2},
		"final refusal":    {api.Refusal{Rule: "mirror", Text: "never"}, 1},
	} {
		daemon := &refusingOnce{fakeMirror: &fakeMirror{Fake: apitest.NewFake()}, refusal: c.refusal}
		_, socket := apitest.Serve(t, daemon, daemon)
		a := &app{client: client.New(socket), format: formatJSON}
		p := &promotion{followerCommands: &followerCommands{app: a}, local: &localDisk{node: "n1", Service: &api.Service{Name: "disk"}}}
		err := p.accept(t.Context())
		a.client.Close()
		if got := daemon.asked.Load(); got != c.asked {
			t.Errorf("%s: the daemon was asked %d times, want %d", name, got, c.asked)
		}
		if (err == nil) != (c.asked > 1) {
			t.Errorf("%s: the error is %v, want one unless the refusal ends by itself", name, err)
		}
	}
}

// TestRepeatedPromotionRefusesAnotherPoint: the first one has erased it.
func TestRepeatedPromotionRefusesAnotherPoint(t *testing.T) {
	h := newFollowerHost(t)
	h.settings.Image = "00000000000000bb"
	h.settings.Promoted = apitest.Now
	h.settings.PromotedPoint = "00000000000000ee"
	h.settings.PromotedAs = "09:30"
	geometry, err := mirror.NewGeometry(1<<20, 1024)
	h.must(err)
	image := mirror.Head{Mirror: "00000000000000cc", ID: h.settings.Image, Geometry: geometry, Generation: 1, Format: mirror.LatestFormat}
	h.must(h.settings.Location().Create(image, true, disk.MetaDisk{}))
	for _, other := range []string{"00000000000000ff", "09:40", "last"} {
		h.expect(t.Context(), "promote --yes --force "+other, exitRefused, "has erased all other points")
	}
	for _, same := range []string{"00000000000000ee", "09:30", ""} {
		h.expect(t.Context(), "promote --yes --force "+same, exitRefused, "the cluster has not accepted it") // the next step
	}
}

// TestPlannedPromotionAfterTakeoverIsRefused: the feed rests, so the source would be stopped for a point that never comes.
func TestPlannedPromotionAfterTakeoverIsRefused(t *testing.T) {
	h := newFollowerHost(t)
	h.serve(follower.Status{Points: []history.Point{{ID: "p"}}, TookOver: apitest.Now})
	h.expect(t.Context(), "promote --yes", exitRefused, "has superseded the source")
}
