package daemon_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon"
	"srr/internal/identity"
	"srr/internal/service"
)

// addWitness makes a witness the third voter of two servers.
func (c *cluster) addWitness() *member {
	w := c.joinWitness()
	c.members[0].awaitVoters("n1", "n2", "w")
	return w
}

func (c *cluster) joinWitness() *member {
	w := c.newHost("w", 9)
	added := c.members[0].change(api.SharedChange{Do: api.SharedAddNode, New: "w=" + w.vote.String(), Witness: true})
	w.setUp("join", strings.TrimPrefix(added.Join, "srrctl join "))
	w.startAsConfigured()
	return w
}

// foundPair starts two servers.
func foundPair(t *testing.T) (c *cluster, n1, n2 *member) {
	c = foundCluster(t)
	n1, n2 = c.members[0], c.newHost("n2", 2)
	n2.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n2.seat()})).awaitCA()
	c.awaitCurrent(n1, n2)
	return c, n1, n2
}

func settings(text string, down ...string) api.SharedChange {
	return api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{{Name: "settings.yaml", Text: text}}, Down: down}
}

// TestSurvivorLacksDefinitions: n2 learns of a revision from the witness, and the only server with its text is lost.
func TestSurvivorLacksDefinitions(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		c.addWitness()
		db := func(preference int) string {
			return fmt.Sprintf("  db: {addresses: [10.71.100.9], exclusion: strict, preference: %d}\n", preference)
		}
		n1.change(applying(db(100) + "access: {viewers: [\"dns:eve\"]}\n"))
		n2.halt()
		lost := n1.change(applying(db(110), "n2"))
		n1.await("the revision on the witness", func(s *api.Snapshot) bool { return s.Shared.Member("w").Revision == lost.Revision })
		n1.halt()
		n2.startAsConfigured()
		n2.await("the way out", func(s *api.Snapshot) bool {
			return slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool {
				return a.Severity == api.Critical && strings.Contains(a.Advice, "srrctl config resolve --keep n2 --down n1")
			})
		})
		restriction := applying(db(100) + "access: {}\n")
		if result := n2.change(restriction); len(result.Diff) != 1 || n2.instance("db").State != service.Inactive.String() {
			t.Errorf("taking access away has replaced the lost definition: %+v", result)
		}
		resolve := api.SharedChange{Do: api.SharedResolve, Node: "n2"}
		n2.refused("behind", resolve)
		again := applying(db(110), "n1")
		again.DryRun = true
		if result := n2.change(again); !result.Changed || len(result.Warnings) != 0 {
			t.Errorf("the lost text is supplied again: %+v", result)
		}
		resolve.Down = []string{"n1"}
		if result := n2.change(resolve); len(result.Warnings) != 1 || len(result.Diff) != 0 {
			t.Errorf("%+v", result)
		}
		c.awaitHolder(dbAddress, n2)

		n1.startAsConfigured()
		c.awaitCurrent(n1, n2)
		if got := n1.instance("db").Preference; got != 100 {
			t.Errorf("n1 has the preference %d of the abandoned revision", got)
		}
	})
}

// TestStrictInTwoSteps: the guard remembers what an absent server has, also across a restart of the committing one.
func TestStrictInTwoSteps(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n3 := c.members[0], c.members[2]
		n1.change(applying("  job: {addresses: [203.0.113.1]}\n"))
		time.Sleep(10 * time.Second) // peers distrust the exit of a node that has been reachable for under 6 s
		n3.halt()
		n1.change(applying("  job: {addresses: [203.0.113.1], nodes: [n1, n2]}\n"))
		strict := applying("  job: {addresses: [203.0.113.1], nodes: [n1, n2], exclusion: strict}\n")
		n1.refused("majority", strict)
		n1.halt()
		n1.start()
		n1.await("the quorum", func(s *api.Snapshot) bool { return s.Quorum != nil && s.Quorum.Reached })
		n1.refused("majority", strict)
		n1.change(applying("  db: {addresses: [198.51.100.1], exclusion: strict}\n"))
		strict.Down = []string{"n3"}
		n1.change(strict)
	})
}

