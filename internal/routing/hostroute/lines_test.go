package hostroute

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var (
	a4 = netip.MustParseAddr("10.71.100.1")
	a6 = netip.MustParseAddr("2001:db8::1")
	b6 = netip.MustParseAddr("2001:db8::2")
)

type routes = map[netip.Addr]route

const (
	bgpEmpty = "router bgp 1 vrf red\n address-family ipv4 unicast\n  network 10.71.100.1/32 route-map SRR-BGP-7\n exit-address-family\nexit\n!\nrouter bgp 65001\nexit\n"
	bgpOurs  = "router bgp 65001\n !\n address-family ipv4 unicast\n  network 10.0.0.1/32\n  network 10.71.100.1/32 route-map SRR-BGP-998000\n exit-address-family\nexit\n" +
		"route-map SRR-BGP-998000 permit 1\n set metric 998000\nexit\n"
	in4, in6, out = "router bgp 65001; address-family ipv4 unicast; ", "router bgp 65001; address-family ipv6 unicast; ", "; exit-address-family; exit"

	ospfOurs = "router ospf6\n " + redistribute6 + "\nexit\n" + list6 + " seq 5 permit 2001:db8::1/128\nroute-map SRR6 permit 1000\n " + match6 + "\nexit\n"
	makeMap  = "route-map SRR6 permit 1000; " + match6 + "; exit; router ospf6; " + redistribute6 + "; exit"
)

func TestLines(t *testing.T) {
	first := route{announced: true, claim: 2000}
	for _, c := range []struct {
		name    string
		daemon  daemon
		running string
		routes  routes
		want    string
	}{
		{"no router", bgpd{}, "hostname n1\n", routes{a4: first}, ""},
		{"prepared", bgpd{}, bgpEmpty, routes{a4: {}}, ""},
		{
			"both families share a route-map, and another VRF does not count",
			bgpd{},
			bgpEmpty,
			routes{a4: first, a6: first},
			"route-map SRR-BGP-998000 permit 1; set metric 998000; exit; " + in4 + "network 10.71.100.1/32 route-map SRR-BGP-998000" + out + "; " +
				in6 + "network 2001:db8::1/128 route-map SRR-BGP-998000" + out,
		},
		{"all is there", bgpd{}, bgpOurs, routes{a4: first}, ""},
		{
			"leaving",
			bgpd{},
			bgpOurs,
			routes{a4: {announced: true, leaving: true}},
			"route-map SRR-BGP-leaving permit 1; set community graceful-shutdown; set metric 1000000; exit; " +
				in4 + "network 10.71.100.1/32 route-map SRR-BGP-leaving" + out + "; no route-map SRR-BGP-998000",
		},
		{
			"a claim beyond all metrics",
			bgpd{},
			bgpEmpty,
			routes{a4: {announced: true, claim: 1 << 62}},
			"route-map SRR-BGP-0 permit 1; set metric 0; exit; " + in4 + "network 10.71.100.1/32 route-map SRR-BGP-0" + out,
		},
		{"only ours goes", bgpd{}, bgpOurs, nil, in4 + "no network 10.71.100.1/32" + out + "; no route-map SRR-BGP-998000"},
		{"the operator's line stays", bgpd{}, bgpOurs, routes{a4: first, netip.MustParseAddr("10.0.0.1"): first}, ""},

		{"no router", ospf6d{}, "", routes{a6: {}}, ""},
		{"the list comes before the address", ospf6d{}, "router ospf6\nexit\n", routes{a6: {}}, list6 + " permit 2001:db8::1/128; " + makeMap},
		{"all is there", ospf6d{}, ospfOurs, routes{a6: first}, ""},
		{"the list is never empty", ospf6d{}, ospfOurs, routes{b6: {}}, list6 + " permit 2001:db8::2/128; no " + list6 + " seq 5 permit 2001:db8::1/128"},
		{
			"a route-map is not mended while it is in use",
			ospf6d{},
			strings.Replace(ospfOurs, " "+match6+"\n", "", 1),
			routes{a6: {}},
			"router ospf6; no redistribute connected; exit; no route-map SRR6 permit 1000; " + makeMap,
		},
		{"the operator's line stays", ospf6d{}, "router ospf6\n redistribute connected route-map OPS\nexit\n", routes{a6: {}}, list6 + " permit 2001:db8::1/128"},
		{"all goes", ospf6d{}, ospfOurs, nil, "router ospf6; no redistribute connected; exit; no route-map SRR6; no " + list6},
	} {
		got := strings.Join(c.daemon.lines(parseRunning(c.running), c.routes), "; ")
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%T: %s:\n%s", c.daemon, c.name, diff)
		}
	}
}

// TestManyClaims: all routes go out at once, though not all route-maps are made at once.
func TestManyClaims(t *testing.T) {
	all := routes{}
	for a := a4; len(all) < 100; a = a.Next() {
		all[a] = route{announced: true, claim: uint64(2000 + len(all))}
	}
	typed := strings.Join(bgpd{}.lines(parseRunning(bgpEmpty), all), "\n")
	if networks, maps := strings.Count(typed, "network "), strings.Count(typed, "set metric"); networks != 100 || maps != mapsAtOnce+1 {
		t.Errorf("%d routes, %d route-maps", networks, maps)
	}
}

// TestAnycastMapDoesNotWait: an anycast route never gets the best metric in place of its own.
func TestAnycastMapDoesNotWait(t *testing.T) {
	all, a := routes{}, a4
	for ; len(all) < 2*mapsAtOnce; a = a.Next() {
		all[a] = route{announced: true, claim: uint64(1 + len(all))}
	}
	all[a] = route{announced: true}
	want := "network " + a.String() + "/32 route-map SRR-BGP-1000000"
	if typed := strings.Join(bgpd{}.lines(parseRunning(bgpEmpty), all), "\n"); !strings.Contains(typed, want) {
		t.Errorf("no %q in:\n%s", want, typed)
	}
}

// TestOperatorConfig: a refusal is forgotten when the operator changes something, and not when srrd does.
func TestOperatorConfig(t *testing.T) {
	without := "router bgp 65001\n address-family ipv4 unicast\n  network 10.0.0.1/32\n exit-address-family\nexit\n"
	if a, b := parseRunning(bgpOurs).operatorConfig(), parseRunning(without).operatorConfig(); a != b {
		t.Errorf("with our lines:\n%swithout:\n%s", a, b)
	}
	if parseRunning(without+"ip prefix-list OUT seq 5 permit any\n").operatorConfig() == parseRunning(without).operatorConfig() {
		t.Error("a new prefix-list is no change")
	}
}

// FuzzRunning: whatever a daemon prints, nothing panics.
func FuzzRunning(f *testing.F) {
	for _, seed := range []string{bgpEmpty, bgpOurs, ospfOurs} {
		f.Add(seed)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		is := parseRunning(text)
		for _, d := range []daemon{bgpd{}, ospf6d{}} {
			d.lines(is, routes{a4: {announced: true}, a6: {}})
			d.behavior(is)
		}
	})
}
