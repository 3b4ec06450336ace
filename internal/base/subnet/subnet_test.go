package subnet

import (
	"net/netip"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	connected := func(name, addr string) Connected {
		p := netip.MustParsePrefix(addr)
		return Connected{Interface: name, Addr: p.Addr(), Subnet: p.Masked()}
	}
	host := []Connected{
		connected("lo", "127.0.0.1/8"), connected("lo", "10.71.100.1/32"), connected("eth0", "10.71.1.1/24"),
		connected("eth1", "10.71.2.0/31"), connected("wg0", "10.9.9.9/32"),
		{Interface: "eth2", Subnet: netip.MustParsePrefix("10.71.3.0/24")},
	}
	for _, c := range []struct{ service, want string }{
		{"10.71.100.1", ""}, // srrd's own doing
		{"10.71.100.2", ""},
		{"10.71.1.100", "10.71.1.100 is inside of 10.71.1.0/24, the subnet of eth0"},
		{"10.71.2.1", "inside of 10.71.2.0/31, the subnet of eth1"},
		{"10.71.3.9", "inside of 10.71.3.0/24, the subnet of eth2"},
		{"10.71.1.1", "own address on eth0"},
		{"10.9.9.9", "own address on wg0"},
	} {
		got := ""
		if err := Check(netip.MustParseAddr(c.service), host); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.service, got, c.want)
		}
	}
}

// The loopback interface of every host, in a namespace or not, is enough to tell that
// names and addresses belong together.
func TestRead(t *testing.T) {
	all, err := Read()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		if c.Interface == "lo" && c.Addr == netip.MustParseAddr("127.0.0.1") && c.Subnet == netip.MustParsePrefix("127.0.0.0/8") {
			return
		}
	}
	t.Errorf("no loopback interface in %+v", all)
}

func TestFind(t *testing.T) {
	on := func(name, addr string, mortal bool) Connected {
		p := netip.MustParsePrefix(addr)
		return Connected{Interface: name, Addr: p.Addr(), Subnet: p.Masked(), HasLifetime: mortal, NoCarrier: strings.HasPrefix(name, "dead")}
	}
	host := []Connected{
		on("lo", "127.0.0.1/8", false), on("eth0", "192.0.2.1/24", false), on("eth0", "192.0.2.80/24", true),
		on("bond0", "192.0.2.2/24", false), on("bond0", "2001:db8::1/64", false), on("eth1", "198.51.100.80/24", true),
		on("dead0", "10.1.0.1/16", false), on("eth2", "10.1.0.2/16", false), on("dead1", "10.1.0.3/16", false), on("dead1", "10.2.0.1/16", false),
	}
	for _, c := range []struct{ service, named, want string }{
		{"192.0.2.80/24", "", "eth0"},
		{"192.0.2.80/24", "bond0", "bond0"},
		{"2001:db8::80/64", "", "bond0"},
		{"203.0.113.5/32", "eth1", "eth1"},
		{"192.0.2.2/24", "", "192.0.2.2 is this host's own address on bond0"},
		{"192.0.2.80/25", "", "192.0.2.80 is inside of 192.0.2.0/24 on eth0: write 192.0.2.80/24@eth0"},
		{"192.0.2.80/24", "eth1", "write 192.0.2.80/24@eth0"},
		{"203.0.113.2/30", "eth3", "eth3"}, // it brings its subnet
		{"10.1.7.2/30", "eth3", "eth3"},
		{"10.1.7.2/8", "eth3", "is inside of 10.1.0.0/16"},
		{"203.0.113.2/30", "", "name the interface, as in 203.0.113.2/30@eth0"},
		{"10.1.0.80/16", "", "eth2"},
		{"10.1.0.80/16", "dead1", "dead1"},
		{"10.2.0.80/16", "", "dead1"},
		{"198.51.100.80/24", "", "no interface of this host has an address in 198.51.100.0/24"}, // but for the service's own
	} {
		got, err := Find(netip.MustParsePrefix(c.service), c.named, host)
		if err == nil && got != c.want || err != nil && (!strings.Contains(c.want, " ") || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s@%s: got %q, %v; want %q", c.service, c.named, got, err, c.want)
		}
	}
}
