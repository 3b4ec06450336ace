package daemon_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/config"
	"srr/internal/daemon"
	"srr/internal/daemon/daemontest"
	"srr/internal/pki/pkitest"
	"srr/internal/platform/platformtest"
	"srr/lab/statuscheck"
)

// This file writes the configurations of a virtual cluster with connected routes, and follows its addresses.

const (
	peerPort = config.PeersPort
	votePort = config.VotesPort
)

// strictSubnet has the addresses of the strict services of these tests.
var strictSubnet = netip.MustParsePrefix("198.51.100.0/24")

// cluster is a set of daemons.
type cluster struct {
	*daemontest.Cluster
	t         testing.TB
	pki       *pkitest.PKI
	members   []*member
	voters    []string                  // quorum.voters
	device    string                    // of the storage witness lun in quorum.voters; empty: there is none
	witnesses map[string]netip.AddrPort // the witness hosts in quorum.voters
	lease     time.Duration
	stopTime  time.Duration // it replaces lease in the files of the members; 0: none
	tolerance time.Duration
	shared    bool // the members have opted in

	mu         sync.Mutex
	installed  map[*platformtest.Host]*member // the member that each host has started last
	forbidden  netip.Addr                     // must not be announced
	holders    map[netip.Addr][]*member       // of each announced address, the latest one last
	onWithdraw func(*member, netip.Addr)      // called with mu held
}

// member is one node of a cluster.
type member struct {
	*daemontest.Node
	*client.Client
	cluster    *cluster
	name, pki  string
	peer, vote netip.AddrPort
	services   string // the section of its configuration
}

// newCluster configures n1 to nN, of which the first three vote. It starts none.
func newCluster(t testing.TB, size int, services string) *cluster {
	virtual := daemontest.New(t)
	c := &cluster{
		Cluster:   virtual,
		t:         virtual.T,
		pki:       pkitest.New(virtual.T, "main"),
		voters:    []string{"n1", "n2", "n3"},
		lease:     10 * time.Second,
		installed: map[*platformtest.Host]*member{},
		holders:   map[netip.Addr][]*member{},
	}
	c.World.Observe(c.observe)
	for i := range size {
		m := c.newHost(fmt.Sprint("n", i+1), byte(i+1))
		m.services = services
		m.pki = c.pki.Node(m.name, config.Peer{Address: m.peer}.RouterID())
		c.members = append(c.members, m)
	}
	return c
}

// newHost returns an empty host at 192.0.2.N.
func (c *cluster) newHost(name string, n byte) *member {
	return c.newMember(c.AddNode(name, c.LAN, n), c.LAN.Address(n))
}

// reinstalled returns an empty installation with the same name and addresses.
func (m *member) reinstalled() *member { return m.cluster.newMember(m.Reinstalled(), m.peer.Addr()) }

func (c *cluster) newMember(n *daemontest.Node, at netip.Addr) *member {
	return &member{
		Node:    n,
		Client:  n.API,
		cluster: c,
		name:    n.Host.Name,
		pki:     filepath.Join(n.Dir, "pki"),
		peer:    netip.AddrPortFrom(at, peerPort),
		vote:    netip.AddrPortFrom(at, votePort),
	}
}

// observe follows the addresses, and checks the safety of strict services.
func (c *cluster) observe(e platformtest.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.installed[e.Host]
	switch e.Kind {
	case platformtest.Withdrawn:
		c.holders[e.Addr] = slices.DeleteFunc(c.holders[e.Addr], func(holder *member) bool { return holder.Host == e.Host })
		if c.onWithdraw != nil && e.Detail != "power cut" {
			c.onWithdraw(m, e.Addr)
		}
	case platformtest.Unguarded:
		if strictSubnet.Contains(e.Addr) {
			c.t.Errorf("%s, want the enforcer to be armed while the address is announced", e)
		}
	case platformtest.Announced:
		isStrict := strictSubnet.Contains(e.Addr)
		if e.Addr == c.forbidden {
			c.t.Errorf("%s announces %s, want no node to", m.name, e.Addr)
		}
		if isStrict && len(c.holders[e.Addr]) > 0 {
			c.t.Errorf("%s and %s announce %s, want one node", m.name, c.holders[e.Addr][0].name, e.Addr)
		}
		if isStrict && !e.Guarded {
			c.t.Errorf("%s announces %s, want its enforcer to be armed first", m.name, e.Addr)
		}
		c.holders[e.Addr] = append(c.holders[e.Addr], m)
	}
}

