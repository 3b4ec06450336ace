package daemon_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"

	"srr/internal/api"
)

const requireWatchdog = "watchdog: required\nwatchdog-device: /nonexistent/watchdog\n"

// TestClusterWatchdog: a service starts only under a fed watchdog. A node without one keeps what runs, takes over
// nothing, and protects nothing. A srrd that has stopped its services leaves the enforcer nothing to reset the node for.
func TestClusterWatchdog(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService+requireWatchdog)
		c.forbid(webAddr)
		for _, m := range c.members {
			m.start()
			m.Host.SetWatchdog(platformtest.Watchdog{Starved: true})
		}
		c.members[0].await("a lease that is not used", func(*api.Snapshot) bool {
			return slices.ContainsFunc(c.members, func(m *member) bool {
				own, err := m.Snapshot(t.Context())
				return err == nil && own.Quorum.Watchdog != nil && own.Quorum.Watchdog.State == api.WatchdogExpiring
			})
		})
		c.forbid(netip.Addr{})
		for _, m := range c.members {
			m.Host.SetWatchdog(platformtest.Watchdog{})
		}
		holder := c.awaitHolder(webAddr, c.members...)

		for _, m := range c.members {
			m.Host.SetWatchdog(platformtest.Watchdog{Fault: "it is busy"})
		}
		holder.await("the loss of protection", func(s *api.Snapshot) bool {
			return hasAlarm(s, "it is busy") && strings.Contains(s.Services[0].Protected.Reason, "no working watchdog")
		})
		repaired := c.except(holder)[1]
		repaired.Host.SetWatchdog(platformtest.Watchdog{})
		holder.await("a standby", func(s *api.Snapshot) bool {
			v := s.Services[0].Protected
			return v.Node == repaired.name && v.Cause != api.CauseNoStandby
		})
		if c.holder(webAddr) != holder {
			t.Error("the service has left the node whose watchdog failed")
		}

		holder.Signal()
		if err := holder.Wait(); err != nil || holder.Host.Guards(webAddr) {
			t.Errorf("exit: %v, still enforced: %t", err, holder.Host.Guards(webAddr))
		}
		c.awaitHolder(webAddr, repaired)
	})
}
