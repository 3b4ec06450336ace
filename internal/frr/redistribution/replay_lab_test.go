//go:build lab

package redistribution

import (
	"strings"
	"testing"

	"srr/internal/frr/frrpair"
	"srr/internal/frr/vty"
)

// TestLabReplay: zebra is restarted alone, and ospfd reconnects without resending its routes or its subscription.
func TestLabReplay(t *testing.T) {
	for name, more := range map[string]string{"as many paths as usual": "", "one path": " maximum-paths 1\n"} {
		t.Run(name, func(t *testing.T) { replay(t, more) })
	}
}

func replay(t *testing.T, more string) {
	const own, later = "10.71.100.201/32", "10.71.100.202/32"
	n, peer := frrpair.Pair(t, "shp", frrpair.Conf{OSPFd: ospf("10.0.0.1", tuned+more)}, frrpair.Conf{OSPFd: ospf("10.0.0.2", tuned)})
	if _, err := New(peer.VTY).Ensure(t.Context(), prefixes(p1)); err != nil {
		t.Fatal(err)
	}
	peer.IP(t, "addr", "add", p1, "dev", "lo")
	r := New(n.VTY)
	if _, err := r.Ensure(t.Context(), prefixes(own, later)); err != nil {
		t.Fatal(err)
	}
	n.IP(t, "addr", "add", own, "dev", "lo")
	before := n.Show(t, vty.OSPFd, "show running-config")
	there := func() bool {
		return strings.Contains(n.IP(t, "route", "show", "proto", "ospf"), strings.TrimSuffix(p1, "/32"))
	}
	t.Log("a route to it after ", frrpair.Eventually(t, patience, "route", there))
	n.Kill(vty.Zebra)
	n.Start(t, vty.Zebra)
	t.Log("ospfd comes back after ", frrpair.Eventually(t, 3*patience, "ospfd", func() bool {
		return strings.Contains(n.Show(t, vty.Zebra, "show zebra client summary"), "\nospf ")
	}))
	t.Log("without its routes: ", !there())
	if err := r.Replay(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Log("told again after ", frrpair.Eventually(t, patience, "route", there))
	for _, want := range []bool{true, false} {
		if needed, err := r.Resubscribe(t.Context()); err != nil || needed != want {
			t.Fatalf("needed: %v, %v", needed, err)
		}
		n.IP(t, "addr", "replace", later, "dev", "lo")
		frrpair.Eventually(t, patience, "routes to an old address and a new one", func() bool {
			routes := peer.IP(t, "route", "show", "proto", "ospf")
			return strings.Contains(routes, strings.TrimSuffix(own, "/32")) && strings.Contains(routes, strings.TrimSuffix(later, "/32"))
		})
	}
	if after := n.Show(t, vty.OSPFd, "show running-config"); after != before {
		t.Errorf("left:\n%s\nwas\n%s", after, before)
	}
}
