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
	"srr/internal/daemon"
	"srr/internal/service"
)

const (
	sharedWeb = "  web: {addresses: [198.51.100.1], exclusion: strict}\n"
	// The fixture takes a service for strict if its address is in 198.51.100.0/24.
	convergentSubnet = "203.0.113."
)

func (c *cluster) starts(name string) (n int) {
	for _, m := range c.members {
		n += m.starts(name)
	}
	return n
}

func (m *member) instance(name string) (own api.Instance) {
	s, _ := m.Snapshot(m.cluster.t.Context())
	if svc, err := s.FindService(name); err == nil {
		if i := slices.IndexFunc(svc.Instances, func(i api.Instance) bool { return i.RouterID == s.RouterID }); i >= 0 {
			return svc.Instances[i]
		}
	}
	return own
}

// TestSharedServiceLifecycle: add, change, rename, roll back and remove, each by one command on another server.
func TestSharedServiceLifecycle(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3 := c.members[0], c.members[1], c.members[2]
		n1.change(applying(sharedWeb))
		c.awaitHolder(webAddr, c.members...)

		const dns = "  dns:\n    addresses: [198.51.100.2]\n    exclusion: strict\n    per-node: {n3: {preference: 200}}\n"
		added := n2.change(applying(dns))
		c.awaitHolder(dnsAddr, n3)
		if again := n3.change(applying(dns)); again.Changed || !added.Changed || added.Revision.Number != 3 {
			t.Errorf("first %+v, then %+v", added, again)
		}

		regrouped := applying(dns + "    group: infra\ngroups:\n  infra: {per-node: {n2: {preference: 200}}}\n")
		regrouped.Files[0].Text = strings.Replace(regrouped.Files[0].Text, "    per-node: {n3: {preference: 200}}\n", "", 1)
		regrouped.DryRun = true
		preview := n1.change(regrouped)
		if len(preview.Diff) != 2 || len(preview.Effects) != 1 || !strings.HasPrefix(preview.Effects[0], "dns is stopped on n3") || preview.Revision.Number != 0 {
			t.Errorf("dry run: %+v", preview)
		}
		regrouped.DryRun, regrouped.Base = false, preview.Base
		n3.change(regrouped)
		c.awaitHolder(dnsAddr, n2)
		n1.refused("moved", regrouped)

		epoch := n2.instance("dns").Epoch
		if e := n1.change(api.SharedChange{Do: api.SharedRename, Names: []string{"dns", "resolver"}}).Effects; !strings.Contains(strings.Join(e, " "), "starts again as resolver") {
			t.Errorf("the effects of a rename: %q", e)
		}
		daemon.Eventually(t, "the new name", func() bool { return n2.instance("resolver").Epoch > epoch && c.holder(dnsAddr) == n2 })

		n2.change(api.SharedChange{Do: api.SharedRollback, Revision: "3"})
		c.awaitHolder(dnsAddr, n3)
		if e := n3.change(api.SharedChange{Do: api.SharedRemove, Names: []string{"dns"}}).Effects; len(e) != 1 || !strings.HasSuffix(e[0], ", and is removed") {
			t.Errorf("the effects of a removal: %q", e)
		}
		c.awaitHolder(dnsAddr, nil)
		c.awaitCurrent(c.members...)
		if starts := c.starts("web"); starts != 1 {
			t.Errorf("web was started %d times", starts)
		}
		if all, err := n1.Daemon().Shared().History(t.Context(), 0); err != nil || len(all) != 7 || all[0].Summary != "remove dns" || all[0].Author != "n3" {
			t.Errorf("%+v, %v", all, err)
		}
	})
}

// TestSharedRefusal: a definition that one server refuses changes nothing, and the error names node, file and line.
func TestSharedRefusal(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		text := c.members[0].refused("configuration", applying("  web:\n    addresses: [203.0.113.1]\n    per-node:\n      n3: {publish: [/nonexistent/publish]}\n"))
		if !strings.Contains(text, "on n3: my.yaml:5:") || strings.Contains(text, "on n1") {
			t.Error(text)
		}
		for _, m := range c.members {
			if all, err := m.Daemon().Shared().History(t.Context(), 0); err != nil || len(all) != 1 {
				t.Errorf("%s: %+v, %v", m.name, all, err)
			}
		}
	})
}

// TestSharedTwoNodes: one of two servers is edited while the other is off. That one never starts the old definition.
func TestSharedTwoNodes(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		web := func(address string) string {
			return "  web: {addresses: [" + address + "], per-node: {n2: {preference: 200}}}\n"
		}
		old, next := netip.MustParseAddr(convergentSubnet+"1"), netip.MustParseAddr(convergentSubnet+"2")
		n1.change(applying(web(old.String())))
		c.awaitHolder(old, n2)
		n1.refused("down", applying(web(next.String()), "n2"))
		n2.halt()
		if text := n1.refused("majority", applying(web(next.String()))); !strings.Contains(text, "--down n2") {
			t.Error(text)
		}
		n1.change(applying(web(next.String()), "n2"))
		c.awaitHolder(next, n1)
		n1.await("the notice about the only copy", func(s *api.Snapshot) bool { return hasAlarm(s, "no other server is known to have revision 3") })

		c.forbid(old)
		n2.start()
		c.awaitHolder(next, n2)
		c.awaitCurrent(n1, n2)
	})
}

