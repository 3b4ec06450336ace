package daemon_test

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

// seat is the argument of node add.
func (m *member) seat() string { return fmt.Sprintf("%s=%s,%d", m.name, m.peer, m.vote.Port()) }

// finish repeats a command while it is pending.
func (m *member) finish(c api.SharedChange) (result api.SharedResult) {
	m.cluster.t.Helper()
	daemon.Eventually(m.cluster.t, "the end of "+c.Do, func() bool { result = m.change(c); return !result.Pending })
	return result
}

// srrctl runs a command that sets this host up.
func (m *member) srrctl(args ...string) (output string, ok bool) {
	output, code := m.Srrctl(append(args, "--no-start", "--dir", m.pki, "--config", m.ConfigPath())...)
	return output, code == 0
}

// setUp runs srrctl, and confines the srr.yaml that it writes to the test's directory.
func (m *member) setUp(args ...string) {
	t, path := m.cluster.t, m.ConfigPath()
	t.Helper()
	if out, ok := m.srrctl(args...); !ok {
		t.Fatalf("%s on %s: %s", args[0], m.name, out)
	}
	written, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("%s  run: %s/run\n  state: %[2]s/state\n", written, m.Dir)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// join runs the line of a result, and starts the server. From then on, a change may need its confirmation.
func (m *member) join(result api.SharedResult) *member {
	m.cluster.t.Helper()
	m.setUp("join", strings.TrimPrefix(result.Join, "srrctl join "))
	m.startAsConfigured()
	daemon.Eventually(m.cluster.t, "the peer port of "+m.name, func() bool { return m.cluster.accepts(m.peer) })
	return m
}

// accepts reports whether the client can connect to a port.
func (c *cluster) accepts(at netip.AddrPort) bool {
	p := c.Client.Spawn()
	defer p.Kill()
	_, err := p.Dial(c.t.Context(), &net.Dialer{Timeout: time.Second}, "tcp", at.String())
	return err == nil
}

// awaitVoters waits until no steps remain, and exactly these voters respond and are recorded in the history.
func (m *member) awaitVoters(names ...string) {
	m.cluster.t.Helper()
	m.await("the voters "+strings.Join(names, ", "), func(s *api.Snapshot) bool {
		return s.Shared != nil && len(s.Shared.Steps) == 0 && s.Quorum != nil && s.Quorum.Set > 0 && len(s.Quorum.Voters) == len(names) &&
			!slices.ContainsFunc(s.Quorum.Voters, func(v api.Voter) bool { return v.Fault != "" || !slices.Contains(names, v.Name) }) &&
			!slices.ContainsFunc(s.Shared.Members, func(x api.SharedMember) bool { return x.Voter != slices.Contains(names, x.Name) })
	})
}

func (m *member) awaitAlarm(part string) {
	m.cluster.t.Helper()
	m.await("the alarm "+part, func(s *api.Snapshot) bool {
		return slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool { return strings.Contains(a.Text, part) })
	})
}

// foundCluster starts a shared cluster of one server, as srrd init --shared does.
func foundCluster(t *testing.T) *cluster {
	c := newCluster(t, 1, "")
	m := c.members[0]
	c.shared, c.voters, m.pki = true, nil, filepath.Join(m.Dir, "pki")
	trust := &history.Trust{Members: []history.Member{{Name: m.name, RouterID: config.Peer{Address: m.peer}.RouterID(), Peer: m.peer, Vote: m.vote}}}
	if err := setup.Found(m.pki, sharedconfig.Root{Cluster: "main", Author: m.name, Trust: trust}, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	c.start()
	return c
}

func (m *member) awaitCA() {
	m.cluster.t.Helper()
	daemon.Eventually(m.cluster.t, "the CA on "+m.name, func() bool { return ca.Stamp(filepath.Join(m.pki, identity.DirCA)) != "" })
}
