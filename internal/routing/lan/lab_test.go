//go:build lab

package lan_test

import (
	"net/netip"
	"strings"
	"testing"

	"srr/internal/base/clock"
	"srr/internal/routing"
	"srr/internal/routing/announcetest"
	"srr/internal/routing/lan"
)

// TestLabConformance: a LAN without other hosts; lab/networks has the neighbors.
func TestLabConformance(t *testing.T) {
	announcetest.Run(t, func(t *testing.T) announcetest.Harness {
		h := announcetest.OnKernel(t, "eth0", func(next routing.Announcer) routing.Announcer { return lan.New(next, lan.Linux{}, clock.SinceBoot) })
		for _, command := range []string{
			"link add eth0 type veth peer name switch", "link set switch up", "link set eth0 up",
			"addr add 192.0.2.1/24 dev eth0", "addr add 2001:db8::1/64 dev eth0 nodad",
		} {
			announcetest.IP(t, strings.Fields(command)...)
		}
		h.A, h.B, h.Probes = netip.MustParseAddr("192.0.2.80"), netip.MustParseAddr("2001:db8::80"), true
		h.Place = func(w *routing.Want) { w.LAN.Bits = map[bool]int{true: 24, false: 64}[w.Addr.Is4()] }
		return h
	})
}
