package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"srr/internal/base/redact"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/medium/signed"
)

var (
	atOnce        = Block{}
	whileInactive = Block{Reason: ServiceActive}
	atStart       = Block{Reason: NeedsRestart}
)

// Diff compares two configurations for a reload (docs/configuration.md, Reload). The live changes may be applied at
// once, the blocked ones not yet. PlanReload decides which must be applied together.
func Diff(old, next *Config, now Running) (live, blocked []Change) {
	d := diff{now: now, leases: len(reloadedQuorum(old, next).Voters) > 0}
	d.properties(nil, nodeIdentity(old), nodeIdentity(next), atStart)
	d.properties(nil, nodeFixed(old), nodeFixed(next), atStart)
	d.properties(nil, peerList(old), peerList(next), peersBlocked(old, next))
	d.properties(nil, linkList(old), linkList(next), atOnce)
	d.quorum(old, next)
	d.properties(nil, nodeLive(old), nodeLive(next), atOnce)
	before, after := old.byName(), next.byName()
	for i := range next.Services {
		s := &next.Services[i]
		if was := before[s.Name]; was != nil {
			d.service(was, s)
		} else {
			d.add(Change{Service: s.Name, Property: added, Block: d.unlessLeased(s), Where: s.Where})
		}
	}
	for i := range old.Services {
		if s := &old.Services[i]; after[s.Name] == nil {
			d.add(Change{Service: s.Name, Property: removed, Block: d.unlessInactive(s.Name), Where: s.Where})
		}
	}
	return d.live, d.blocked
}

func (c *Config) byName() map[string]*Service {
	m := make(map[string]*Service, len(c.Services))
	for i := range c.Services {
		m[c.Services[i].Name] = &c.Services[i]
	}
	return m
}

// Running is the runtime state that a reload must not disturb.
type Running struct {
	// Inactive reports whether a service of the old configuration is inactive or disabled.
	Inactive func(service string) bool
	// Taken describes the other service that has an address on another node; "": none. If nil, this is unknown.
	Taken func(service string, a netip.Addr) string
}

type diff struct {
	now           Running
	leases        bool // there are voters after the reload
	live, blocked []Change
}

func (d *diff) add(c Change) {
	if c.Reason == Unblocked {
		d.live = append(d.live, c)
	} else {
		d.blocked = append(d.blocked, c)
	}
}

func (d *diff) unlessInactive(name string) Block {
	if d.now.Inactive(name) {
		return atOnce
	}
	return whileInactive
}

// unlessLeased blocks a strict service while there are no voters.
func (d *diff) unlessLeased(s *Service) Block {
	if s.Strict && !d.leases {
		return atStart
	}
	return atOnce
}

// reloadedQuorum is the section that is in force after a reload. Once there are voters, a restart is needed to remove
// them all, to change the lease time, or to move this node's voter. Only the commands of a shared cluster do the first and
// the last without one.
func reloadedQuorum(old, next *Config) Quorum {
	was, _ := old.VoteAddress(old.Name)
	is, _ := next.VoteAddress(next.Name)
	_, renumbered := next.Renumbered(next.Name)
	switch {
	case len(old.Quorum.Voters) == 0, next.Shared != nil && next.Shared.Dissolved:
		return next.Quorum
	case len(next.Quorum.Voters) == 0, old.Votes() && next.Votes() && was != is && !renumbered:
		return old.Quorum
	}
	return Quorum{Voters: next.Quorum.Voters, Storage: next.Quorum.Storage, Lease: old.Quorum.Lease, StopTime: old.Quorum.StopTime}
}

func (d *diff) quorum(old, next *Config) {
	properties := func(q Quorum) []property {
		return []property{{"quorum.voters", formatVoters(q.Members())}, {"quorum.lease", DurationText(q.Lease)}, {"quorum.stop-time", DurationText(q.StopTime)}}
	}
	reloaded := properties(reloadedQuorum(old, next))
	d.properties(nil, properties(old.Quorum), reloaded, atOnce)
	d.properties(nil, reloaded, properties(next.Quorum), atStart)
}

func (d *diff) service(old, next *Service) {
	active := d.unlessInactive(old.Name)
	d.properties(next, addresses(old), addresses(next), d.addressesBlocked(old, next))
	d.properties(next, fixed(old), fixed(next), cmp.Or(d.unlessLeased(next), active))
	d.properties(next, serviceID(old), serviceID(next), active)
	d.properties(next, local(old), local(next), active)
	d.properties(next, old.plain.inactive, next.plain.inactive, active)
	d.properties(next, old.plain.live, next.plain.live, atOnce)
	d.properties(next, live(old), live(next), atOnce)
}

// addressesBlocked keeps an active service from becoming another kind of service, and from adding an address that is
// in use elsewhere.
func (d *diff) addressesBlocked(old, next *Service) Block {
	switch {
	case d.now.Inactive(old.Name):
		return atOnce
	case old.Resource() != next.Resource():
		return whileInactive
	}
	for _, a := range next.Addresses {
		if d.now.Taken == nil || slices.Contains(old.Addresses, a) {
			continue
		}
		if by := d.now.Taken(next.Name, a); by != "" {
			return Block{Reason: AddressTaken, Taken: a, Other: by}
		}
	}
	return atOnce
}

