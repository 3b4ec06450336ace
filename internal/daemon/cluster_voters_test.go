package daemon_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/daemon"
)

// reloadFile writes the member's configuration, and waits until all of it is in force.
func (m *member) reloadFile() {
	t := m.cluster.t
	t.Helper()
	m.writeConfig()
	daemon.Eventually(t, "the reload of "+m.name, func() bool { return m.Daemon().Reload(t.Context()) == nil })
}

// TestVotersByReload: a cluster without voters gets them together with a strict service. Then a fourth node becomes a
// voter, and counts. No daemon restarts.
func TestVotersByReload(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 4, "  dns: {addresses: [198.51.100.2], activate: disabled}\n")
		n1, n2, n3, n4 := c.members[0], c.members[1], c.members[2], c.members[3]
		for _, m := range c.members {
			m.writeConfig()
			path := m.ConfigPath()
			text, err := os.ReadFile(path)
			if err == nil {
				err = os.WriteFile(path, regexp.MustCompile(`(?m)^quorum:.*\n`).ReplaceAll(text, nil), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			m.startAsConfigured()
			m.await("no voters", func(s *api.Snapshot) bool { return s.Quorum == nil })
		}
		// The voter of n3 cannot be opened at first.
		obstacle := filepath.Join(n3.Dir, "state", "votes")
		if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		for _, m := range c.members {
			m.services += webService
			m.reloadFile()
		}
		n3.await("the alarm", func(s *api.Snapshot) bool { return hasAlarm(s, "quorum.voters is not in effect") })
		if err := os.Remove(obstacle); err != nil {
			t.Fatal(err)
		}
		n3.reloadFile()
		c.awaitHolder(webAddr, c.members...)

		c.voters = []string{"n1", "n2", "n4"}
		for _, m := range []*member{n1, n3, n4} { // n2 keeps its list
			m.reloadFile()
		}
		daemon.Eventually(t, "the change of the voters", func() bool {
			reply, err := n1.ChangeVoters(t.Context(), api.VoterChange{Old: "n3", New: "n4"})
			return err == nil && reply.Text == "the voters are now: n1, n2, n4"
		})
		n4.await("three voters", func(s *api.Snapshot) bool {
			return s.Quorum != nil && s.Quorum.Set == 2 && s.Quorum.Healthy() == 3 && !hasAlarm(s, "voter")
		})
		for _, m := range []*member{n3, n1} {
			m.Signal()
			if err := m.Wait(); err != nil {
				t.Error(err)
			}
		}
		c.awaitHolder(webAddr, n2, n4)
	})
}

// TestRenameWithID: the service changes its name and its address, so that only the ID relates both. The renamed nodes
// wait for the lease of the holder, and the epoch continues.
func TestRenameWithID(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		c.start()
		c.awaitSettled("web")
		holder := c.awaitHolder(webAddr, c.members...)
		epoch := func(m *member, name string) (epoch uint64) {
			m.await("the epoch of "+name, func(s *api.Snapshot) bool {
				if svc, err := s.FindService(name); err == nil && len(svc.Running()) > 0 {
					epoch = svc.Running()[0].Epoch
				}
				return epoch > 0
			})
			return epoch
		}
		rename := func(m *member) {
			if _, err := m.Do(t.Context(), api.Request{Verb: api.Deactivate, Service: "web"}); err != nil {
				t.Fatal(err)
			}
			m.services = "  www: {id: web, addresses: [198.51.100.2], exclusion: strict}\n"
			m.reloadFile()
		}
		before := epoch(holder, "web")
		for _, m := range c.except(holder) {
			rename(m)
		}
		daemon.Eventually(t, "a renamed node that waits for the lease", func() bool {
			if m := c.holder(dnsAddr); m != nil {
				t.Fatalf("%s runs www while %s runs web", m.name, holder.name)
			}
			return slices.ContainsFunc(c.except(holder), func(m *member) bool {
				s, err := m.Snapshot(t.Context())
				return err == nil && slices.ContainsFunc(s.Quorum.Leases, func(l api.Lease) bool { return l.Unit == "www" && l.Holder == holder.name })
			})
		})
		rename(holder)
		next := c.awaitHolder(dnsAddr, c.members...)
		if after := epoch(next, "www"); after <= before || c.holder(webAddr) != nil {
			t.Errorf("epoch %d after %d; web is on %v", after, before, c.holder(webAddr))
		}
	})
}
