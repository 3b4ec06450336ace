package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/clock"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/lease/votes"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/porttest"
)

// asDaemon is the environment variable that makes the test binary run as srrd.
const asDaemon = "SRRD_TEST_DAEMON"

func TestMain(m *testing.M) {
	if os.Getenv(asDaemon) != "" {
		os.Exit(execute())
	}
	os.Exit(m.Run())
}

// nobody is the user ID of the witnesses when the test runs as root.
const nobody = 65534

// host is a machine with a witness.
type host struct {
	t       *testing.T
	name    string
	dir     string
	address netip.AddrPort
	cmd     *exec.Cmd
	notify  *net.UnixConn // receives the sd_notify messages
	log     io.Writer     // nil: the test's output
}

// start runs srrd and waits until it reports readiness.
func (h *host) start() {
	h.t.Helper()
	h.cmd = exec.Command("/proc/self/exe", "--config", filepath.Join(h.dir, "srr.yaml"))
	h.cmd.Env = []string{asDaemon + "=1", "NOTIFY_SOCKET=" + filepath.Join(h.dir, "notify")}
	h.cmd.Stderr = cmp.Or(h.log, h.t.Output())
	if os.Geteuid() == 0 {
		h.cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	if err := h.cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.awaitNotify("READY=1")
}

// awaitNotify waits for an sd_notify message.
func (h *host) awaitNotify(what string) {
	h.t.Helper()
	_ = h.notify.SetReadDeadline(time.Now().Add(time.Minute))
	for b := make([]byte, 64); ; {
		n, err := h.notify.Read(b)
		if err != nil {
			h.t.Fatalf("%s does not say %s: %v", h.name, what, err)
		}
		if string(b[:n]) == what {
			return
		}
	}
}

func (h *host) end(s os.Signal) {
	h.t.Helper()
	_ = h.cmd.Process.Signal(s)
	if err := h.cmd.Wait(); err != nil && s != os.Kill {
		h.t.Errorf("%s: %v", h.name, err)
	}
}

// quorum queries the witness as srrctl does.
func (h *host) quorum() api.Quorum {
	h.t.Helper()
	c := client.New(filepath.Join(h.dir, "run", "srrd.sock"))
	defer c.Close()
	q, err := client.Get[api.Quorum](h.t.Context(), c, "quorum", nil)
	if err != nil {
		h.t.Fatal(err)
	}
	if _, err := c.Snapshot(h.t.Context()); err == nil || !strings.Contains(err.Error(), h.name+" is a witness") {
		h.t.Errorf("status: %v", err)
	}
	return q
}

// witnesses creates three machines, each with a minimal configuration and a certificate.
func witnesses(t *testing.T, pki *pkitest.PKI) (hosts []*host, voters []lease.Member) {
	t.Helper()
	root, err := os.MkdirTemp("", "srr-witness") // other users cannot access t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	var list []string
	for _, name := range []string{"w1", "w2", "w3"} {
		h := &host{t: t, name: name, dir: filepath.Join(root, name), address: porttest.Reserve(t)}
		hosts = append(hosts, h)
		voters = append(voters, lease.Member{Node: name, Address: h.address})
		list = append(list, fmt.Sprintf("%s: %q", name, h.address))
	}
	err = os.Chmod(root, 0o755)
	for _, h := range hosts {
		file := fmt.Sprintf("cluster: %s\nnode: {name: %s}\nquorum: {voters: {%s}}\npaths: {state: %s/state, run: %s/run, pki: %s/pki}\n",
			pki.Cluster, h.name, strings.Join(list, ", "), h.dir, h.dir, h.dir)
		err = errors.Join(err, os.Mkdir(h.dir, 0o755), os.CopyFS(filepath.Join(h.dir, "pki"), os.DirFS(pki.Node(h.name, 0))),
			os.Chmod(filepath.Join(h.dir, "pki", identity.FileNodeKey), 0o600), os.WriteFile(filepath.Join(h.dir, "srr.yaml"), []byte(file), 0o644))
		notify := filepath.Join(h.dir, "notify")
		var e error
		h.notify, e = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: notify, Net: "unixgram"})
		err = errors.Join(err, e)
		if os.Geteuid() == 0 {
			err = errors.Join(err, filepath.WalkDir(h.dir, func(path string, _ os.DirEntry, e error) error {
				return errors.Join(e, os.Lchown(path, nobody, nobody))
			}))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return hosts, voters
}

// leaseClient is a node that requests leases and does not vote.
type leaseClient struct {
	t        *testing.T
	mu       sync.Mutex
	proposer *lease.Proposer
	client   *votes.Client
}

func newLeaseClient(t *testing.T, id *identity.Store, voters []lease.Member) *leaseClient {
	c := &leaseClient{t: t, proposer: lease.NewProposer("n1", uint64(clock.SinceBoot()), lease.Set{Members: voters})}
	c.client = votes.NewClient("n1", nil, sockets.Host{}, id, func(_ context.Context, from string, answers []lease.Response) {
		for i := range answers {
			c.do(func() { c.proposer.HandleResponse(clock.SinceBoot(), from, &answers[i]) })
		}
	}, slog.New(slog.NewTextHandler(t.Output(), nil)))
	t.Cleanup(c.client.Close)
	return c
}

func (c *leaseClient) do(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	c.client.Send(c.proposer.Envelopes())
}

// await ticks the proposer until a condition holds.
func (c *leaseClient) await(what string, ok func() bool) {
	c.t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		done := false
		c.do(func() { c.proposer.Tick(clock.SinceBoot()); done = ok() })
		if done {
			return
		}
	}
	c.t.Fatalf("not within a minute: %s", what)
}

