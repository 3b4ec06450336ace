package daemon_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/daemon"
)

// TestSharedAnycastRolls: a change that restarts an anycast service reaches every server, and keeps the minimum.
func TestSharedAnycastRolls(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		anycast := netip.MustParseAddr(convergentSubnet + "53")
		fewest := 3
		c.observeWithdrawals(func(*member, netip.Addr) { fewest = min(fewest, len(c.holders[anycast])) })
		awaitAll := func() (fewestSinceLast int) {
			daemon.Eventually(t, "three announcers", func() bool {
				c.mu.Lock()
				defer c.mu.Unlock()
				if len(c.holders[anycast]) < 3 {
					return false
				}
				fewestSinceLast, fewest = fewest, 3
				return true
			})
			return fewestSinceLast
		}
		const dns = "  dns:\n    addresses: [" + convergentSubnet + "53]\n    anycast: {min: 2}\n"
		c.members[0].change(applying(dns))
		awaitAll()

		c.members[1].change(applying(dns + "    scope: {area: 0}\n"))
		c.awaitCurrent(c.members...)
		if fewest, starts := awaitAll(), c.starts("dns"); fewest != 2 || starts != 6 {
			t.Errorf("at least %d announcers and %d starts, want 2 and 6", fewest, starts)
		}
	})
}

// TestSharedAnycastLowersMinimum: a change that waits for too many servers proceeds when a revision lowers the minimum.
func TestSharedAnycastLowersMinimum(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		const dns = "  dns:\n    addresses: [" + convergentSubnet + "53]\n    per-node: {n3: {activate: manual}}\n"
		serving := c.members[:2]
		c.members[0].change(applying(dns + "    anycast: {min: 2}\n"))
		for _, m := range serving {
			daemon.Eventually(t, "a start", func() bool { return m.starts("dns") == 1 })
		}
		c.members[0].change(applying(dns + "    anycast: {min: 2}\n    scope: {area: 0}\n"))
		for _, m := range serving {
			m.await("the wait for two other servers", func(s *api.Snapshot) bool {
				return slices.ContainsFunc(s.Shared.Members, func(x api.SharedMember) bool {
					return x.Name == m.name && strings.Contains(x.Detail, "changes when 2 other nodes")
				})
			})
		}
		c.members[0].change(applying(dns + "    anycast: {min: 1}\n    scope: {area: 0}\n"))
		c.awaitCurrent(c.members...)
	})
}

func TestSharedAnycastEffects(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		for _, step := range []struct{ key, effect string }{
			{"", ""},
			{"    anycast: true\n", "dns becomes an anycast service, and starts on all its nodes"},
			{"    anycast: {min: 1}\n", ""},
			{"    anycast: false\n", "dns is no longer an anycast service, and stops on all nodes but one"},
		} {
			result := c.members[0].change(applying("  dns:\n    addresses: [" + convergentSubnet + "53]\n" + step.key))
			if got := strings.Join(result.Effects, "; "); got != step.effect {
				t.Errorf("%q has the effects %q, want %q", step.key, got, step.effect)
			}
		}
	})
}
