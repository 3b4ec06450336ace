//go:build lab

package hostroute

import (
	"log/slog"
	"net/netip"
	"testing"

	"srr/internal/routing"
	"srr/internal/routing/announcetest"
)

// TestLabConformance: the real kernel, and a bgpd that answers; lab/networks has the real one.
func TestLabConformance(t *testing.T) {
	announcetest.Run(t, func(t *testing.T) announcetest.Harness {
		r := &router{sends: true}
		h := announcetest.OnKernel(t, "lo", func(next routing.Announcer) routing.Announcer {
			return New(next, r, true, slog.New(slog.DiscardHandler))
		})
		h.A, h.B, h.Place = a4, netip.MustParseAddr("10.71.100.77"), func(w *routing.Want) { w.BGP = true }
		return h
	})
}
