//go:build lab

package subnet_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/base/subnet"
	"srr/internal/routing/announcetest"
)

// TestLabHasAny checks that one assigned address suffices, with or without a carrier.
func TestLabHasAny(t *testing.T) {
	announcetest.Namespace(t)
	own := []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1")}
	for _, step := range []struct {
		command string
		want    bool
	}{
		{"link add eth0 up type veth peer name port0", false},
		{"address add 198.51.100.1/24 dev eth0", true},
		{"link set port0 up", true},
		{"address flush dev eth0", false},
	} {
		announcetest.IP(t, strings.Fields(step.command)...)
		for end := time.Now().Add(10 * time.Second); subnet.HasAny(subnet.Host{}, own) != step.want; <-time.After(5 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("after ip %s: HasAny is %v", step.command, !step.want)
			}
		}
	}
}
