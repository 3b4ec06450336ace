// Package ecmp diagnoses what keeps routers from spreading the clients of an anycast address over its nodes by
// equal-cost multipath (ECMP). It reads only this host's routing daemons and kernel, and changes nothing.
package ecmp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
	"srr/internal/ospf/lsdb"
	"srr/internal/routing"
)

// VTY is the command interface to FRR; see vty.Client.
type VTY interface {
	Show(ctx context.Context, daemon, command string) ([]byte, error)
	ShowJSON(ctx context.Context, daemon, command string, v any) error
}

// Node is a member of the cluster.
type Node struct {
	Name string
	Down bool // its LSAs may still be in the database
}

// Host is what the diagnosis can see.
type Host struct {
	VTY    VTY
	Nodes  map[routerid.ID]Node
	Self   routerid.ID
	LSDB   *lsdb.DB // of ospfd
	Now    time.Duration
	MED    uint32                   // of srrd's anycast routes in BGP
	Sysctl func(path string) string // reads a file below /proc/sys; "": there is none
}

// Findings examines the anycast addresses of this node, by the protocol that announces them.
func (h *Host) Findings(ctx context.Context, addresses map[routing.Protocol][]netip.Addr) (all []doctor.Finding) {
	if len(addresses) == 0 {
		return nil
	}
	for _, p := range slices.Sorted(maps.Keys(addresses)) {
		var found []doctor.Finding
		var err error
		switch p {
		case routing.OSPF:
			found = h.ospfFindings(addresses[p])
		case routing.OSPF6:
			found, err = h.ospf6Findings(ctx, addresses[p])
		case routing.BGP:
			found, err = h.bgpFindings(ctx, addresses[p])
		}
		if err != nil {
			found = append(found, doctor.Finding{Name: "anycast-metric", On: string(p), Level: doctor.Unknown, Is: "the routes cannot be read: " + err.Error()})
		}
		all = slices.Concat(all, merge(found), h.forwardingFindings(ctx, p, addresses[p]))
	}
	return append(all, routersFinding(addresses))
}

// routersFinding lists the settings of routers that a node cannot read.
func routersFinding(addresses map[routing.Protocol][]netip.Addr) doctor.Finding {
	hidden, want := "maximum-paths and multipath hash", "maximum-paths of at least the number of nodes, and a hash that includes ports"
	if addresses[routing.BGP] != nil {
		hidden = "inbound route-maps, " + hidden
		want = "the same inbound policy for all nodes, " + want
	}
	if addresses[routing.OSPF6] != nil {
		hidden = "OSPFv3 path costs, " + hidden
		want = "the same cost to all nodes, " + want
	}
	f := doctor.Finding{
		Name: "anycast-routers", Level: doctor.Unknown, Is: "this node cannot see the routers' " + hidden,
		Want: "on each router, " + want + " (on Linux, fib_multipath_hash_policy=1; with FRR also `no zebra nexthop kernel enable`, " +
			"or the kernel may lack a next hop that vtysh shows after a link was down; with BIRD, `merge external yes` for OSPF " +
			"and `merge paths on` in the kernel protocol)",
		Gain:  "the router has one next hop per node, and spreads the flows of a single client",
		Lines: []string{"# in vtysh on each router:"},
	}
	for _, p := range slices.Sorted(maps.Keys(addresses)) {
		for _, a := range firstOfEachFamily(addresses[p]) {
			command := "show ip route "
			if a.Is6() {
				command = "show ipv6 route "
			}
			f.Lines = append(f.Lines, command+a.String())
		}
	}
	return f
}

func firstOfEachFamily(addresses []netip.Addr) (first []netip.Addr) {
	for _, is := range []func(netip.Addr) bool{netip.Addr.Is4, netip.Addr.Is6} {
		if i := slices.IndexFunc(addresses, is); i >= 0 {
			first = append(first, addresses[i])
		}
	}
	return first
}

func family(a netip.Addr) string {
	if a.Is4() {
		return "ipv4"
	}
	return "ipv6"
}

// merge combines the findings that differ only in their address.
func merge(all []doctor.Finding) (merged []doctor.Finding) {
	addresses := map[[2]string][]string{}
	for _, f := range all {
		key := [2]string{f.Name, f.Is}
		if addresses[key] == nil {
			merged = append(merged, f)
		}
		addresses[key] = append(addresses[key], f.On)
	}
	for i := range merged {
		merged[i].On = list(addresses[[2]string{merged[i].Name, merged[i].Is}])
	}
	return merged
}

// listed limits the length of a list in a finding.
const listed = 8

func list(items []string) string {
	if more := len(items) - listed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:listed], ", "), more)
	}
	return strings.Join(items, ", ")
}

// names lists nodes by name, and other routers by ID.
func (h *Host) names(ids []routerid.ID) string {
	var all []string
	for _, id := range ids {
		all = append(all, cmp.Or(h.Nodes[id].Name, "router "+id.String()))
	}
	return list(all)
}

// groups returns the routers that have each text, sorted.
func groups(texts map[routerid.ID]string) map[string][]routerid.ID {
	all := map[string][]routerid.ID{}
	for _, id := range slices.Sorted(maps.Keys(texts)) {
		all[texts[id]] = append(all[texts[id]], id)
	}
	return all
}
