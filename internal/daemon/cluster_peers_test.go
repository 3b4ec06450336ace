package daemon_test

import (
	"slices"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
)

func nodesUp(s *api.Snapshot) (count int) {
	for i := range s.Nodes {
		if s.Nodes[i].State == api.NodeUp {
			count++
		}
	}
	return count
}

// TestClusterReloadsPeers: a fourth node is added and removed, and the service stays where it is.
func TestClusterReloadsPeers(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 4, webService)
		all := c.members
		three, n4 := all[:3], all[3]
		c.members = three
		c.start()
		c.awaitSettled("web")
		holder := c.awaitHolder(webAddr, three...)
		reload := func(members ...*member) {
			for _, m := range members {
				m.writeConfig()
				if err := m.Daemon().Reload(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}
		await := func(members []*member, what string, ok func(*api.Snapshot) bool) {
			for _, m := range members {
				m.await(what, func(s *api.Snapshot) bool {
					if c.holder(webAddr) != holder || m == holder && s.Gate.State != api.GateOpen {
						t.Fatalf("before %s: the service has moved, or the gate has closed", what)
					}
					return ok(s)
				})
			}
		}

		c.members = all
		reload(three[0])
		await(three, "the alarm about the lists", func(s *api.Snapshot) bool { return hasAlarm(s, "different list of peers") })
		n4.start()
		await(three[1:], "the alarm about n4", func(s *api.Snapshot) bool { return hasAlarm(s, "is not listed") })
		reload(three[1:]...)
		await(all, "four nodes", func(s *api.Snapshot) bool { return nodesUp(s) == 4 && !hasAlarm(s, "peers") })

		c.members = three
		reload(three...)
		await(three, "the alarm about the removed node", func(s *api.Snapshot) bool { return nodesUp(s) == 4 && hasAlarm(s, "n4 was removed") })
		n4.Signal()
		if err := n4.Wait(); err != nil {
			t.Error(err)
		}
		await(three, "three nodes", func(s *api.Snapshot) bool {
			expected := slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.Name == "n4" && n.Expected != "" })
			return nodesUp(s) == 3 && !expected && !hasAlarm(s, "peers")
		})
	})
}
