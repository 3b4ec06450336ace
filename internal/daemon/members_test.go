package daemon_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/daemon"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

const strictDB = "  db: {addresses: [10.71.100.9], exclusion: strict}\n"

var dbAddress = netip.MustParseAddr("10.71.100.9")

func (m *member) certificates(file string) []*x509.Certificate {
	certs, _ := identity.ReadCertificates(filepath.Join(m.pki, file)) // polled
	return certs
}

// awaitIssuer waits until the member accepts only the issuing CA of a server, and has a certificate of it.
func (m *member) awaitIssuer(of *member) {
	m.cluster.t.Helper()
	daemon.Eventually(m.cluster.t, "the new CA on "+m.name, func() bool {
		want, cas, own := of.certificates(identity.FileCA), m.certificates(identity.FileCA), m.certificates(identity.FileNode)
		return len(want) > 0 && len(cas) == 1 && len(own) > 0 && cas[0].Equal(want[0]) && own[0].CheckSignatureFrom(cas[0]) == nil
	})
}

// TestAddAndRemoveMembers: the third member founds the voters, and a later one fills the seat of a removed one.
func TestAddAndRemoveMembers(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := foundCluster(t)
		n1, n2, n3, n4 := c.members[0], c.newHost("n2", 2), c.newHost("n3", 3), c.newHost("n4", 4)
		n2.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n2.seat()})).awaitCA()
		add := api.SharedChange{Do: api.SharedAddNode, New: n3.seat()}
		first, second := n2.change(add), n2.change(add)
		if !first.Changed || second.Changed || first.Join == second.Join {
			t.Fatalf("%+v, then %+v", first, second)
		}
		if out, ok := n3.srrctl("join", strings.TrimPrefix(first.Join, "srrctl join ")); ok || !strings.Contains(out, "srrctl node replace") {
			t.Fatalf("the superseded token works, or the error lacks the remedy: %s", out)
		}
		n3.join(second).awaitVoters("n1", "n2", "n3")
		n3.change(applying(strictDB))
		c.awaitHolder(dbAddress, n1, n2, n3)

		n1.awaitVoters("n1", "n2", "n3")
		n1.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3"})
		c.awaitHolder(dbAddress, n1, n2)
		n1.awaitAlarm("the voter n3 is no longer a member")
		c.awaitCurrent(n1, n2)
		n1.await("the quorum", func(s *api.Snapshot) bool {
			if s.Quorum != nil && s.Quorum.Differs != nil {
				t.Errorf("the status asks for a correction of quorum.voters: %s", s.Quorum.Differs)
			}
			return s.Quorum != nil
		})
		n4.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n4.seat()})).awaitVoters("n1", "n2", "n4")
	})
}

// TestJoinOnTheWrongHost: the host lacks the address of the member whose token it redeems.
func TestJoinOnTheWrongHost(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := foundCluster(t)
		added := c.members[0].change(api.SharedChange{Do: api.SharedAddNode, New: "w=192.0.2.213", Witness: true})
		out, ok := c.newHost("w", 9).srrctl("join", strings.TrimPrefix(added.Join, "srrctl join "))
		if !ok || !strings.Contains(out, "expect w at 192.0.2.213, but this host does not have that address") {
			t.Errorf("join succeeds: %t, and prints:\n%s", ok, out)
		}
	})
}

// TestJoinOnAClone: the host still has the srr.yaml of its original.
func TestJoinOnAClone(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := foundCluster(t)
		n1 := c.members[0]
		clone := c.newHost("n2", 2)
		original, err := os.ReadFile(n1.ConfigPath())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(clone.ConfigPath(), original, 0o600); err != nil {
			t.Fatal(err)
		}
		added := n1.change(api.SharedChange{Do: api.SharedAddNode, New: clone.seat()})
		out, _ := clone.srrctl("join", strings.TrimPrefix(added.Join, "srrctl join "))
		if !strings.Contains(out, "the token is still valid") {
			t.Fatalf("want a refusal that keeps the token, got:\n%s", out)
		}
		if err := os.Remove(clone.ConfigPath()); err != nil {
			t.Fatal(err)
		}
		clone.join(added)
	})
}