// observeWithdrawals calls f, with mu held, whenever a running host withdraws an address. F may be nil.
func (c *cluster) observeWithdrawals(f func(*member, netip.Addr)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.onWithdraw = f
}

func (c *cluster) start() {
	for _, m := range c.members {
		m.start()
	}
}

// awaitSettled waits until all members have settled, with these services running.
func (c *cluster) awaitSettled(services ...string) {
	c.t.Helper()
	expected := c.expected(c.members)
	expected.Services = services
	c.awaitCheck("a settled cluster", expected.Settled)
}

// expected describes a cluster of these servers.
func (c *cluster) expected(members []*member) *statuscheck.Cluster {
	expected := &statuscheck.Cluster{}
	for _, m := range members {
		expected.Servers = append(expected.Servers, m.name)
	}
	expected.Snapshot = func(ctx context.Context, name string) (api.Snapshot, error) {
		return members[slices.Index(expected.Servers, name)].Snapshot(ctx)
	}
	return expected
}

func (c *cluster) awaitCheck(what string, check func(context.Context) error) {
	c.t.Helper()
	ctx := c.t.Context()
	if err := daemon.Patience.Wait(ctx, what, func() error { return check(ctx) }); err != nil {
		c.t.Fatal(err)
	}
}

// holder returns the node that has announced an address last; nil if none does.
func (c *cluster) holder(a netip.Addr) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	if all := c.holders[a]; len(all) > 0 {
		return all[len(all)-1]
	}
	return nil
}

// forbid fails the test if an address is announced from now on.
func (c *cluster) forbid(a netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forbidden = a
	if len(c.holders[a]) > 0 {
		c.t.Errorf("%s announces %s, want no node to", c.holders[a][0].name, a)
	}
}

// awaitHolder waits until one of the nodes announces an address.
func (c *cluster) awaitHolder(a netip.Addr, among ...*member) (holder *member) {
	c.t.Helper()
	daemon.Eventually(c.t, "a holder of "+a.String(), func() bool { holder = c.holder(a); return slices.Contains(among, holder) })
	return holder
}

func (c *cluster) timing() string {
	if c.stopTime > 0 {
		return "stop-time: " + c.stopTime.String()
	}
	return "lease: " + c.lease.String()
}

func (m *member) writeConfig() {
	var peers, voters []string
	for _, o := range m.cluster.members {
		peers = append(peers, fmt.Sprintf("%s: %q", o.name, o.peer))
		if slices.Contains(m.cluster.voters, o.name) {
			voters = append(voters, fmt.Sprintf("%s: %q", o.name, o.vote))
		}
	}
	if device := m.cluster.device; device != "" {
		voters = append(voters, "lun: {device: "+device+"}")
	}
	for name, at := range m.cluster.witnesses {
		voters = append(voters, fmt.Sprintf("%s: %q", name, at))
	}
	quorum := ""
	if voters != nil {
		quorum = "quorum: {" + m.cluster.timing() + ", voters: {" + strings.Join(voters, ", ") + "}}"
	}
	if m.cluster.tolerance > 0 {
		quorum += "\ntolerance: " + m.cluster.tolerance.String()
	}
	text := fmt.Sprintf(`cluster: main
node: {name: %[1]s}
routing: {mode: connected}
peers: {%[2]s}
%[3]s
paths: {run: %[4]s/run, state: %[4]s/state, pki: %[5]s}
services:
%[6]s`, m.name, strings.Join(peers, ", "), quorum, m.Dir, m.pki, m.services)
	if m.cluster.shared {
		text = "shared: true\n" + text
	}
	if err := os.WriteFile(m.ConfigPath(), []byte(text), 0o600); err != nil {
		m.cluster.t.Fatal(err)
	}
}

func (m *member) start() {
	m.writeConfig()
	m.startAsConfigured()
}

// startAsConfigured starts the server or witness with the file that it has.
func (m *member) startAsConfigured() {
	c := m.cluster
	c.mu.Lock()
	c.installed[m.Host] = m
	c.mu.Unlock()
	if err := m.Start(); err != nil {
		c.t.Fatal(err)
	}
}

// await waits until the node's snapshot satisfies a condition.
func (m *member) await(what string, ok func(*api.Snapshot) bool) {
	t := m.cluster.t
	t.Helper()
	daemon.Eventually(t, what+" on "+m.name, func() bool {
		s, err := m.Snapshot(t.Context())
		return err == nil && ok(&s)
	})
}
