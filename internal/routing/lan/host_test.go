package lan

import (
	"net/netip"
	"strings"
	"testing"

	"srr/internal/base/clock"
	"srr/internal/base/subnet"
	"srr/internal/routing"
)

// TestOwnAddressGone: the addresses of services do not keep each other on a host that has left their subnet.
func TestOwnAddressGone(t *testing.T) {
	on := routing.LAN{Bits: 24}
	want := []routing.Want{{Addr: vip, LAN: on}, {Addr: netip.MustParseAddr("192.0.2.81"), LAN: on}}
	services := []subnet.Connected{onEth0("192.0.2.80/24", true), onEth0("192.0.2.81/24", true)}
	for _, own := range [][]subnet.Connected{nil, {onEth0("192.0.2.1/24", false)}, {onEth0("192.0.2.1/24", true)}} {
		h := &host{sysctls: Linux{}, links: map[string]link{"eth0": {name: "eth0"}}, found: map[placement]finding{}}
		h.connect(append(own, services...), want)
		if _, err := h.find(vip, on); (err == nil) != (own != nil) || h.serves[vip] != "eth0" {
			t.Errorf("with %v: %v; it serves %v", own, err, h.serves)
		}
	}
}

// TestCreatedInterface: an interface that a service creates may be missing until its address is announced. Its parent
// may not, and neither may any other interface.
func TestCreatedInterface(t *testing.T) {
	on := func(bits int, parent string) routing.LAN {
		return routing.LAN{Bits: bits, Interface: "vm0", Created: routing.Created{Is: true, Parent: parent}}
	}
	const missing = "no Ethernet interface vm0"
	for _, c := range []struct {
		on              routing.LAN
		standby, holder string
	}{
		{on(32, "eth0"), "", missing},
		{on(32, ""), "", missing},
		{on(32, "eth7"), "no Ethernet interface eth7", missing},
		{on(32, "eth1"), "eth1 has no carrier", missing},
		{on(24, "eth0"), "write 192.0.2.80@vm0", "write 192.0.2.80@vm0"},
		{routing.LAN{Bits: 32, Interface: "vm0"}, missing, missing},
	} {
		h := &host{sysctls: Linux{}, links: map[string]link{"eth0": {name: "eth0"}, "eth1": {name: "eth1"}}, found: map[placement]finding{}}
		h.connect([]subnet.Connected{onEth0("192.0.2.1/24", false)}, nil)
		a := New(nil, Linux{}, clock.SinceBoot)
		a.conn, a.stale, a.host, a.down["eth1"] = new(packetConn), false, h, 0
		a.ready = map[string]error{"eth0": nil, "eth1": nil} // so that no sysctl is written
		for announce, want := range map[bool]string{false: c.standby, true: c.holder} {
			_, s := a.admit(routing.Want{Addr: vip, LAN: c.on, Prepare: !announce, Announce: announce}, nil)
			if (s.Unable == nil) != (want == "") || s.Unable != nil && !strings.Contains(s.Unable.Error(), want) {
				t.Errorf("%+v, announce %t: %v, want %q", c.on, announce, s.Unable, want)
			}
		}
	}
}
