package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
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
	"srr/internal/base/cgroup/cgrouptest"
	"srr/internal/config"
	"srr/internal/daemon"
	"srr/internal/daemon/network"
	"srr/internal/daemon/subsystem"
	"srr/internal/fencing/enforcer"
	"srr/internal/fencing/watchdog"
	"srr/internal/lease"
	"srr/internal/pki/pkitest"
	"srr/internal/routing"
	"srr/internal/routing/address/addresstest"
	"srr/internal/transport/porttest"
	"srr/lab/statuscheck"
)

// This file has the in-process cluster: real daemons with real votes, peers, certificates and state files on
// loopback. Only the kernel, the control groups and the enforcer are replaced, so it needs no root.

// cluster is a set of daemons.
type cluster struct {
	t         testing.TB
	pki       *pkitest.PKI
	members   []*member
	voters    []string                  // quorum.voters
	device    string                    // of the storage witness lun in quorum.voters; empty: there is none
	witnesses map[string]netip.AddrPort // the witness hosts in quorum.voters
	lease     time.Duration
	shared    bool // the members have opted in
	ospf      bool // the medium is an ospfd that does not run

	mu        sync.Mutex
	forbidden netip.Addr                    // must not be announced
	holders   map[netip.Addr]*member        // of each announced address
	onSet     func(*member, []routing.Want) // called with mu held when a node sets its addresses
}

// member is one node of a cluster.
type member struct {
	*client.Client
	cluster    *cluster
	name, dir  string
	pki        string
	peer, vote netip.AddrPort
	services   string // the section of its configuration
	daemon     *daemon.Daemon
	enforcer   *fakeEnforcer
	storage    storagePath
	announcer  *cloud
	stop       context.CancelFunc
	ended      chan struct{}
	err        error // of Run
}

// newCluster configures n1 to nN, of which the first three vote. It starts none.
func newCluster(t testing.TB, size int, services string) *cluster {
	c := &cluster{t: t, pki: pkitest.New(t, "main"), voters: []string{"n1", "n2", "n3"}, lease: 10 * time.Second, holders: map[netip.Addr]*member{}}
	root, err := os.MkdirTemp("", "srr") // short, for the sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	for i := range size {
		m := &member{cluster: c, name: fmt.Sprint("n", i+1), services: services}
		own := netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
		m.dir, m.peer, m.vote = filepath.Join(root, m.name), porttest.ReserveAt(t, own), porttest.ReserveAt(t, own)
		m.pki = c.pki.Node(m.name, config.Peer{Address: m.peer}.RouterID())
		c.members = append(c.members, m)
	}
	return c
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

// holder returns the node that announces an address; nil if none does.
func (c *cluster) holder(a netip.Addr) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.holders[a]
}

// forbid fails the test if an address is announced from now on.
func (c *cluster) forbid(a netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forbidden = a
}

// awaitHolder waits until one of the nodes announces an address.
func (c *cluster) awaitHolder(a netip.Addr, among ...*member) (holder *member) {
	c.t.Helper()
	daemon.Eventually(c.t, "a holder of "+a.String(), func() bool { holder = c.holder(a); return slices.Contains(among, holder) })
	return holder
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
		quorum = "quorum: {lease: " + m.cluster.lease.String() + ", voters: {" + strings.Join(voters, ", ") + "}}"
	}
	medium := "}"
	if m.cluster.ospf {
		medium = fmt.Sprintf(", router-id: %s}\nmedium: {api-filter: none, ospf-api: %q}", m.peer.Addr(), porttest.Reserve(m.cluster.t))
	}
	text := fmt.Sprintf(`cluster: main
node: {name: %[1]s%[7]s
peers: {%[2]s}
%[3]s
join: {when-cut-off: start}
routing: {frr: {protocol: bgp, vty: %[4]s/frr}}
paths: {run: %[4]s/run, state: %[4]s/state, pki: %[5]s}
services:
%[6]s`, m.name, strings.Join(peers, ", "), quorum, m.dir, m.pki, m.services, medium)
	if m.cluster.shared {
		text = "shared: true\n" + text
	}
	if err := errors.Join(os.MkdirAll(m.dir, 0o700), os.WriteFile(filepath.Join(m.dir, "srr.yaml"), []byte(text), 0o600)); err != nil {
		m.cluster.t.Fatal(err)
	}
}

func (m *member) start() {
	m.writeConfig()
	m.startAsConfigured()
}

// startAsConfigured starts the daemon with the file that it has.
func (m *member) startAsConfigured() {
	t := m.cluster.t
	m.enforcer = &fakeEnforcer{}
	d, err := daemon.New(t.Context(), daemon.Options{
		Config: filepath.Join(m.dir, "srr.yaml"), Software: "test", Log: slog.New(slog.NewTextHandler(t.Output(), nil)).With("on", m.name),
		Platform:   &daemon.Platform{Kernel: &addresstest.Kernel{}, Groups: cgrouptest.Plain(t), Enforcer: m.enforcer, Storage: m.startStorageWorker},
		Extensions: []func(subsystem.Host, *network.Network) subsystem.Subsystem{m.newCloud},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	m.daemon, m.stop, m.ended, m.Client = d, stop, ended, client.New(filepath.Join(m.dir, "run", "srrd.sock"))
	go func() {
		defer close(ended)
		m.err = d.Run(ctx)
	}()
	t.Cleanup(func() {
		stop()
		<-ended
	})
}

// wait returns the result of Run.
func (m *member) wait() error {
	select {
	case <-m.ended:
	case <-time.After(time.Minute):
		m.cluster.t.Fatalf("%s has not exited", m.name)
	}
	return m.err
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

// fakeEnforcer acknowledges every list, and kills nothing.
type fakeEnforcer struct {
	mu        sync.Mutex
	deadlines map[string]lease.Deadlines
	units     []enforcer.Unit

	watchdog      watchdog.Settings
	watchdogFault string
	starved       bool // the watchdog is not fed
}

func (e *fakeEnforcer) Set(units []enforcer.Unit) <-chan error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.deadlines, e.units = map[string]lease.Deadlines{}, units
	for _, u := range units {
		e.deadlines[u.Name] = u.At
	}
	acknowledged := make(chan error, 1)
	acknowledged <- nil
	return acknowledged
}

func (e *fakeEnforcer) Renew(unit string, at lease.Deadlines) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.deadlines[unit] = at
}

func (e *fakeEnforcer) Deadlines(unit string) lease.Deadlines {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.deadlines[unit]
}

func (e *fakeEnforcer) enforces(a netip.Addr) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.units, func(u enforcer.Unit) bool { return slices.Contains(u.Addresses, a) && u.At.Kill != 0 })
}

func (e *fakeEnforcer) SetWatchdog(s watchdog.Settings) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.watchdog = s
}

func (e *fakeEnforcer) Watchdog() watchdog.Status {
	e.mu.Lock()
	defer e.mu.Unlock()
	armed := len(e.units) > 0 && e.watchdogFault == ""
	return watchdog.Status{Settings: e.watchdog, Armed: armed, Feeding: armed && !e.starved, Fault: e.watchdogFault}
}

func (*fakeEnforcer) ExpectRestart() {}

func (*fakeEnforcer) Close() error { return nil }
