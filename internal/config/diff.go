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
	"srr/internal/discovery/signed"
	"srr/internal/identity"
)

// Change is one difference between two configurations.
type Change struct {
	Service  string // "" for the node itself
	Property string // the key, such as "check.interval"; "added" and "removed" for whole services
	From, To string
	Why      string     // why the change is blocked; empty: it is not
	Taken    netip.Addr // the address, in use on another node, that blocks the change
	Where    Position   // in the new configuration; of a removed service in the old one
}

// String describes the change in one line.
func (c Change) String() string {
	s := "node: "
	if c.Service != "" {
		s = "service " + c.Service + ": "
	}
	if c.Property == added || c.Property == removed {
		s += c.Property
	} else {
		s += fmt.Sprintf("%s %q → %q", c.Property, c.From, c.To)
	}
	if c.Why != "" {
		s += " (" + c.Why + ")"
	}
	return s
}

const (
	added   = "added"
	removed = "removed"

	whileInactive = "only while it is inactive on this node"
	atStart       = "only when srrd starts"
)

// Diff compares two configurations for a reload (docs/configuration.md, Reload). The live changes may be applied at
// once, the blocked ones not yet. PlanReload decides which must be applied together.
func Diff(old, next *Config, now Running) (live, blocked []Change) {
	d := diff{now: now, leases: len(reloadedQuorum(old, next).Voters) > 0}
	d.properties(nil, nodeIdentity(old), nodeIdentity(next), atStart)
	d.properties(nil, nodeFixed(old), nodeFixed(next), atStart)
	d.properties(nil, peerList(old), peerList(next), peersBlocked(old, next))
	d.properties(nil, linkList(old), linkList(next), "")
	d.quorum(old, next)
	d.properties(nil, nodeLive(old), nodeLive(next), "")
	before, after := old.byName(), next.byName()
	for i := range next.Services {
		s := &next.Services[i]
		if was := before[s.Name]; was != nil {
			d.service(was, s)
		} else {
			d.add(Change{Service: s.Name, Property: added, Why: d.unlessLeased(s), Where: s.Where})
		}
	}
	for i := range old.Services {
		if s := &old.Services[i]; after[s.Name] == nil {
			d.add(Change{Service: s.Name, Property: removed, Why: d.unlessInactive(s.Name), Where: s.Where})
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
	if c.Why == "" {
		d.live = append(d.live, c)
	} else {
		d.blocked = append(d.blocked, c)
	}
}

func (d *diff) unlessInactive(name string) string {
	if d.now.Inactive(name) {
		return ""
	}
	return whileInactive
}

// unlessLeased blocks a strict service while there are no voters.
func (d *diff) unlessLeased(s *Service) string {
	if s.Strict && !d.leases {
		return atStart
	}
	return ""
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
	return Quorum{Voters: next.Quorum.Voters, Lease: old.Quorum.Lease}
}

func (d *diff) quorum(old, next *Config) {
	properties := func(q Quorum) []property {
		return []property{{"quorum.voters", formatVoters(q.Voters)}, {"quorum.lease", DurationText(q.Lease)}}
	}
	reloaded := properties(reloadedQuorum(old, next))
	d.properties(nil, properties(old.Quorum), reloaded, "")
	d.properties(nil, reloaded, properties(next.Quorum), atStart)
}

func (d *diff) service(old, next *Service) {
	why, whyAddresses, taken := d.unlessInactive(old.Name), "", netip.Addr{}
	if old.Resource() != next.Resource() { // another kind of service
		whyAddresses = why
	} else if why != "" {
		whyAddresses, taken = d.taken(old, next)
	}
	before := len(d.blocked)
	d.properties(next, addresses(old), addresses(next), whyAddresses)
	for i := range d.blocked[before:] {
		d.blocked[before+i].Taken = taken
	}
	d.properties(next, fixed(old), fixed(next), cmp.Or(d.unlessLeased(next), why))
	d.properties(next, serviceID(old), serviceID(next), why)
	d.properties(next, local(old), local(next), why)
	d.properties(next, live(old), live(next), "")
}

// taken returns the first new address of a service that is in use elsewhere, and its user; "": none.
func (d *diff) taken(old, next *Service) (by string, a netip.Addr) {
	for _, a := range next.Addresses {
		if d.now.Taken == nil || slices.Contains(old.Addresses, a) {
			continue
		}
		if by := d.now.Taken(next.Name, a); by != "" {
			return by, a
		}
	}
	return "", netip.Addr{}
}

// properties compares two lists with the same names in the same order.
func (d *diff) properties(s *Service, old, next []property, why string) {
	for i, p := range next {
		if p.value == old[i].value {
			continue
		}
		c := Change{Property: p.name, From: withoutArguments(old[i].value), To: withoutArguments(p.value), Why: why}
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

// peersBlocked returns why the list of peers cannot change now; "": it can. The medium and this node's own entry, or
// its absence, are fixed, unless a shared cluster renumbers this node.
func peersBlocked(old, next *Config) string {
	before, _ := old.Peer(old.Name)
	after, _ := next.Peer(next.Name)
	_, renumbered := next.Renumbered(next.Name)
	if before.Address != after.Address && !renumbered || old.Direct != next.Direct {
		return atStart
	}
	return ""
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
		{"access", formatAccess(c.Access)},
		{"notify", formatSinks(c.Notify)},
		{"watchdog", c.Watchdog.String()},
		{"watchdog-device", c.WatchdogDevice},
		{"fencing", formatFencing(c.Fencing)},
		{"node.parallel-starts", fmt.Sprint(c.ParallelStarts)},
		{"node.leave-grace", DurationText(c.LeaveGrace)},
		{"node.detach-for", DurationText(c.DetachFor)},
		{"node.resync-rate", c.ResyncRate.String()},
		{"routing.frr.min-arrival", DurationText(c.Routing.MinArrival)},
		{"join.alone-after", DurationText(c.Join.AloneAfter)},
		{"join.when-cut-off", map[bool]string{false: "stop", true: "start"}[c.Join.StartWhenCutOff]},
	}
}

func formatVoters(voters []Voter) string {
	words := make([]string, len(voters))
	for i, v := range voters {
		words[i] = v.Name + " " + v.Address.String()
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

// ReloadRule says when a reload may change the key of the main file at path, such as
// "node.name" or "services.*.hooks[].on": live, inactive or restart, as
// docs/configuration.md explains them.
func ReloadRule(path string) string {
	zero := Service{}
	key, ofService := strings.CutPrefix(path, "services.*.")
	first, _, _ := strings.Cut(key, ".")
	first = strings.TrimSuffix(first, "[]") // the keys of a list's entries have the rule of the list
	switch {
	case has(nodeLive(&Config{}), path), first == "peers":
		return "live"
	case has(nodeIdentity(&Config{}), path), has(nodeFixed(&Config{}), path), first == "medium", first == "paths", path == "quorum.lease":
		return "restart"
	case !ofService, has(live(&zero), key), has(live(&zero), first), has(addresses(&zero), key), first == "anycast", first == "check", first == "dns-update", first == "on-medium-loss", first == "per-node":
		return "live"
	default:
		return "inactive"
	}
}

func has(list []property, name string) bool {
	return slices.ContainsFunc(list, func(p property) bool { return p.name == name })
}
