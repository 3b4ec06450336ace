package ecmp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

// These tests cover the cases that the tests with FRR in lab/anycast do not.

var (
	a4 = netip.MustParseAddr("192.0.2.53")
	a6 = netip.MustParseAddr("2001:db8::53")
)

// answers is a VTY with fixed outputs.
type answers map[string]string

func (v answers) Show(_ context.Context, _, command string) ([]byte, error) {
	if text, ok := v[command]; ok {
		return []byte(text), nil
	}
	return nil, errors.New("no answer")
}

func (v answers) ShowJSON(ctx context.Context, daemon, command string, into any) error {
	text, err := v.Show(ctx, daemon, command)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// newHost is n1 of the nodes n1 to n3, whose router IDs are 1 to 3.
func newHost(v answers) *Host {
	return &Host{
		VTY: v, Self: 1, Nodes: map[routerid.ID]Node{1: {Name: "n1"}, 2: {Name: "n2"}, 3: {Name: "n3"}},
		LSDB: lsdb.New(lsdb.Limits{}), MED: 100, Sysctl: func(string) string { return "" },
	}
}

// expect fails unless a finding contains the text, in the form "LEVEL NAME ON: IS".
func expect(t *testing.T, h *Host, p routing.Protocol, a netip.Addr, want string) {
	t.Helper()
	var all strings.Builder
	for _, f := range h.Findings(t.Context(), map[routing.Protocol][]netip.Addr{p: {a}}) {
		fmt.Fprintf(&all, "%s %s %s: %s\n", f.Level, f.Name, f.On, f.Is)
	}
	if !strings.Contains(all.String(), want) {
		t.Errorf("no %q in:\n%s", want, &all)
	}
}

// link is a point-to-point link between two routers.
type link struct {
	a, b routerid.ID
	cost uint16
}

// network returns a host in whose database all three nodes announce a4 with the given metrics.
func network(t *testing.T, metrics [3]uint32, links ...link) *Host {
	h, routers := newHost(nil), map[routerid.ID]*packet.Router{}
	install := func(kind packet.Type, id packet.Quad, by routerid.ID, body packet.Body) {
		lsa := packet.LSA{Header: packet.Header{Type: kind, ID: id, AdvRouter: by, Seq: 1, Options: packet.OptionE}, Body: body}
		if _, err := h.LSDB.Install(0, lsdb.Where{}, lsa); err != nil {
			t.Fatal(err)
		}
	}
	for _, l := range links {
		for _, end := range [][2]routerid.ID{{l.a, l.b}, {l.b, l.a}} {
			if routers[end[0]] == nil {
				routers[end[0]] = &packet.Router{Flags: packet.RouterE}
			}
			r := routers[end[0]]
			r.Links = append(r.Links, packet.RouterLink{ID: packet.Quad(end[1]), Data: 1, Type: packet.LinkPointToPoint, Metric: l.cost})
		}
	}
	for id, r := range routers {
		install(packet.TypeRouter, packet.Quad(id), id, r)
	}
	for i, metric := range metrics {
		route := &packet.External{Mask: packet.Mask(32), ExternalMetric: packet.ExternalMetric{Type2: true, Metric: metric}}
		install(packet.TypeExternal, packet.QuadFrom(a4), routerid.ID(i+1), route)
	}
	return h
}

func TestOSPF(t *testing.T) {
	equal := [3]uint32{1000, 1000, 1000}
	for want, h := range map[string]*Host{
		// n3 is unreachable, so its metric does not count.
		"ok anycast-metric 192.0.2.53: type 2, metric 1000 from n1, n2\n": network(t, [3]uint32{1000, 1000, 999}, link{10, 1, 1}, link{10, 2, 1}),
		// Two sites.
		"ok anycast-cost 192.0.2.53: lowest cost to n1, n2 from router 0.0.0.10; lowest cost to n3 from router 0.0.0.11\n": network(
			t, equal, link{10, 1, 1}, link{10, 2, 1}, link{10, 11, 5}, link{11, 3, 1}),
		// n3 is behind n2.
		"warn anycast-cost 192.0.2.53: no router of this node's areas selects n3\n": network(t, equal, link{10, 1, 1}, link{10, 2, 1}, link{2, 3, 1}),
		"unknown anycast-metric 192.0.2.53: the link-state database has no route":   newHost(nil),
	} {
		expect(t, h, routing.OSPF, a4, want)
	}
}

func TestOSPF6IgnoresStaleLSAs(t *testing.T) {
	lsa := func(router, age, metric int) string {
		return fmt.Sprintf(`{"advertisingRouter": "0.0.0.%d", "age": %d, "bits": "E--", "metric": %d, "prefix": "%s/128"}`, router, age, metric, a6)
	}
	h := newHost(answers{
		"show ipv6 ospf6 database as-external detail json": `{"asScopedLinkStateDb": [{"lsa": [` + lsa(1, 5, 1000) + "," + lsa(2, 3600, 20) + "," + lsa(3, 5, 20) + "]}]}",
	})
	h.Nodes[3] = Node{Name: "n3", Down: true}
	expect(t, h, routing.OSPF6, a6, "ok anycast-metric 2001:db8::53: type 2, metric 1000 from n1\n")
}

func TestBGP(t *testing.T) {
	const own = `{"sourced": true, "bestpath": {"overall": true}, "aspath": {"string": "Local", "length": 0}}`
	learned := func(path string) string { return `{"aspath": {"string": "` + path + `", "length": 2}}` }
	bgpd := func(sent, paths string) *Host {
		return newHost(answers{
			"show bgp neighbors json":                                   `{"r1": {"bgpState": "Established", "localAs": 65001, "addressFamilyInfo": {"ipv4Unicast": {}}}, "r2": {"bgpState": "Active"}}`,
			"show bgp ipv4 unicast neighbors r1 advertised-routes json": `{"advertisedRoutes": {"192.0.2.53/32": {` + sent + `}}}`,
			"show bgp ipv4 unicast 192.0.2.53/32 json":                  `{"paths": [` + paths + `]}`,
		})
	}
	expect(t, bgpd(`"weight": 32768, "metric": 100, "locPrf": 200`, own), routing.BGP, a4, "r1 receives local preference 200\n")
	expect(t, bgpd(`"weight": 0, "metric": 0`, own), routing.BGP, a4, "r1 receives MED 0\n") // FRR 10.7 shows no weight here
	// A learned route that bgpd passes on is not this node's.
	expect(t, bgpd(`"path": "65000 65002"`, learned("65000 65002")), routing.BGP, a4, "this node does not advertise the address now")
	expect(t, newHost(nil), routing.BGP, a4, "unknown anycast-metric bgpd: the routes cannot be read")

	found, _ := bgpd(`"weight": 32768, "metric": 100`, own+","+learned("65000 65001")).bgpFindings(t.Context(), []netip.Addr{a4}) // with allowas-in
	if len(found) != 1 || found[0].Level != doctor.OK {
		t.Errorf("a path from the own AS: %+v", found)
	}
}

func TestForwarding(t *testing.T) {
	for settings, want := range map[[2]string]bool{{"0", "0x0007"}: true, {"1", "0x0007"}: false, {"3", "0x0007"}: true, {"3", "0x0037"}: false, {"", ""}: false} {
		if hashesAddressesOnly(settings[0], settings[1]) != want {
			t.Errorf("policy and fields %q: want %v", settings, want)
		}
	}
	const running = "router bgp 1 vrf red\n address-family ipv4 unicast\n  maximum-paths 1\nexit\n" +
		"router bgp 1\n address-family ipv4 unicast\n  maximum-paths 16\n address-family ipv6 unicast\n  maximum-paths ibgp 1\nexit\n"
	if got := singlePath(running, "ipv4"); got != nil {
		t.Errorf("IPv4: %q", got)
	}
	if got := singlePath(running, "ipv6"); !slices.Contains(got, "no maximum-paths ibgp") {
		t.Errorf("IPv6: %q", got)
	}
	h := newHost(answers{"show running-config": running})
	h.Sysctl = func(string) string { return "0" }
	if got := h.forwardingFindings(t.Context(), routing.BGP, []netip.Addr{a6}); got != nil {
		t.Errorf("a host that does not forward: %+v", got)
	}
}

func TestNoAnycastAddress(t *testing.T) {
	if got := newHost(nil).Findings(t.Context(), nil); got != nil {
		t.Errorf("%+v", got)
	}
}

// vtysh can list a next hop that zebra has not installed, so the commands alone would mislead.
func TestRoutersFindingNamesNexthopGroups(t *testing.T) {
	f := routersFinding(map[routing.Protocol][]netip.Addr{routing.BGP: {netip.MustParseAddr("10.71.100.53")}})
	if !strings.Contains(f.Want, "no zebra nexthop kernel enable") {
		t.Errorf("%+v", f)
	}
}
