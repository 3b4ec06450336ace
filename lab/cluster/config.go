// Package cluster runs srrd on the hosts of a lab and queries its state.
package cluster

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"srr/lab"
)

// Config of a cluster.
type Config struct {
	Binary string // path of srrd
	// Debug has srrd log its inputs.
	Debug bool
	// Restart is the pause before srrd is started again when it ends, as
	// systemd does it. 0: never.
	Restart  time.Duration
	Groups   []Group
	Services []Service
	// ConsolePort is where every host has its console; 0: none. PKI is the
	// directory of a host's certificates; nil: none.
	ConsolePort int
	PKI         func(host string) string
	Signatures  string // of records: off, warn, require; empty: off
	// Clusters is console.clusters; empty: none.
	Clusters string
	// Quorum is that section, in YAML; empty: nothing is strict.
	Quorum string
	// Witness is a node that votes and does nothing else; empty: none.
	Witness string
	// Peers configures the hosts as each other's peers, even if OSPF is the medium.
	Peers bool
	// Detection is medium.detection; empty: the default.
	Detection string
	// Apart leaves hosts without a service out of the peers, so that they can form another cluster.
	Apart bool
	// Connected sets routing.mode.
	Connected bool
	// RoutingCheck is routing.check without OSPF, in YAML; empty: none.
	RoutingCheck string
	// SecondLinks makes the second link of each host a redundant one of the peers.
	SecondLinks bool
	// Heartbeat is that of peers, where there is no OSPF; 0: the default.
	Heartbeat time.Duration
	// Tolerance is that key on all nodes, the witness included; 0: none.
	Tolerance time.Duration
	// Fencing is that section, in YAML; empty: none.
	Fencing string
	// Watchdog is that key on the servers; empty: off.
	Watchdog string
	// Notify are the entries of the section notify, in YAML, one per line.
	Notify []string
	// Shared opts the hosts in to a shared configuration, which the test still has to enable.
	Shared bool
}

// ThreeVoters is a Quorum of the three hosts that most topologies have.
const ThreeVoters = "{voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}"

// Group is one entry of groups in the configuration of srrd.
type Group struct {
	Name string
	On   Preferences
}

// Service is one entry of services in the configuration of srrd.
type Service struct {
	Name string
	On   Preferences
	// Settings are the other keys, in YAML, one per line; {host} stands for the name of the host.
	Settings []string
}

// has reports whether the settings contain a key.
func (s *Service) has(key string) bool {
	return slices.ContainsFunc(s.Settings, func(line string) bool { return strings.HasPrefix(line, key+":") })
}

// offeredBy counts the hosts that have the service.
func (s *Service) offeredBy(hosts []string) (n int) {
	for _, host := range hosts {
		if _, here := s.On[host]; here {
			n++
		}
	}
	return n
}

// Preferences maps the hosts of a service or group to their preference, 0–65535.
type Preferences map[string]int

// Equal gives all hosts the same preference.
func Equal(hosts ...string) Preferences {
	p := Preferences{}
	for _, h := range hosts {
		p[h] = 100
	}
	return p
}

// render writes srr.yaml for one host.
func (c *Config) render(n *lab.Node, state string, timers lab.Timers, peers []*lab.Node) string {
	var b strings.Builder
	if c.Tolerance != 0 {
		fmt.Fprintf(&b, "tolerance: %s\n", c.Tolerance)
	}
	if n.Name == c.Witness {
		fmt.Fprintf(&b, "cluster: lab\nnode: {name: %s}\nquorum: %s\npaths: {state: %s, run: /run/srr%s}\n", n.Name, c.Quorum, state, c.pki(n))
		return b.String()
	}
	if peers == nil || c.Peers {
		c.renderOSPF(&b, n, timers)
	} else {
		fmt.Fprintf(&b, "cluster: lab\nnode:\n  name: %s\n", n.Name)
	}
	c.renderPeers(&b, peers)
	fmt.Fprintf(&b, "paths: {state: %s, run: /run/srr%s}\n", state, c.pki(n))
	if c.Shared {
		b.WriteString("shared: true\n")
	}
	if c.ConsolePort != 0 {
		fmt.Fprintf(&b, "console: {listen: \"0.0.0.0:%d\", edit: true%s}\n", c.ConsolePort, c.clusters())
	}
	for i, entry := range c.Notify {
		if i == 0 {
			b.WriteString("notify:\n")
		}
		fmt.Fprintf(&b, "  - %s\n", entry)
	}
	if c.Quorum != "" {
		fmt.Fprintf(&b, "quorum: %s\n", c.Quorum)
	}
	if c.Fencing != "" {
		fmt.Fprintf(&b, "fencing: %s\n", c.Fencing)
	}
	if c.Watchdog != "" {
		fmt.Fprintf(&b, "watchdog: %s\n", c.Watchdog)
	}
	grouped := false
	for _, g := range c.Groups {
		preference, here := g.On[n.Name]
		if !here {
			continue
		}
		if !grouped {
			b.WriteString("groups:\n")
			grouped = true
		}
		fmt.Fprintf(&b, "  %s: {preference: %d}\n", g.Name, preference)
	}
	b.WriteString("services:")
	some := false
	for _, s := range c.Services {
		preference, here := s.On[n.Name]
		if !here {
			continue
		}
		some = true
		fmt.Fprintf(&b, "\n  %s:\n", s.Name)
		if !s.has("group") && !s.has("anycast") {
			fmt.Fprintf(&b, "    preference: %d\n", preference)
		}
		for _, line := range s.Settings {
			fmt.Fprintf(&b, "    %s\n", strings.ReplaceAll(line, "{host}", n.Name))
		}
	}
	if !some {
		b.WriteString(" {}\n")
	}
	return b.String()
}