// properties compares two lists with the same names in the same order.
func (d *diff) properties(s *Service, old, next []property, b Block) {
	for i, p := range next {
		if p.value == old[i].value {
			continue
		}
		c := Change{Property: p.name, From: withoutArguments(old[i].value), To: withoutArguments(p.value), Block: b}
		if s != nil {
			c.Service, c.Where = s.Name, s.Where
		}
		d.add(c)
	}
}

// commandLine matches the program and the arguments, if any, of a command line as formatted by quoted.
var commandLine = regexp.MustCompile(`("(?:[^"\\]|\\.)*")((?: "(?:[^"\\]|\\.)*")*)`)

// withoutArguments replaces the command arguments in a property value by a checksum: they may contain a password, and
// changes are shown to operators and logged. The program loses its quotes, because Change.String quotes the whole value.
func withoutArguments(value string) string {
	return commandLine.ReplaceAllStringFunc(value, func(line string) string {
		m := commandLine.FindStringSubmatch(line)
		program, err := strconv.Unquote(m[1])
		if err != nil { // the quotes are part of a path
			program = m[1]
		}
		if m[2] == "" {
			return program
		}
		return program + " with arguments " + redact.Sum(m[2][1:])
	})
}

// nodeIdentity returns the properties that identify the node and its cluster.
func nodeIdentity(c *Config) []property {
	return []property{
		{"cluster", c.Cluster},
		{"node.name", c.Name},
		{"node.router-id", c.RouterID.String()},
	}
}

func peerList(c *Config) []property { return []property{{"peers", formatPeers(c.Peers)}} }

func linkList(c *Config) []property { return []property{{"redundant links", formatLinks(c.Links)}} }

// peersBlocked returns what keeps the list of peers from changing now. The medium and this node's own entry, or
// its absence, are fixed, unless a shared cluster renumbers this node.
func peersBlocked(old, next *Config) Block {
	before, _ := old.Peer(old.Name)
	after, _ := next.Peer(next.Name)
	_, renumbered := next.Renumbered(next.Name)
	if before.Address != after.Address && !renumbered || old.Direct != next.Direct {
		return atStart
	}
	return atOnce
}

func nodeFixed(c *Config) []property {
	return []property{
		{"medium", map[bool]string{true: "peers", false: "ospfd"}[c.Direct]},
		{"node.heartbeat", DurationText(c.Heartbeat)},
		{"tolerance", DurationText(c.Tolerance)},
		{"medium.ospf-api", formatAddress(c.Medium.OSPFAPI)},
		{"medium.opaque-type", fmt.Sprint(c.Medium.OpaqueType)},
		{"medium.api-filter", map[bool]string{true: "nftables", false: "none"}[c.Medium.Filter]},
		{"routing.mode", map[bool]string{true: modeConnected, false: "frr"}[c.Routing.Connected]},
		{"routing.frr.protocol", map[bool]string{true: "bgp", false: "ospf"}[c.Routing.BGP]},
		{"routing.frr.vty", c.Routing.VTY},
		{"console.listen", formatAddress(c.Console.Listen)},
		{"console.edit", fmt.Sprint(c.Console.Edit)},
		{"console.clusters", c.Console.Clusters},
		{"paths.state", c.Paths.State},
		{"paths.run", c.Paths.Run},
		{"paths.pki", c.Paths.PKI},
		{"paths.cgroup", c.Paths.Cgroup},
	}
}

func formatAddress(a netip.AddrPort) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

func nodeLive(c *Config) []property {
	return []property{
		{"shared", fmt.Sprint(c.OptedIn)},
		{"medium.signatures", formatSignatures(c.Medium.Signatures)},
		{"medium.detection", map[bool]string{true: "heartbeats", false: "routers"}[c.Medium.Heartbeats]},
		{"access", formatAccess(c.Access)},
		{"notify", formatSinks(c.Notify)},
		{"watchdog", c.Watchdog.String()},
		{"watchdog-device", c.WatchdogDevice},
		{"fencing", formatFencing(c.Fencing)},
		{"node.parallel-starts", fmt.Sprint(c.ParallelStarts)},
		{"node.leave-grace", DurationText(c.LeaveGrace)},
		{"node.detach-for", DurationText(c.DetachFor)},
		{"node.resync-rate", c.ResyncRate.String()},
		{"routing.check", quoted(c.Routing.Check)},
		{"routing.frr.min-arrival", DurationText(c.Routing.MinArrival)},
		{"join.alone-after", DurationText(c.Join.AloneAfter)},
		{"join.when-cut-off", map[bool]string{false: "stop", true: "start"}[c.Join.StartWhenCutOff]},
	}
}

func formatVoters(voters []lease.Member) string {
	words := make([]string, len(voters))
	for i, v := range voters {
		words[i] = v.Node + " " + v.Place()
	}
	return strings.Join(words, ", ")
}

func formatSignatures(m signed.Mode) string {
	for word, mode := range signatures {
		if mode == m {
			return word
		}
	}
	return ""
}

func formatAccess(rules []identity.Rule) string {
	words := make([]string, len(rules))
	for i, r := range rules {
		words[i] = fmt.Sprintf("%s %s:%s", r.Role, r.Field, r.Value)
	}
	return strings.Join(words, ", ")
}
