package daemon_test

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/daemon"
)

const (
	webService = "  web: {addresses: [198.51.100.1], exclusion: strict}\n"
	dnsService = "  dns: {addresses: [198.51.100.2], exclusion: strict}\n"
)

var webAddr, dnsAddr = netip.MustParseAddr("198.51.100.1"), netip.MustParseAddr("198.51.100.2")

func hasAlarm(s *api.Snapshot, text string) bool {
	return slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool { return strings.Contains(a.Text, text) })
}

func (c *cluster) except(m *member) []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(o *member) bool { return o == m })
}

// TestClusterLifecycle: start, reload, failover, return of the failed node, and shutdown.
func TestClusterLifecycle(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		c.start()
		c.awaitSettled("web")

		for _, m := range c.members {
			m.services += dnsService
			m.writeConfig()
			var commands sync.WaitGroup // They read the configuration while it is replaced.
			commands.Go(func() {
				_, _ = m.ChangeMirror(t.Context(), api.MirrorChange{Service: "web", Do: api.MirrorAdd, Node: "n2"})
			})
			commands.Go(func() { _, _ = m.ChangeVoters(t.Context(), api.VoterChange{Recover: true}) })
			commands.Go(func() { _, _ = m.Doctor(t.Context()) })
			if err := m.Daemon().Reload(t.Context()); err != nil {
				t.Error(err)
			}
			commands.Wait()
		}
		first := c.awaitHolder(dnsAddr, c.members...)

		first.Signal()
		if err := first.Wait(); err != nil {
			t.Errorf("after a signal: %v", err)
		}
		c.awaitHolder(webAddr, c.except(first)...)
		second := c.awaitHolder(dnsAddr, c.except(first)...)

		first.start()
		c.awaitSettled("web", "dns")
		if _, err := second.Do(t.Context(), api.Request{Verb: api.Shutdown}); err != nil {
			t.Fatal(err)
		}
		if err := second.Wait(); !errors.Is(err, daemon.ErrShutdown) {
			t.Errorf("after a shutdown: %v", err)
		}
		c.awaitHolder(dnsAddr, c.except(second)...)
	})
}

// TestClusterReplacesVoter: the new voter counts, so that the service survives the loss of two former ones.
func TestClusterReplacesVoter(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 4, webService)
		n1, n2, n3, n4 := c.members[0], c.members[1], c.members[2], c.members[3]
		n1.start()
		n2.start()
		n3.start()
		c.voters = []string{"n1", "n2", "n4"}
		n1.await("a quorum", func(s *api.Snapshot) bool { return s.Quorum.Reached })
		n4.start()
		daemon.Eventually(t, "the change of the voters", func() bool { // It is refused until n4 has bound its port.
			reply, err := n1.ChangeVoters(t.Context(), api.VoterChange{Old: "n3", New: "n4=" + n4.vote.String()})
			t.Log(reply, err)
			return err == nil && reply.Text == "the voters are now: n1, n2, n4"
		})
		n2.await("the alarm about quorum.voters", func(s *api.Snapshot) bool { return hasAlarm(s, "differs from the current voters") })
		n4.await("the new voters", func(s *api.Snapshot) bool { return s.Quorum.Reached && s.Quorum.Responding() == 3 })
		for _, m := range []*member{n3, n1} {
			m.Signal()
			if err := m.Wait(); err != nil {
				t.Error(err)
			}
		}
		c.awaitHolder(webAddr, n2, n4)
	})
}

// TestClusterRevokesHolder: one node gets the CRL. It spreads, and the revoked node loses its vote and its lease.
func TestClusterRevokesHolder(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		c.start()
		c.awaitSettled("web")
		revoked := c.awaitHolder(webAddr, c.members...)
		others := c.except(revoked)
		c.pki.Revoke("node/"+revoked.name, others[0].pki)
		c.awaitHolder(webAddr, others...)
		for _, m := range others {
			m.await("two voters", func(s *api.Snapshot) bool { return s.Quorum.Reached && s.Quorum.Responding() == 2 })
		}
	})
}

// TestPortsInUse: a vote or peer port that another program has bound raises an alarm, until that closes it.
func TestPortsInUse(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		m := c.members[0]
		var others []net.Listener
		for _, at := range []netip.AddrPort{m.vote, m.peer} {
			l, err := m.Host.Spawn().Listen(at)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			others = append(others, l)
		}
		m.start()
		for _, l := range others {
			text := l.Addr().String() + ": bind: address already in use"
			m.await(text, func(s *api.Snapshot) bool { return hasAlarm(s, text) })
			l.Close()
			m.await("the end of the alarm", func(s *api.Snapshot) bool { return !hasAlarm(s, text) })
		}
	})
}
