//go:build lab

// Package shared tests the shared configuration with real processes, partitions and mirrors, through srrctl.
package shared

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/identity"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/ledger"
	"srr/lab/poll"
	"srr/lab/statuscheck"
)

func TestMain(m *testing.M) { labtest.Main(m) }

const (
	n1, n2, n3 = "n1", "n2", "n3"
	preferN1   = "per-node: {n1: {preference: 200}}"
)

// Exit codes of a change.
const (
	refused = 4
	failing = 5 // committed, but not in force on a server
)

// ospfLAN is a topology with OSPF whose peer links need no route. In the others, they use the router IDs.
const ospfLAN = "ecmp"

var servers = []string{n1, n2, n3}

// bed is three servers that vote. The CA is created on n1.
type bed struct {
	labtest.Fixture
}

// newBed creates the network and the certificates, and starts no srrd.
func newBed(t *testing.T, topology string) *bed {
	t.Helper()
	t.Parallel() // it mostly waits
	b := &bed{labtest.Up(t, labtest.Options{
		Topology: topology, Timers: "hello", Timeout: 10 * time.Minute, Poll: poll.Policy{Timeout: 90 * time.Second, Interval: 100 * time.Millisecond},
	})}
	b.Diagnose = diagnose
	_, err := cluster.Certify(b.Lab, servers...)
	b.Must(err)
	b.Must(os.Rename(b.Lab.Path(n1, "ca"), b.pki(n1, identity.DirCA)))
	return b
}

// newSharedBed starts a shared cluster without services.
func newSharedBed(t *testing.T, topology string) *bed {
	t.Helper()
	b := newBed(t, topology)
	for _, host := range servers {
		b.configure(host, "shared: true\n")
		b.start(host, labtest.Built("srrd"))
	}
	b.Must(b.Lab.WaitReady(b.Ctx))
	b.awaitSettled()
	b.awaitSuccess(n1, "cluster", "enable", "--yes")
	b.awaitCurrent(servers...)
	return b
}

func diagnose(f *labtest.Fixture) string {
	var text strings.Builder
	for _, host := range servers {
		for _, command := range []string{"status", "config history"} {
			out, _ := f.Srrctl(host, strings.Fields(command)...)
			fmt.Fprintf(&text, "%s: %s\n%s\n", host, command, out)
		}
	}
	return text.String()
}

func (b *bed) pki(host string, file ...string) string {
	return filepath.Join(b.Lab.Path(host, "pki"), filepath.Join(file...))
}

// configure writes srr.yaml, which ends with more.
func (b *bed) configure(host, more string) {
	b.Helper()
	var members []string
	node := "node: {name: " + host + ", heartbeat: 1s}\n" // a busy machine must cause no failover
	for _, n := range b.Lab.Topology().Hosts() {
		address := n.RouterID
		if b.Lab.Topology().Name == ospfLAN {
			address = n.Links[0].Addr.Addr()
		}
		if slices.Contains(servers, n.Name) {
			members = append(members, fmt.Sprintf("%s: %s", n.Name, address))
		}
		if n.Name == host && !b.Lab.Topology().Plain {
			node = fmt.Sprintf("node: {name: %s, router-id: %s}\n", host, n.RouterID) +
				"medium: {ospf-api: \"127.0.0.1:2607\", opaque-type: 222, signatures: require}\nrouting: {frr: {vty: /run/frr, min-arrival: 0s}}\n"
		}
	}
	text := fmt.Sprintf("cluster: lab\n%speers: {%s}\nquorum: {voters: {%[2]s}}\nconsole: {listen: \"0.0.0.0:8443\"}\npaths: {state: %s, run: /run/srr, pki: %s}\n",
		node, strings.Join(members, ", "), b.Lab.Path(host, "state"), b.pki(host))
	b.Must(os.MkdirAll(b.Lab.Path(host, "state"), 0o700), os.WriteFile(b.Lab.Path(host, "srr.yaml"), []byte(text+more), 0o600))
}

// start runs srrd through a symbolic link, so that install followed by restart is an upgrade.
func (b *bed) start(host, program string) {
	b.Helper()
	file, link := b.Lab.Path(host, "srr.yaml"), b.install(host, program)
	b.Must(b.Lab.StartDaemon(host, lab.Daemon{
		Argv: []string{link, "--config", file}, StopPost: []string{link, "cleanup", "--config", file}, Restart: 100 * time.Millisecond,
	}))
}

func (b *bed) install(host, program string) (link string) {
	b.Helper()
	link = b.Lab.Path(host, "srrd")
	b.Must(os.RemoveAll(link), os.Symlink(program, link))
	return link
}

// restart ends srrd on all hosts at once, and waits for the next ones. systemd restarts with SIGQUIT.
func (b *bed) restart(signal syscall.Signal, hosts ...string) {
	b.Helper()
	var old []lab.Process
	for _, host := range hosts {
		p, running := b.Lab.DaemonProcess(host)
		old = append(old, p)
		if !running {
			b.Fatalf("srrd does not run on %s", host)
		}
		b.Must(p.Signal(signal))
	}
	for i, host := range hosts {
		b.Eventually("the next srrd on "+host, func() bool { return !old[i].Alive() && b.snapshot(host).Gate.State == api.GateOpen })
	}
}