// TestReplaceTheFounder: the host that has created the CA is destroyed, and reinstalled under its name.
func TestReplaceTheFounder(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2 := c.members[0], c.members[1]
		n2.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict, per-node: {n1: {preference: 200}}}\n"))
		c.awaitHolder(dbAddress, n1)
		replace := api.SharedChange{Do: api.SharedReplaceNode, Node: "n1"}
		n2.refused("member", replace)
		n1.halt()
		began := time.Now()
		if absent := n2.change(replace).Absent; len(absent) > 0 {
			t.Errorf("%s is to get the change when it returns, although it is revoked", absent)
		}
		result := n2.finish(replace)
		if waited := time.Since(began); waited < c.lease+3*time.Second { // and the time to disconnect it
			t.Errorf("the name was free after %s, within a lease", waited)
		}
		n1 = n1.reinstalled().join(result)
		n1.awaitVoters("n1", "n2", "n3")
		c.awaitHolder(dbAddress, n1)
	})
}

// TestReplaceRunningServers: a long-absent server and a witness follow, although they know no current server.
func TestReplaceRunningServers(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3, w := c.members[0], c.members[1], c.members[2], c.newHost("w", 9)
		n1.awaitVoters("n1", "n2", "n3")
		w.setUp("join", strings.TrimPrefix(n1.change(api.SharedChange{Do: api.SharedAddNode, New: "w=" + w.vote.String(), Witness: true}).Join, "srrctl join "))
		w.startAsConfigured()
		n1.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict, nodes: [n1]}\n"))
		c.awaitHolder(dbAddress, n1)
		n3.halt()
		w.halt()

		n4, n5 := c.newHost("n4", 4), c.newHost("n5", 5)
		n4.join(n1.change(api.SharedChange{Do: api.SharedReplaceNode, Node: "n1", New: n4.seat(), Down: []string{"n3"}}))
		c.awaitHolder(dbAddress, n4)
		done := func(s *api.Snapshot) bool { return s.Shared != nil && len(s.Shared.Steps) == 0 }
		n2.await("the end of the steps", done)
		n5.join(n2.change(api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: n5.seat(), Down: []string{"n3"}}))
		n5.await("the end of the steps", done)
		c.awaitCurrent(n4, n5)
		n1.halt()
		n2.halt()

		w.startAsConfigured()
		n4.await("the witness", func(s *api.Snapshot) bool {
			return s.Shared.Members[len(s.Shared.Members)-1].State == api.MemberCurrent
		})
		n3.startAsConfigured()
		c.awaitCurrent(n3, n4, n5)
		n3.awaitVoters("n3", "n4", "n5")
		n4.change(api.SharedChange{Do: api.SharedRotateCA})
		n4.finishRotation()
		w.awaitIssuer(n4)
	})
}

func (m *member) finishRotation() {
	m.cluster.t.Helper()
	daemon.Eventually(m.cluster.t, "ca rotate --finish", func() bool {
		result, err := m.try(api.SharedChange{Do: api.SharedRotateCA, Finish: true})
		return err == nil && result.Changed
	})
}

// TestRemovedServerReturns: n3 is removed while off, and the CA is rotated while n2 is off. Both return.
func TestRemovedServerReturns(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3 := c.members[0], c.members[1], c.members[2]
		old := n1.certificates(identity.FileCA)[0]
		n1.awaitVoters("n1", "n2", "n3")
		n3.halt()
		n1.refused("down", api.SharedChange{Do: api.SharedRemoveNode, Node: "n3"})
		n1.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3", Down: []string{"n3"}})
		n1.await("a cluster without n3", func(s *api.Snapshot) bool {
			return !slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.Name == "n3" })
		})
		n2.halt()
		n1.change(api.SharedChange{Do: api.SharedRotateCA, Down: []string{"n2"}})
		if again := n1.change(api.SharedChange{Do: api.SharedRotateCA, Down: []string{"n2"}, DryRun: true}); len(again.Warnings) != 1 {
			t.Errorf("a second rotation: %+v", again)
		}
		n1.refused("ca", api.SharedChange{Do: api.SharedRotateCA, Finish: true, Down: []string{"n2"}})
		n2.startAsConfigured()
		n1.finishRotation()
		n3.startAsConfigured()
		n2.awaitIssuer(n1)
		if n2.certificates(identity.FileCA)[0].Equal(old) {
			t.Error("the CA is unchanged")
		}
		daemon.Eventually(t, "n3 learns of its removal", func() bool { return ca.Stamp(filepath.Join(n3.pki, identity.DirCA)) == "" })
		n3.refused("removed", applying(strictDB))
	})
}

