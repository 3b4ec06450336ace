package daemon_test

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon"
	"srr/internal/daemon/daemontest"
	"srr/internal/identity"
)

// TestRenewalOverPeerLinks: the CA host renews certificates that expire soon, without an operator or a restart, and their
// node stays trusted.
func TestRenewalOverPeerLinks(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 2, "  web: {addresses: [198.51.100.1], exclusion: strict, per-node: {n3: {preference: 200}}}\n")
		n3 := c.newHost("n3", 3)
		n3.services = c.members[0].services
		n3.pki = c.pki.NodeFor(n3.name, config.Peer{Address: n3.peer}.RouterID(), 20*time.Minute)
		c.members = append(c.members, n3)
		c.giveCA(c.members[0])
		c.start()
		c.awaitHolder(webAddr, n3)
		defer c.forbidInterruption(n3)()
		for _, file := range []string{identity.FileNode, identity.FileRecords} {
			daemon.Eventually(t, "the renewal of "+file, func() bool { return time.Until(n3.certificates(file)[0].NotAfter) > 24*time.Hour })
		}
		for _, m := range c.members {
			m.await("no alarm", func(s *api.Snapshot) bool { return len(s.Alarms) == 0 })
		}
		c.awaitSettled("web")
	})
}