func (b *bed) request(ctx context.Context, host string) (api.Snapshot, error) {
	c := client.New(b.Lab.Path(host, "run/srr/srrd.sock"))
	defer c.Close()
	return c.Snapshot(ctx)
}

// snapshot is empty if srrd does not respond.
func (b *bed) snapshot(host string) *api.Snapshot {
	s, _ := b.request(b.Ctx, host)
	return &s
}

// instance returns a host's own instance of a service; it is empty if there is none.
func (b *bed) instance(host, service string) *api.Instance {
	s := b.snapshot(host)
	if svc, err := s.FindService(service); err == nil && svc.On(s.RouterID) != nil {
		return svc.On(s.RouterID)
	}
	return &api.Instance{}
}

func (b *bed) awaitRunning(host, service string) {
	b.Helper()
	b.Eventually(service+" on "+host, func() bool { return b.instance(host, service).State == "active/started" })
}

// awaitSettled waits until the three servers have settled, with these services running.
func (b *bed) awaitSettled(services ...string) {
	b.Helper()
	c := statuscheck.Cluster{Servers: servers, Services: services, Voters: len(servers), Snapshot: b.request}
	b.Retry("a settled cluster", func() error { return c.Settled(b.Ctx) })
}

// awaitCurrent waits until the hosts have applied the same revision, know that of each other, and have no steps left.
func (b *bed) awaitCurrent(hosts ...string) (head api.RevisionRef) {
	b.Helper()
	c := statuscheck.Cluster{Servers: hosts, Snapshot: b.request}
	b.Retry("one revision on "+strings.Join(hosts, ", "), func() error { return c.RevisionApplied(b.Ctx) })
	s, err := b.request(b.Ctx, hosts[0])
	b.Must(err)
	return s.Shared.Revision
}

// cut silently disconnects a host that has one link, or reconnects it.
func (b *bed) cut(host string, off bool) { b.Must(b.Lab.Drop(host, "eth0", off)) }

// run runs srrctl, which must succeed.
func (b *bed) run(host string, args ...string) string {
	b.Helper()
	return b.ExpectSrrctl(host, 0, "", args...)
}

// awaitSuccess repeats a command that is refused until the host has heard from the others.
func (b *bed) awaitSuccess(host string, args ...string) {
	b.Helper()
	b.Retry(fmt.Sprintf("srrctl %s on %s", strings.Join(args, " "), host), func() error {
		if out, code := b.Srrctl(host, args...); code != 0 {
			return fmt.Errorf("exit %d: %s", code, out)
		}
		return nil
	})
}

// change runs a command that changes the cluster, and must succeed.
func (b *bed) change(host string, args ...string) (result api.SharedResult) {
	b.Helper()
	cmd := labtest.SrrctlCommand(b.Ctx, b.Lab, host, append(args, "--yes", "--output", "json")...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("srrctl %s on %s: %v: %s%s", strings.Join(args, " "), host, err, out, &stderr)
	}
	b.Must(json.Unmarshal(out, &result))
	return result
}

// file writes definitions of services to a new file.
func (b *bed) file(services ...string) string {
	b.Helper()
	path := filepath.Join(b.TempDir(), "services.yaml")
	b.Must(os.WriteFile(path, []byte("services:\n"+strings.Join(services, "")), 0o600))
	return path
}

// ledgerService defines a service that records each of its runs, with further keys.
func (b *bed) ledgerService(name string, keys ...string) string {
	keys = append(keys, fmt.Sprintf("run: [%q, %q]", b.Lab.LedgerProgram(), b.ledgerFile(name)))
	return "  " + name + ":\n    " + strings.Join(keys, "\n    ") + "\n"
}

func (b *bed) ledgerFile(name string) string { return b.Lab.Path("cl", name+".ledger") }

// runs waits until a ledger service writes, and returns all its runs.
func (b *bed) runs(name string) (h ledger.History) {
	b.Helper()
	since := ledger.Now()
	b.Retry(name+" to write", func() error {
		f, err := os.Open(b.ledgerFile(name))
		if err != nil {
			return err
		}
		defer f.Close()
		if h, err = ledger.Read(f); err == nil && h.Last().Last < since {
			err = fmt.Errorf("its runs: %s", h)
		}
		return err
	})
	if h.Overlaps() > 0 {
		b.Fatalf("%s ran twice: %s", name, h)
	}
	return h
}

// settle waits until ledger services have settled on their preferred host, and forgets their earlier runs: another host
// may have been the first to offer them.
func (b *bed) settle(host string, names ...string) {
	b.Helper()
	b.awaitSettled(names...)
	for _, name := range names {
		b.awaitRunning(host, name)
		b.Must(os.Truncate(b.ledgerFile(name), 0))
		b.runs(name)
	}
}

// requireOneRun fails unless each ledger service still has the process that it had at settle.
func (b *bed) requireOneRun(when string, names ...string) {
	b.Helper()
	for _, name := range names {
		if h := b.runs(name); len(h) != 1 {
			b.Fatalf("%s: %s was restarted: %s", when, name, h)
		}
	}
}