// TestFullDiskStartsNothingOutdated: the server remains a standby for the services that have not changed.
func TestFullDiskStartsNothingOutdated(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n3 := c.members[0], c.members[2]
		job := netip.MustParseAddr("203.0.113.1")
		n1.change(applying("  job: {addresses: [203.0.113.1], per-node: {n3: {preference: 200}}}\n  web: {addresses: [203.0.113.2], per-node: {n1: {preference: 200}}}\n"))
		n1.change(settings("access: {administrators: [\"dns:eve\"]}\n"))
		c.awaitHolder(job, n3)
		repair := n3.failWrites()
		n1.change(api.SharedChange{Do: api.SharedRemove, Names: []string{"job"}, Down: []string{"n3"}})
		n1.change(settings("access: {}\n", "n3"))
		c.awaitHolder(job, nil)
		n3.await("its own fault, and no other", func(s *api.Snapshot) bool {
			return s.Shared.Member("n3").State == api.MemberFailing && s.Shared.Member("n1").State == api.MemberCurrent
		})
		daemon.Eventually(t, "the end of the access", func() bool { return len(n3.Daemon().Config().Access) == 0 })
		if state := n3.instance("web").State; state != service.Stopped.String() {
			t.Errorf("web is %s on n3", state)
		}
		repair()
		c.awaitCurrent(c.members...)
	})
}

// TestAccessWaitsForNothing: neither for a majority, nor for a fault in another section.
func TestAccessWaitsForNothing(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		program := filepath.Join(t.TempDir(), "page")
		if err := os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		notify := "notify: [{command: [" + program + "]}]\n"
		n1.change(settings("access: {administrators: [\"dns:eve\"]}\n"))
		n2.halt()
		n1.change(settings("access: {administrators: [\"dns:eve\"]}\n"+notify, "n2"))
		if err := os.Remove(program); err != nil {
			t.Fatal(err)
		}
		n1.refused("majority", settings("access: {administrators: [\"dns:eve\", \"dns:bob\"]}\n"+notify))
		n1.change(settings(notify))
		n2.start()
		for _, m := range c.members {
			daemon.Eventually(t, "the end of the access on "+m.name, func() bool { return len(m.Daemon().Config().Access) == 0 })
		}
	})
}

// TestCanceledToken: a token of one server ends with a command on another.
func TestCanceledToken(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		n3 := c.newHost("n3", 3)
		add := api.SharedChange{Do: api.SharedAddNode, New: n3.seat()}
		for name, cancel := range map[string]func(){
			"a newer token": func() {},
			"node remove":   func() { n2.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3"}) },
		} {
			leaked := n1.change(add).Join
			cancel()
			n2.change(add)
			if out, ok := n3.srrctl("join", strings.TrimPrefix(leaked, "srrctl join ")); ok || !strings.Contains(out, "canceled") {
				t.Fatalf("after %s: %s", name, out)
			}
		}
		n3.join(n2.change(add)).awaitVoters("n1", "n2", "n3")
	})
}

// TestBackToTwoServers: the voters end with the third server, and form again with the next one.
func TestBackToTwoServers(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		n3, n4 := c.newHost("n3", 3), c.newHost("n4", 4)
		n3.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n3.seat()})).awaitVoters("n1", "n2", "n3")
		n1.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3"})
		n3.halt()
		for _, m := range []*member{n1, n2} {
			m.await("a plain pair", func(s *api.Snapshot) bool {
				return s.Quorum == nil && len(s.Alarms) == 0 && !s.NodeNamed(m.name).Has(api.FlagNoQuorum) && slices.Equal(s.Shared.Exposed, []string{"n3"})
			})
		}
		n2.halt()
		n2 = n2.reinstalled().join(n1.change(api.SharedChange{Do: api.SharedReplaceNode, Node: "n2"}))
		c.awaitCurrent(n1, n2)
		n4.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n4.seat()})).awaitVoters("n1", "n2", "n4")
		n1.change(applying(strictDB))
		c.awaitHolder(dbAddress, n1, n2, n4)

		n1.change(api.SharedChange{Do: api.SharedRotateCA})
		n1.finishRotation()
		n1.await("the end of the reminder", func(s *api.Snapshot) bool { return s.Shared.Exposed == nil })
	})
}

