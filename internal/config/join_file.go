package config

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/token"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
)

// JoinFile returns the srr.yaml of a new member. It has the settings of c that must be equal on all nodes and are not
// shared, but no paths. The router ID is left out if it follows from the address. S need not list the new member.
func JoinFile(c *Config, self Member, routerID routerid.ID, s *Shared) string {
	s = cmp.Or(s, &Shared{})
	var b strings.Builder
	section := func(name string, keys ...string) {
		keys = slices.DeleteFunc(keys, func(k string) bool { return k == "" })
		if len(keys) > 0 {
			fmt.Fprintf(&b, "%s:\n  %s\n", name, strings.Join(keys, "\n  "))
		}
	}
	fmt.Fprintf(&b, "# Services and members are shared: see srrctl config and srrctl node.\ncluster: %s\nshared: true\n", yamlText(c.Cluster))
	if c.Tolerance != 0 {
		fmt.Fprintf(&b, "tolerance: %s\n", c.Tolerance)
	}
	name := "name: " + yamlText(self.Name)
	lease := optional(c.Quorum.Lease != 0 && c.Quorum.Lease != tolerance.Lease(c.Tolerance, tolerance.DefaultLease), "lease: %s", c.Quorum.Lease)
	if c.Quorum.StopTime != 0 { // A witness holds no lease.
		lease = optional(!self.Witness, "stop-time: %s", c.Quorum.StopTime)
	}
	if self.Witness {
		section("node", name)
		section("quorum", "voters: "+seeds(seedVoters(self, s), VotesPort), lease)
		return b.String()
	}
	section("node", name, optional(!c.Direct || self.Renumbered, "router-id: %s", routerID), optional(c.Heartbeat != defaultFile().Node.Heartbeat, "heartbeat: %s", c.Heartbeat))
	section("peers", strings.Split(seedLines(seedPeers(self, s), PeersPort), "\n")...)
	if m := c.Medium; !c.Direct {
		section("medium", "ospf-api: "+yamlText(m.OSPFAPI.String()), fmt.Sprint("opaque-type: ", m.OpaqueType),
			optional(!m.Filter, "api-filter: none"), "signatures: "+yamlText(formatSignatures(m.Signatures)),
			optional(m.Heartbeats, "detection: heartbeats"))
	}
	var check []string
	for _, word := range c.Routing.Check {
		check = append(check, fmt.Sprintf("%q", word))
	}
	section("routing", optional(c.Routing.Connected, "mode: %s", modeConnected), optional(check != nil, "check: [%s]", strings.Join(check, ", ")), c.routingKeys())
	section("quorum", lease)
	if at := c.Console.Listen; at.IsValid() {
		if !at.Addr().IsLoopback() || self.Peer.Addr().IsLoopback() { // a private console stays private
			at = netip.AddrPortFrom(self.Peer.Addr(), at.Port())
		}
		section("console", "listen: "+yamlText(at.String()), optional(c.Console.Edit, "edit: true"))
	}
	return b.String()
}

func optional(wanted bool, format string, args ...any) string {
	if !wanted {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// routingKeys formats the section routing.frr, without its defaults.
func (c *Config) routingKeys() string {
	var keys []string
	if c.Routing.BGP {
		keys = append(keys, "protocol: bgp")
	} else if c.protocol == "ospf" { // peers that communicate directly have no host routes without it
		keys = append(keys, "protocol: ospf")
	}
	if c.Routing.MinArrival != defaultFile().Routing.FRR.MinArrival {
		keys = append(keys, "min-arrival: "+c.Routing.MinArrival.String())
	}
	return optional(len(keys) > 0, "frr: {%s}", strings.Join(keys, ", "))
}

// seedPeers returns the servers, except a predecessor at the address of the new one.
func seedPeers(self Member, s *Shared) map[string]netip.AddrPort {
	all := map[string]netip.AddrPort{}
	for _, m := range s.Members {
		if !m.Witness && m.Peer.Addr() != self.Peer.Addr() {
			all[m.Name] = m.Peer
		}
	}
	all[self.Name] = self.Peer
	return all
}

// seedVoters returns a new witness and the voters. If there are none yet, all members will be the first voters.
func seedVoters(self Member, s *Shared) map[string]netip.AddrPort {
	all := map[string]netip.AddrPort{}
	for _, m := range s.Members {
		if (len(s.Voters) == 0 || slices.Contains(s.Voters, m.Name)) && m.Vote.IsValid() && m.Vote != self.Vote {
			all[m.Name] = m.Vote
		}
	}
	all[self.Name] = self.Vote
	return all
}

// seedLines formats one node per line, without the default port.
func seedLines(nodes map[string]netip.AddrPort, port uint16) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		a := nodes[name].String()
		if nodes[name].Port() == port {
			a = nodes[name].Addr().String()
		}
		lines = append(lines, yamlText(name)+": "+yamlText(a))
	}
	return strings.Join(lines, "\n")
}

func seeds(nodes map[string]netip.AddrPort, port uint16) string {
	return "{" + strings.ReplaceAll(seedLines(nodes, port), "\n", ", ") + "}"
}

// yamlText quotes a name or address if YAML would read it as something else.
func yamlText(s string) string {
	if token.IsNeedQuoted(s) || strings.Contains(s, ":") {
		return strconv.Quote(s)
	}
	return s
}
