package lan

import (
	"net/netip"
	"testing"

	"srr/internal/base/subnet"
)

func onEth0(prefix string, mortal bool) subnet.Connected {
	p := netip.MustParsePrefix(prefix)
	return subnet.Connected{Interface: "eth0", Addr: p.Addr(), Subnet: p.Masked(), HasLifetime: mortal}
}

// TestSender: the gateway is never probed from the address of a service. The order is the kernel's.
func TestSender(t *testing.T) {
	host := []subnet.Connected{
		onEth0("192.0.2.1/24", false), onEth0("192.0.2.80/24", true),
		onEth0("2001:db8::80/64", true), onEth0("2001:db8::1/64", false), onEth0("fe80::1/64", false),
	}
	for gateway, want := range map[string]string{"192.0.2.254": "192.0.2.1", "2001:db8::fe": "fe80::1", "fe80::fe": "fe80::1"} {
		if got := senderFor(netip.MustParseAddr(gateway), "eth0", host); got.String() != want {
			t.Errorf("%s is asked from %s, want %s", gateway, got, want)
		}
	}
}