// TestSharedAloneAfter: a server that reaches no member starts its last revision, but only after join.alone-after.
func TestSharedAloneAfter(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1, n2 := c.members[0], c.members[1]
		a := netip.MustParseAddr(convergentSubnet + "1")
		n1.change(applying("  web: {addresses: [" + a.String() + "]}\n"))
		n1.halt()
		n2.halt()
		n1.writeConfig()
		file := n1.ConfigPath()
		text, _ := os.ReadFile(file)
		if err := os.WriteFile(file, append([]byte("join: {alone-after: 6s}\n"), text...), 0o600); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		n1.startAsConfigured()
		n1.await("the activation of web", func(*api.Snapshot) bool { return n1.instance("web").State != service.Inactive.String() })
		if took := time.Since(began); took < 6*time.Second {
			t.Errorf("activated after %s", took)
		}
	})
}

// TestSharedConflict: a false --down forks the history. Nothing restarts, and edits are refused until it is resolved.
func TestSharedConflict(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2, n3 := c.members[0], c.members[1], c.members[2]
		web := func(preference int) string {
			return fmt.Sprintf("  web: {addresses: [198.51.100.1], exclusion: strict, preference: %d}\n", preference)
		}
		n1.change(applying(web(100)))
		n1.halt()
		if text := n2.refused("majority", applying("  web: {addresses: [198.51.100.1]}\n")); !strings.Contains(text, "needs n1") {
			t.Errorf("strict is dropped without n1: %s", text)
		}
		n2.change(applying(web(110)))
		n2.halt()
		n3.halt()
		n1.start()
		n1.refused("majority", applying(web(120)))
		n1.change(applying(web(120), "n2", "n3"))
		n2.start()
		n3.start()
		for _, m := range c.members {
			m.await("the conflict", func(s *api.Snapshot) bool { return hasAlarm(s, "the history has 2 branches") })
		}
		c.awaitHolder(webAddr, n1)
		if p1, p2 := n1.instance("web").Preference, n2.instance("web").Preference; p1 != 120 || p2 != 110 {
			t.Errorf("preferences %d and %d: a server has left its branch", p1, p2)
		}
		n3.refused("config-conflict", applying(web(130)))

		starts := c.starts("web")
		n1.change(api.SharedChange{Do: api.SharedResolve, Node: "n3"})
		c.awaitCurrent(c.members...)
		n1.await("the kept branch", func(s *api.Snapshot) bool { return n1.instance("web").Preference == 110 && !hasAlarm(s, "branches") })
		all, err := n2.Daemon().Shared().History(t.Context(), 0)
		i := slices.IndexFunc(all, func(r api.Revision) bool { return r.State == "abandoned" })
		if err != nil || i < 0 || c.starts("web") != starts {
			t.Fatalf("%+v, %v; %d more starts", all, err, c.starts("web")-starts)
		}
		if diff, err := n2.Daemon().Shared().Diff(t.Context(), all[i].ID, ""); err != nil || len(diff) != 1 || !strings.Contains(diff[0].New, "120") {
			t.Errorf("the abandoned change: %+v, %v", diff, err)
		}
	})
}

// TestSharedOptIn: before the opt-in nothing is shared. An import restarts nothing, nor does deleting the local files.
func TestSharedOptIn(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		n1, n2 := c.members[0], c.members[1]
		n2.services = "  web: {addresses: [198.51.100.1], exclusion: strict, preference: 200}\n"
		c.giveCA(n1)
		c.start()
		c.awaitSettled("web")
		c.awaitHolder(webAddr, n2)
		starts := c.starts("web")
		reload := func(members ...*member) {
			for _, m := range members {
				m.writeConfig()
				if m.Daemon().Reload(t.Context()) != nil {
					t.Fatalf("reload of %s", m.name)
				}
			}
		}
		n1.refused("not-shared", applying(dnsService))
		c.shared = true
		reload(n1, n2)
		if text := n1.refused("enable", api.SharedChange{Do: api.SharedEnable}); !strings.Contains(text, "n3 does not have shared: true") {
			t.Error(text)
		}
		reload(c.members[2])
		n2.refused("enable", api.SharedChange{Do: api.SharedEnable})
		c.enable()

		if text := n2.refused("configuration", applying(sharedWeb)); !strings.Contains(text, n1.Dir+"/srr.yaml") {
			t.Error(text)
		}
		if first, second := n2.change(api.SharedChange{Do: api.SharedImport}), n1.change(api.SharedChange{Do: api.SharedImport}); !first.Changed || second.Changed {
			t.Errorf("first %+v, then %+v", first, second)
		}
		for _, m := range c.members {
			m.services = ""
			reload(m)
		}
		c.awaitCurrent(c.members...)
		n2.await("the shared definition", func(s *api.Snapshot) bool {
			return len(s.Services) == 1 && strings.HasPrefix(s.Services[0].File, "shared")
		})
		if c.starts("web") != starts || c.holder(webAddr) != n2 || n2.instance("web").Preference != 200 || n1.instance("web").Preference == 200 {
			t.Errorf("%d more starts; on n2: %+v", c.starts("web")-starts, n2.instance("web"))
		}
	})
}

