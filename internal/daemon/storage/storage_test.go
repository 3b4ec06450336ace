package storage

import (
	"net/netip"
	"testing"
)

// TestOwnMirrorBehindNAT: srrd does not depend on a router to reach its own mirror process.
func TestOwnMirrorBehindNAT(t *testing.T) {
	for _, c := range [][3]string{
		{"n1", "0.0.0.0:8445", "127.0.0.1:8445"},
		{"n1", "[::]:8445", "[::1]:8445"},
		{"n1", "192.0.2.1:8445", "192.0.2.1:8445"},
		{"n1", "", "192.0.2.1:8445"}, // an older process does not say where it listens
		{"n2", "0.0.0.0:8445", "192.0.2.1:8445"},
	} {
		own, _ := netip.ParseAddrPort(c[1])
		if got := mirrorAddress(netip.MustParseAddrPort("192.0.2.1:8445"), c[0] == "n1", own); got.String() != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}
}
