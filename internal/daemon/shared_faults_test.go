package daemon_test

import (
	"encoding/json"
	"errors"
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
	"srr/internal/identity"
	"srr/internal/service"
	"srr/internal/sharedconfig"
)

func (m *member) historyDir() string { return filepath.Join(m.pki, sharedconfig.Dir, "history") }

// failWrites makes each write to the history of a running member fail, even for root.
func (m *member) failWrites() (repair func()) {
	t, dir := m.cluster.t, m.historyDir()
	if err := errors.Join(os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.Remove(dir), os.Rename(dir+".away", dir)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSharedFullDiskAtReturn: a returning server that cannot store the revision it has missed starts no old definition.
func TestSharedFullDiskAtReturn(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		web := func(a netip.Addr) string {
			return "  web: {addresses: [" + a.String() + "], per-node: {n2: {preference: 200}}}\n"
		}
		old, next := netip.MustParseAddr(convergentSubnet+"1"), netip.MustParseAddr(convergentSubnet+"2")
		n1.change(applying(web(old) + "  dns: {addresses: [203.0.113.3]}\n"))
		n2.halt()
		n1.change(applying(web(next), "n2"))
		n1.halt()
		n2.start()
		repair := n2.failWrites()
		n1.start()
		n2.awaitAlarm("store the history")
		n2.await("the activation of the unchanged service", func(*api.Snapshot) bool { return n2.instance("dns").State != service.Inactive.String() })
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			if state := n2.instance("web").State; state != service.Inactive.String() {
				t.Fatalf("the old definition is %s", state)
			}
		}
		repair()
		c.awaitHolder(next, n2)
	})
}

// TestSharedFullDisk: a server that cannot store revisions blocks only the changes that it must not miss.
func TestSharedFullDisk(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n3 := c.members[0], c.members[2]
		n1.change(applying("  web: {addresses: [203.0.113.1]}\n"))
		repair := n3.failWrites()
		strict := applying("  web: {addresses: [203.0.113.1], exclusion: strict}\n")
		for _, strict.Down = range [][]string{nil, {"n3"}} {
			if text := n1.refused("majority", strict); !strings.Contains(text, "n3: store the history") || !strings.Contains(text, "stop srrd on n3") {
				t.Error(text)
			}
		}
		if result, err := n1.try(applying("  a: {addresses: [203.0.113.2]}\n")); err != nil || len(result.Failing) != 1 {
			t.Fatalf("%+v, %v", result, err)
		}
		if result := n1.change(applying("  b: {addresses: [203.0.113.3]}\n", "n3")); !slices.Equal(result.Absent, []string{"n3"}) {
			t.Errorf("%+v", result)
		}
		n3.refused("disk", applying("  c: {addresses: [203.0.113.4]}\n"))
		repair()
		c.awaitCurrent(c.members...)
	})
}

// TestSharedDamagedState: a server restores its state from another, although the CA that has signed the root is gone.
func TestSharedDamagedState(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		n1.change(applying("  web: {addresses: [203.0.113.1]}\n"))
		n1.change(api.SharedChange{Do: api.SharedRotateCA})
		n1.finishRotation()
		c.awaitCurrent(n1, n2)
		file := func(i int) string {
			files, _ := filepath.Glob(filepath.Join(n2.historyDir(), "*.json"))
			return files[(len(files)+i)%len(files)]
		}
		for _, d := range []struct {
			name   string
			damage func() error
		}{
			{"last file truncated", func() error { return os.Truncate(file(-1), 10) }},
			{"applied.json truncated", func() error { return os.Truncate(config.SharedPath(n2.pki), 10) }},
			{"history deleted", func() error { return os.RemoveAll(n2.historyDir()) }},
			{"root altered", func() error {
				var b sharedconfig.Batch
				text, _ := os.ReadFile(file(0))
				if err := json.Unmarshal(text, &b); err != nil {
					return err
				}
				b.Revisions[0].Body = []byte(strings.Replace(string(b.Revisions[0].Body), "share the", "shard the", 1))
				text, _ = json.Marshal(b)
				return os.WriteFile(file(0), text, 0o600)
			}},
			{"none, after the repair", func() error { return nil }},
		} {
			t.Log(d.name)
			n2.halt()
			if err := d.damage(); err != nil {
				t.Fatal(err)
			}
			n2.start()
			c.awaitCurrent(n2, n1)
		}
		if _, err := sharedconfig.ReadTrust(n2.pki); err != nil {
			t.Error(err)
		}
	})
}