// TestSharedFailingDefinition: a server that has missed a change, and cannot apply it, does not start that service.
func TestSharedFailingDefinition(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n3 := c.members[0], c.members[2]
		n1.change(applying(sharedWeb))
		n3.halt()
		program := filepath.Join(t.TempDir(), "publish")
		n1.change(applying("  web: {addresses: [198.51.100.1], exclusion: strict, per-node: {n3: {preference: 200, publish: [" + program + "]}}}\n"))
		n3.start()
		n3.await("the alarm", func(s *api.Snapshot) bool { return hasAlarm(s, "revision 3 cannot be applied completely") })
		if state := n3.instance("web").State; state != service.Inactive.String() {
			t.Errorf("web is %s", state)
		}
		if result, err := n1.try(applying(dnsService)); err != nil || len(result.Failing) != 1 { // An unrelated change is not blocked.
			t.Errorf("%+v, %v", result, err)
		}
		if err := os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		n3.await("the new definition", func(s *api.Snapshot) bool {
			return n3.instance("web").Preference == 200 && !hasAlarm(s, "cannot be applied")
		})
	})
}

// TestSharedRenameKeepsStop: a stopped service stays stopped under its new name.
func TestSharedRenameKeepsStop(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1 := c.members[0]
		a := netip.MustParseAddr(convergentSubnet + "1")
		n1.change(applying("  web: {addresses: [" + a.String() + "]}\n"))
		c.awaitHolder(a, c.members...)
		if _, err := n1.Do(t.Context(), api.Request{Verb: api.Stop, Unit: "web", Confirmed: true}); err != nil {
			t.Fatal(err)
		}
		c.awaitHolder(a, nil)
		for _, m := range c.members {
			m.await("the stop", func(s *api.Snapshot) bool { return s.Units[0].Stopped() })
		}
		n1.change(api.SharedChange{Do: api.SharedRename, Names: []string{"web", "www"}})
		for _, m := range c.members {
			m.await("the activation of www", func(s *api.Snapshot) bool {
				u := s.Unit(service.Unit{Name: "www"})
				return u != nil && u.Stopped() && m.instance("www").State == service.Stopped.String()
			})
		}
		if _, err := n1.Do(t.Context(), api.Request{Verb: api.Run, Unit: "www"}); err != nil || c.starts("www") > 1 {
			t.Fatal(err, c.starts("www"))
		}
		c.awaitHolder(a, c.members...)
	})
}

// TestSharedRenameKeepsDeactivation: a service stays off its preferred node under its new name.
func TestSharedRenameKeepsDeactivation(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1 := c.members[0]
		n2 := c.members[1]
		a := netip.MustParseAddr(convergentSubnet + "1")
		n1.change(applying("  web: {addresses: [" + a.String() + "], per-node: {n1: {preference: 200}}}\n"))
		c.awaitHolder(a, n1)
		if _, err := n1.Do(t.Context(), api.Request{Verb: api.Deactivate, Service: "web", Confirmed: true}); err != nil {
			t.Fatal(err)
		}
		c.awaitHolder(a, n2)
		n1.change(api.SharedChange{Do: api.SharedRename, Names: []string{"web", "www"}})
		time.Sleep(time.Minute)
		if state := n1.instance("www").State; state != service.Inactive.String() {
			t.Fatalf("www is %s on n1, want it inactive", state)
		}
		c.awaitHolder(a, n2)
	})
}

// BenchmarkSharedChange is the time until a change of one of 1,000 services is in force on three servers.
func BenchmarkSharedChange(b *testing.B) {
	c := newSharedCluster(b, 3)
	var all strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&all, "  s%d: {addresses: [\"2001:db8::%x\"]}\n", i, i+1)
	}
	c.members[0].change(applying(all.String()))
	c.awaitHolder(netip.MustParseAddr("2001:db8::3e8"), c.members...)
	for i := 1; b.Loop(); i++ {
		if r := c.members[i%3].change(applying(fmt.Sprintf("  s0: {addresses: [\"2001:db8::1\"], priority: %d}\n", i))); r.Applying != nil {
			b.Fatalf("%+v", r)
		}
	}
}

// TestSharedRollout: a service starts on its preferred server, and stays there while all preferences shift.
func TestSharedRollout(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n3 := c.members[0], c.members[2]
		for _, m := range c.members { // A server without a quorum is no candidate.
			m.awaitVoters("n1", "n2", "n3")
		}
		for _, base := range []int{100, 20, 150, 10} {
			n1.change(applying(fmt.Sprintf("  web: {addresses: [198.51.100.1], exclusion: strict, preference: %d, per-node: {n3: {preference: %d}}}\n", base, base+1)))
			c.awaitCurrent(c.members...)
			c.awaitHolder(webAddr, n3)
		}
		if starts := c.starts("web"); starts != 1 {
			t.Errorf("web was started %d times", starts)
		}
	})
}