func (c *Config) renderOSPF(b *strings.Builder, n *lab.Node, timers lab.Timers) {
	fmt.Fprintf(b, "cluster: lab\nnode: {name: %s, router-id: %s}\n", n.Name, n.RouterID)
	more := ""
	if c.Signatures != "" {
		more = ", signatures: " + c.Signatures
	}
	if c.Detection != "" {
		more += ", detection: " + c.Detection
	}
	fmt.Fprintf(b, "medium: {ospf-api: \"127.0.0.1:2607\", opaque-type: 222%s}\n", more)
	arrival := "" // FRR's default, or the value of all routers of the lab
	if !timers.Default {
		arrival = ", min-arrival: 0s"
	}
	mode := ""
	if c.Connected {
		mode = "mode: connected, "
	}
	fmt.Fprintf(b, "routing: {%sfrr: {vty: /run/frr%s}}\n", mode, arrival)
}

func (c *Config) renderPeers(b *strings.Builder, peers []*lab.Node) {
	if peers == nil {
		return
	}
	if c.Heartbeat != 0 {
		fmt.Fprintf(b, "  heartbeat: %s\n", c.Heartbeat)
	}
	b.WriteString("peers:\n")
	for _, p := range peers {
		if c.SecondLinks {
			fmt.Fprintf(b, "  %s: [%s, %s]\n", p.Name, p.RouterID, p.Links[1].Addr.Addr())
		} else {
			fmt.Fprintf(b, "  %s: %s\n", p.Name, p.RouterID)
		}
	}
}

// clusters renders the key for the file of other clusters.
func (c *Config) clusters() string {
	if c.Clusters == "" {
		return ""
	}
	return ", clusters: " + c.Clusters
}

// pki renders the key for a host's certificate directory.
func (c *Config) pki(n *lab.Node) string {
	if c.PKI == nil || n.Kind == lab.Guest {
		return ""
	}
	return ", pki: " + c.PKI(n.Name)
}

// daemons are all nodes with srrd: the hosts, and the witness.
func (c *Config) daemons() []string {
	if c.Witness == "" {
		return c.hosts()
	}
	return append(c.hosts(), c.Witness)
}

// hosts of the cluster, sorted.
func (c *Config) hosts() []string {
	all := map[string]bool{}
	for _, s := range c.Services {
		for h := range s.On {
			all[h] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

func (c *Config) write(l *lab.Lab, host string) (path string, err error) {
	n, err := l.Topology().Node(host)
	if err != nil {
		return "", err
	}
	path, state := l.Path(host, "srr.yaml"), l.Path(host, "state")
	if n.Kind == lab.Guest { // it has files of its own
		path, state = l.Path(host, "etc/srr/srr.yaml"), "/var/lib/srr"
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return "", err
		}
	}
	var peers []*lab.Node
	if t := l.Topology(); t.Plain || t.BGP || c.Peers {
		peers = t.Hosts()
	}
	if c.Apart {
		peers = slices.DeleteFunc(slices.Clone(peers), func(p *lab.Node) bool { return !slices.Contains(c.hosts(), p.Name) })
	}
	text := c.render(n, state, l.Timers(), peers)
	if l.Topology().BGP {
		text += "routing: {frr: {protocol: bgp}}\n"
	} else if l.Topology().Plain && c.Connected {
		text += "routing:\n  mode: connected\n"
		if c.RoutingCheck != "" {
			text += "  check: " + c.RoutingCheck + "\n"
		}
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return "", fmt.Errorf("configure %s: %w", host, err)
	}
	return path, nil
}