// TestCompromisedServer: the removal needs no majority, and ends the CA that the server has.
func TestCompromisedServer(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3 := c.members[0], c.members[1], c.members[2]
		n3.change(applying(strictDB))
		n2.halt()
		n3.halt()
		result := n1.change(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3", Compromised: true})
		if text := strings.Join(append(result.Effects, result.Warnings...), "\n"); !strings.Contains(text, "n3 has signed: add db") || !strings.Contains(text, "removed node: n2") {
			t.Error(text)
		}
		if cas := n1.certificates(identity.FileCA); len(cas) != 1 || cas[0].Equal(n3.certificates(identity.FileCA)[0]) {
			t.Error("the former CA is still accepted")
		}
		n2.startAsConfigured()
		n2.awaitIssuer(n1)
	})
}

// TestExpiredMembers: servers that start with expired certificates take part, and renew them.
func TestExpiredMembers(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		c.members[0].change(applying(strictDB))
		for _, m := range c.members {
			m.halt()
			authority, err := ca.Open(filepath.Join(m.pki, identity.DirCA))
			if err != nil {
				t.Fatal(err)
			}
			_, own, _ := identity.LocalNode(m.pki)
			keys := ca.NodeKeys{TLS: m.certificates(identity.FileNode)[0].PublicKey, Records: m.certificates(identity.FileRecords)[0].PublicKey.(ed25519.PublicKey)}
			certs, err := authority.IssueNode(ca.Node{Name: m.name, RouterID: own.RouterID}, keys, time.Nanosecond, time.Now())
			list, _ := authority.CRL(time.Now())
			authority.Close()
			if err == nil {
				err = ca.WriteNode(m.pki, authority.Certificate, list, certs, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		c.start()
		c.awaitHolder(dbAddress, c.members...)
		for _, m := range c.members {
			daemon.Eventually(t, "a renewal on "+m.name, func() bool { return time.Until(m.certificates(identity.FileNode)[0].NotAfter) > time.Hour })
		}
	})
}

// TestRestore: all hosts are destroyed. The services return, under a CA that has certified no former user.
func TestRestore(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		c.members[0].change(applying(strictDB))
		backup, err := c.members[1].Daemon().Shared().Backup(t.Context())
		file := filepath.Join(t.TempDir(), "backup")
		if err != nil || os.WriteFile(file, backup, 0o600) != nil || strings.Contains(string(backup), "PRIVATE KEY") {
			t.Fatal("no usable backup: ", err)
		}
		n1 := c.members[0].reinstalled()
		if out, ok := n1.srrctl("cluster", "restore", file, "--node", "n1"); ok || !strings.Contains(out, "responds") {
			t.Fatalf("beside running members: %s", out)
		}
		for _, m := range c.members {
			m.halt()
		}
		n1.setUp("cluster", "restore", file, "--node", "n1")
		n1.startAsConfigured()
		all := []*member{n1}
		for _, m := range c.members[1:] {
			all = append(all, m.reinstalled().join(n1.change(api.SharedChange{Do: api.SharedReplaceNode, Node: m.name})))
			c.awaitCurrent(all...)
		}
		c.awaitHolder(dbAddress, all...)
		if cas := all[2].certificates(identity.FileCA); len(cas) != 1 || cas[0].Equal(c.members[0].certificates(identity.FileCA)[0]) {
			t.Error("the former CA is still accepted")
		}
	})
}

// TestQuorumSetFoundsTheVoters: with four members none are founded automatically.
func TestQuorumSetFoundsTheVoters(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := foundCluster(t)
		n1, n2, n3, n4 := c.members[0], c.newHost("n2", 2), c.newHost("n3", 3), c.newHost("n4", 4)
		n1.change(api.SharedChange{Do: api.SharedAddNode, New: n4.seat()})
		for _, m := range []*member{n2, n3} {
			m.join(n1.change(api.SharedChange{Do: api.SharedAddNode, New: m.seat()}))
		}
		c.awaitCurrent(n1, n2, n3)
		if _, err := n1.ChangeVoters(t.Context(), api.VoterChange{Voters: []string{"n1", "n2", "n3"}}); err != nil {
			t.Fatal(err)
		}
		n3.awaitVoters("n1", "n2", "n3")
	})
}