// TestFileStaysValid: a file is applied again after a rename and the replacement of a server.
func TestFileStaysValid(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		const web = "  web: {addresses: [203.0.113.1], nodes: [n1, n2], per-node: {n2: {preference: 200}}}\n"
		first := n1.change(applying(web + "  dns: {addresses: [203.0.113.2]}\n"))
		n1.change(api.SharedChange{Do: api.SharedRename, Names: []string{"web", "www"}})
		n2.halt()
		n4 := c.newHost("n4", 4)
		n4.join(n1.change(api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: n4.seat()}))
		c.awaitCurrent(n1, n4)
		for _, text := range []string{web, strings.Replace(web, "web", "www", 1)} {
			if result := n1.change(applying(text)); result.Changed || !strings.Contains(strings.Join(result.Warnings, " "), "n4 takes the place of n2") {
				t.Errorf("%q: %+v", text, result)
			}
		}

		n1.change(applying("  www: {addresses: [203.0.113.3]}\n  dns: {addresses: [203.0.113.4]}\n"))
		result := n1.change(api.SharedChange{Do: api.SharedRollback, Revision: fmt.Sprint(first.Revision.Number), Names: []string{"www"}})
		if len(result.Diff) != 1 || !strings.Contains(result.Diff[0].New, "id: web") {
			t.Errorf("the rollback of one service: %+v", result)
		}
		c.awaitHolder(netip.MustParseAddr("203.0.113.1"), n4)
	})
}

// TestChangeReportsAnOutage: the program of the new definition exits at once.
func TestChangeReportsAnOutage(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1 := c.members[0]
		n1.change(applying("  web: {addresses: [203.0.113.1]}\n"))
		n1.await("web", func(s *api.Snapshot) bool { return len(s.Services) == 1 && len(s.Services[0].Running()) == 1 })
		for _, step := range []struct {
			keys    string
			outages int
		}{{"scope: {area: 0}", 0}, {"run: [/bin/false]", 1}} {
			result := n1.change(applying("  web: {addresses: [203.0.113.1], " + step.keys + "}\n"))
			if len(result.Outages) != step.outages || result.Starting != nil {
				t.Errorf("%s: %+v", step.keys, result)
			}
		}
	})
}

// at gives the host the further address 192.0.2.N, and returns the argument of node address.
func (m *member) at(n byte) string {
	m.Uplink.AddAddress(m.cluster.LAN.Prefix(n))
	return fmt.Sprintf("%s=%s", m.name, m.cluster.LAN.Address(n))
}

// TestNodeAddress: the holder of a strict service and the witness move, and nothing restarts.
func TestNodeAddress(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		w := c.addWitness()
		n1.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict, per-node: {n2: {preference: 200}}}\n"))
		c.awaitHolder(dbAddress, n2)
		before := n1.starts("db") + n2.starts("db") // n1 starts it first if it reaches the voters before n2 does
		n1.change(api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{n2.at(12), w.at(19)}})
		hasMoved := func(s *api.Snapshot) bool {
			return s.Quorum != nil && s.Quorum.Responding() == 3 && len(s.Alarms) == 0 &&
				slices.ContainsFunc(s.Quorum.Voters, func(v api.Voter) bool { return strings.HasPrefix(v.Address, "192.0.2.12:") })
		}
		n1.await("the voters at their new addresses", hasMoved)
		if starts := n1.starts("db") + n2.starts("db"); starts != before {
			t.Errorf("db was restarted %d times", starts-before)
		}
		daemon.Eventually(t, "a certificate for the new address", func() bool {
			own := n2.certificates(identity.FileNode)
			return len(own) > 0 && own[0].VerifyHostname("192.0.2.12") == nil
		})
		n2.halt()
		w.halt()
		n2.startAsConfigured()
		w.startAsConfigured()
		n2.await("the voters after a restart", hasMoved)
		c.awaitHolder(dbAddress, n2)
	})
}