// TestSharedOldDiskSnapshot: a server whose disk was reverted catches up, and does not fork the history.
func TestSharedOldDiskSnapshot(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		old, next := netip.MustParseAddr(convergentSubnet+"1"), netip.MustParseAddr(convergentSubnet+"2")
		n2.change(applying("  web: {addresses: [" + old.String() + "]}\n"))
		dir, saved := filepath.Join(n2.pki, sharedconfig.Dir), filepath.Join(n2.Dir, "snapshot")
		if err := os.CopyFS(saved, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		n2.change(applying("  web: {addresses: [" + next.String() + "]}\n"))
		c.awaitHolder(next, n1, n2)
		n2.halt()
		if err := errors.Join(os.RemoveAll(dir), os.Rename(saved, dir)); err != nil {
			t.Fatal(err)
		}
		c.forbid(old)
		n2.start()
		if result := n2.change(applying("  dns: {addresses: [203.0.113.3]}\n")); result.Revision.Number != 4 {
			t.Errorf("%+v", result)
		}
		c.awaitCurrent(n1, n2)
	})
}

// TestSharedResolveRevokes: a server that has joined only in an abandoned branch could still sign revisions there.
func TestSharedResolveRevokes(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3, n4 := c.members[0], c.members[1], c.members[2], c.newHost("n4", 4)
		n3.halt()
		n4.setUp("join", strings.TrimPrefix(n1.change(api.SharedChange{Do: api.SharedAddNode, New: n4.seat()}).Join, "srrctl join "))
		n1.halt()
		n2.halt()
		n3.start()
		n3.change(applying("  web: {addresses: [203.0.113.1]}\n", "n1", "n2"))
		n1.start()
		n2.start()
		for _, m := range c.members {
			m.awaitAlarm("the history has 2 branches")
		}
		n3.change(api.SharedChange{Do: api.SharedResolve, Node: "n3"})
		c.awaitCurrent(c.members...)
		if pins, err := identity.ReadPins(n1.pki); err != nil || len(pins.Removed) != 1 || pins.Removed[0].Name != "n4" {
			t.Errorf("%+v, %v", pins, err)
		}
	})
}

// TestSharedFilesAsSaved: line ends and a byte order mark change nothing; YAML that cannot be split is refused.
func TestSharedFilesAsSaved(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		n1 := foundCluster(t).members[0]
		apply := func(text string) api.SharedChange {
			return api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{{Name: "my.yaml", Text: text}}}
		}
		const plain = "services:\n  web: # front\n    addresses: [203.0.113.1]\n    group: shop\n  db:\n    addresses: [203.0.113.2]\n    group: shop\ngroups:\n  shop: {preference: 7}\n"
		n1.change(apply(plain))
		for _, text := range []string{strings.ReplaceAll(plain, "\n", "\r\n"), "\ufeff" + plain, "---\n" + plain, strings.TrimSpace(plain)} {
			if result := n1.change(apply(text)); result.Changed {
				t.Errorf("%q: %+v", text, result.Diff)
			}
		}
		for _, text := range []string{
			"services:\n  a: &x {addresses: [203.0.113.3]}\n  b: *x\n",
			"services:\n  a: {addresses: [203.0.113.3]}\n---\nservices:\n  b: {addresses: [203.0.113.4]}\n",
		} {
			if refusal := n1.refused("configuration", apply(text)); !strings.Contains(refusal, "my.yaml:") {
				t.Error(refusal)
			}
		}
	})
}

// TestSharedRenameInGroup: a strict group and one of its members are renamed.
func TestSharedRenameInGroup(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2 := c.members[0], c.members[1]
		n1.change(applying("  web: {addresses: [198.51.100.1], exclusion: strict, group: shop, depends-on: [dns]}\n" +
			"  dns: {addresses: [198.51.100.2], exclusion: strict, group: shop}\ngroups:\n  shop: {per-node: {n2: {preference: 200}}}\n"))
		c.awaitHolder(webAddr, n2)
		for _, names := range [][]string{{"shop", "store"}, {"dns", "resolver"}} {
			if result := n1.change(api.SharedChange{Do: api.SharedRename, Names: names}); result.Applying != nil {
				t.Fatalf("%+v", result)
			}
			c.awaitHolder(webAddr, n2)
			c.awaitHolder(dnsAddr, n2)
		}
	})
}
