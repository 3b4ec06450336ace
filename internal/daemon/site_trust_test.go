package daemon_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"srr/internal/daemon"
	"srr/internal/daemon/daemontest"
	"srr/internal/pki/pkitest"
)

// changeCA gives a server the certificates of another CA.
func (s *site) changeCA(v *server) {
	foreign := pkitest.New(s.T, "main").Node(v.name, v.peer().RouterID())
	s.must(os.RemoveAll(v.pki))
	s.must(os.Rename(foreign, v.pki))
}

// distrust is changeCA, and waits until TLS fails between the server and a peer.
func (s *site) distrust(v *server) {
	s.changeCA(v)
	daemon.Eventually(s.T, "a TLS error on "+v.name, func() bool {
		snapshot, err := v.API.Snapshot(s.T.Context())
		return err == nil && hasAlarm(&snapshot, "certificate")
	})
}

// TestTLSErrorIsNoDeath: whichever node is rejected, the service stays where it is, even if a standby reboots then.
func TestTLSErrorIsNoDeath(t *testing.T) {
	for name, c := range map[string]struct {
		servers, rejected int
		afterReboot       time.Duration
	}{
		"one of two":          {servers: 2, rejected: 0, afterReboot: 70 * time.Second},
		"the holder of three": {servers: 3, rejected: 0, afterReboot: settleTime},
		"a standby of three":  {servers: 3, rejected: 1, afterReboot: settleTime},
	} {
		runVirtual(t, name, func(t *testing.T) {
			web := programOn(0)
			s := startServers(t, c.servers, web)
			defer s.forbidStarts(web)()
			s.distrust(s.servers[c.rejected])
			s.expect(web, 20*time.Second, "[n1]")
			s.reboot(s.servers[1])
			s.expect(web, c.afterReboot, "[n1]")
		})
	}
}

// TestTakeoverBesideARejectedNode: the nodes that are connected carry on, and the third one starts nothing.
func TestTakeoverBesideARejectedNode(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		web := programOn(0)
		s := startServers(t, 3, web)
		starts := s.countStarts(web)
		s.changeCA(s.servers[1])
		// Known fault: without the reboot n2 may lose n1 before n3, claim the service, and start it when n1 fails.
		s.reboot(s.servers[1])
		s.play(10 * time.Second)
		s.servers[0].Host.PowerOff()
		s.expect(web, 2*time.Second, "[] [n3]")
		s.expect(web, 20*time.Second, "[n3]")
		if n := starts.Load(); n != 1 {
			t.Errorf("the service has started %d times, want once", n)
		}
	})
}

func TestTakeoverFromAnUntrustedHolder(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*server)
		within time.Duration
	}{
		"its host dies": {end: func(v *server) { v.Host.PowerOff() }, within: 2 * time.Second},
		"its srrd ends": {end: (*server).Kill, within: 11 * time.Second}, // a TLS error counts for 10 s
	} {
		runVirtual(t, name, func(t *testing.T) {
			s := startServers(t, 2, vip)
			s.distrust(s.servers[0])
			s.expect(vip, 20*time.Second, "[n1]")
			c.end(s.servers[0])
			s.expectAfter(vip, c.within, s.servers[1])
		})
	}
}

// awaitsOperator does not fail over from a host that is reachable while its srrd is silent.
var awaitsOperator = siteService{name: "web", number: 81, keys: "exec: /bin/true, dead-after: 0s"}

const (
	// revocationGrace is how long a revoked or removed peer has to stop its services.
	revocationGrace = 10 * time.Second
	// revocationDelay covers reading the CRL, and verifying the open connections again.
	revocationDelay = 6 * time.Second
)

// TestRevokedHolderBlocksNothing: the service fails over, and a blank host with the same address is accepted afterwards.
func TestRevokedHolderBlocksNothing(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, awaitsOperator)
		n1, n2 := s.servers[0], s.servers[1]
		allow := s.forbidStarts(awaitsOperator)
		s.pki.Revoke("node/n1", n2.pki)
		s.play(revocationGrace)
		allow()
		s.expectAfter(awaitsOperator, revocationDelay, n2)

		n1.Host.PowerOff()
		n1.Node = n1.Reinstalled()
		s.install(n1)
		s.expectAfter(awaitsOperator, 15*time.Second, n1)
	})
}

// unlist removes a server from the peers of the others, by a reload.
func (s *site) unlist(removed *server) {
	rest := slices.DeleteFunc(slices.Clone(s.servers), func(v *server) bool { return v == removed })
	for _, v := range rest {
		s.writeConfig(v, rest)
		s.must(v.Daemon().Reload(s.T.Context()))
	}
}

// TestRemovedHolder: the service stays on a removed node while that runs, and fails over as usual.
func TestRemovedHolder(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		web := programOn(0)
		s := startServers(t, 3, web)
		allow := s.forbidStarts(web)
		s.unlist(s.servers[0])
		s.expect(web, 2*revocationGrace, "[n1]")
		allow()
		s.servers[0].Host.PowerOff()
		s.expect(web, 2*time.Second, "[] [n2]")
	})
}

// TestRemovedSilentHolder: a hold that never expires outlasts the removal, until the node is revoked.
func TestRemovedSilentHolder(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, awaitsOperator)
		n1, n2 := s.servers[0], s.servers[1]
		allow := s.forbidStarts(awaitsOperator)
		n1.Kill()
		s.unlist(n1)
		s.play(2 * revocationGrace)
		allow()
		s.pki.Revoke("node/n1", n2.pki)
		s.expectAfter(awaitsOperator, revocationDelay+revocationGrace, n2)
	})
}