// TestRenumberInIsolation: each server is given the command while the other is unreachable at its former address.
func TestRenumberInIsolation(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		move := api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{n1.at(11), n2.at(12)}}
		n2.halt()
		n1.change(move)
		if !c.accepts(netip.AddrPortFrom(netip.MustParseAddr("192.0.2.11"), n1.peer.Port())) {
			t.Error("n1 does not listen at its new address when the command ends")
		}
		n1.halt()
		n1.startAsConfigured() // It no longer listens at its former address.
		n2.startAsConfigured()
		daemon.Eventually(t, "n1 at its new address", func() bool { return c.accepts(netip.AddrPortFrom(netip.MustParseAddr("192.0.2.11"), n1.peer.Port())) })
		if result := n2.change(move); result.Changed {
			t.Errorf("a second revision: %+v", result)
		}
		c.awaitCurrent(n1, n2)
		if applied, err := config.ReadShared(n2.pki); err != nil || applied.Members[1].RouterID.String() != "192.0.2.2" {
			t.Errorf("%+v, %v", applied, err)
		}
	})
}

// TestRestoreAtAnotherSite: no host has a former address.
func TestRestoreAtAnotherSite(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		n1.change(applying("  web: {addresses: [203.0.113.1]}\n"))
		if _, err := n1.Do(t.Context(), api.Request{Verb: api.Stop, Unit: "web", Confirmed: true}); err != nil {
			t.Fatal(err)
		}
		n1.await("the stop", func(s *api.Snapshot) bool { return s.Units[0].Stopped() })
		backup, err := n1.Daemon().Shared().Backup(t.Context())
		file := filepath.Join(t.TempDir(), "backup")
		if err != nil || os.WriteFile(file, backup, 0o600) != nil {
			t.Fatal("no usable backup: ", err)
		}
		n1.halt()
		n2.halt()
		if out, _ := n1.reinstalled().srrctl("cluster", "restore", file); !strings.Contains(out, "srrctl stop web") {
			t.Errorf("the stopped service is not listed:\n%s", out)
		}
		x1, x2 := n1.reinstalled(), c.newHost("n2", 102)
		x1.setUp("cluster", "restore", file, "--node", x1.at(101))
		x1.startAsConfigured()
		x2.join(x1.change(api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: x2.seat()}))
		c.awaitCurrent(x1, x2)
		c.awaitHolder(netip.MustParseAddr("203.0.113.1"), x1, x2)
	})
}

// TestResolveKeepsTheAddress: one branch has moved a server, and the other has taken access away.
func TestResolveKeepsTheAddress(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		n1.change(settings("access: {viewers: [\"dns:eve\"]}\n"))
		n2.halt()
		n1.change(settings("access: {}\n"))
		n1.halt()
		n2.startAsConfigured()
		n2.change(api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{n2.at(12)}, Down: []string{"n1"}})
		n1.startAsConfigured()
		n2.awaitAlarm("the history has 2 branches")
		if result := n2.change(api.SharedChange{Do: api.SharedResolve, Node: "n2", DryRun: true}); !strings.Contains(strings.Join(result.Warnings, " "), "dns:eve") {
			t.Errorf("no warning of the access: %+v", result)
		}
		n2.change(api.SharedChange{Do: api.SharedResolve, Node: "n1"})
		c.awaitCurrent(n1, n2)
		if n2, _ := n1.Daemon().Config().Peer("n2"); n2.Address.Addr().String() != "192.0.2.12" {
			t.Errorf("n2 is at %s", n2.Address)
		}
	})
}