// TestWitnesses: an unprivileged srrd with a witness configuration votes. Two of three voters suffice for a lease, and
// a restarted voter keeps its state.
func TestWitnesses(t *testing.T) {
	pki := pkitest.New(t, "shop")
	hosts, voters := witnesses(t, pki)
	for _, h := range hosts {
		h.start()
		defer func() { h.end(syscall.SIGTERM) }()
	}
	c := newLeaseClient(t, pki.Store("n1", 1), voters)
	c.do(func() {
		if err := c.proposer.Change(clock.SinceBoot(), voters); err != nil {
			t.Fatal(err)
		}
	})
	c.await("a set of voters", func() bool { return c.proposer.Set().Version == 1 })
	if q := hosts[0].quorum(); q.Node != "w1" || !q.Witness || q.Set != 1 || len(q.Voters) != 3 || q.Voters[0].Fault+q.Voters[1].Fault+q.Voters[2].Fault != "" {
		t.Errorf("%+v", q)
	}

	hosts[2].end(os.Kill)
	var claim *lease.Claim
	c.do(func() {
		claim = c.proposer.Claim(clock.SinceBoot(), lease.ClaimSpec{Services: []string{"ledger"}, Length: 10 * time.Second})
	})
	c.await("the lease", func() bool { return claim.Held(clock.SinceBoot()) })
	if q := hosts[0].quorum(); q.Voters[2].Fault == "" || q.Voters[1].Fault != "" {
		t.Errorf("w3 is dead: %+v", q)
	}

	hosts[2].start()
	if q := hosts[2].quorum(); q.Set != 1 || q.Voters[2].Fault != "" {
		t.Errorf("after a restart: %+v", q)
	}
	hosts[1].end(os.Kill)
	c.do(func() { claim.Release(clock.SinceBoot()) })
	c.await("w1 and w3 take it back", func() bool { return claim.End() == lease.Released })
	hosts[1].start()
	hosts[1].awaitNotify("WATCHDOG=1")
	for _, h := range hosts {
		t.Logf("%s: %s", h.name, memory(h.cmd.Process.Pid))
	}
}

// TestNobodyReadsTheLog: srrd survives the exit of its log's reader, such as journald.
func TestNobodyReadsTheLog(t *testing.T) {
	hosts, _ := witnesses(t, pkitest.New(t, "shop"))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	r.Close()
	h := hosts[0]
	h.log = w
	h.start()
	h.end(syscall.SIGTERM)
}

// TestNoCertificate: check-config reports that a voter has no certificate.
func TestNoCertificate(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "srr.yaml")
	text := "cluster: shop\nnode: {name: pi}\nquorum: {voters: {n1: 10.0.0.1, n2: 10.0.1.1, pi: 192.0.2.10}}\npaths: {pki: " + dir + "}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := command()
	c.SetArgs([]string{"check-config", file})
	c.SetOut(t.Output())
	if err := c.Execute(); err == nil || !strings.Contains(err.Error(), "srrctl token pi") {
		t.Error(err)
	}
}

// memory returns the resident set size of a process.
func memory(pid int) string {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	var out []string
	for line := range strings.Lines(string(b)) {
		if strings.HasPrefix(line, "VmRSS") || strings.HasPrefix(line, "Rss") {
			out = append(out, strings.Join(strings.Fields(line), " "))
		}
	}
	return strings.Join(out, ", ")
}

// TestWitnessChangesNoVoters: the refusal says where to run the command.
func TestWitnessChangesNoVoters(t *testing.T) {
	hosts, _ := witnesses(t, pkitest.New(t, "shop"))
	h := hosts[0]
	h.start()
	defer h.end(syscall.SIGTERM)
	c := client.New(filepath.Join(h.dir, "run", "srrd.sock"))
	defer c.Close()
	if _, err := c.ChangeVoters(t.Context(), api.VoterChange{Old: "w2", New: "w2"}); err == nil || !strings.Contains(err.Error(), "on a server") {
		t.Error(err)
	}
}

// TestWitnessNamesItsUnit: a restart of srrd.service would stop the sandboxed unit and replace it.
func TestWitnessNamesItsUnit(t *testing.T) {
	hosts, _ := witnesses(t, pkitest.New(t, "shop"))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	h := hosts[0]
	h.log = w
	h.start()
	defer h.end(syscall.SIGTERM)
	if err := errors.Join(h.cmd.Process.Signal(syscall.SIGHUP), r.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(r)
	for lines.Scan() && !strings.Contains(lines.Text(), "systemctl") {
		t.Log(lines.Text())
	}
	if !strings.Contains(lines.Text(), "systemctl restart srr-witness") {
		t.Errorf("%q, %v", lines.Text(), lines.Err())
	}
}
