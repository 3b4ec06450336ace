//go:build lab

package subnet_test

import (
	"strings"
	"testing"

	"srr/internal/base/subnet"
	"srr/internal/routing/announcetest"
)

// TestLabMasterKind uses a bridge: not every kernel has VRFs, whose ports are reported alike.
func TestLabMasterKind(t *testing.T) {
	announcetest.Namespace(t)
	for _, command := range []string{"link add br0 type bridge", "link add eth0 type veth peer name eth1", "link set eth0 master br0"} {
		announcetest.IP(t, strings.Fields(command)...)
	}
	for name, want := range map[string]string{"eth0": "bridge", "eth1": "", "br0": "", "lo": "", "none": ""} {
		if got := subnet.MasterKind(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
