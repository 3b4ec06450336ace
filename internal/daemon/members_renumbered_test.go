package daemon_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/daemontest"
)

// renumber moves a member to 192.0.2.N, and takes its former address away.
func (m *member) renumber(n byte, on *member) {
	on.change(api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{m.at(n)}})
	time.Sleep(10 * time.Second) // for the voters to follow
	m.Uplink.RemoveAddress(m.peer.Addr())
	m.peer = netip.AddrPortFrom(m.cluster.LAN.Address(n), peerPort)
	m.vote = netip.AddrPortFrom(m.cluster.LAN.Address(n), votePort)
}

// TestRenumberedServerLeaves: a service names n1, so its departure also changes a document.
func TestRenumberedServerLeaves(t *testing.T) {
	remove := api.SharedChange{Do: api.SharedRemoveNode, Node: "n1"}
	replaceBy := func(successor *member) api.SharedChange {
		return api.SharedChange{Do: api.SharedReplaceNode, Node: "n1", New: successor.seat()}
	}
	for name, leave := range map[string]func(c *cluster, n1, n2 *member) (successor *member){
		"removed, and added again": func(_ *cluster, n1, n2 *member) *member {
			n2.finish(remove)
			n1.halt()
			return n1.reinstalled().join(n2.finish(api.SharedChange{Do: api.SharedAddNode, New: n1.seat()}))
		},
		"replaced while it runs": func(c *cluster, _, n2 *member) *member {
			n4 := c.newHost("n4", 4)
			return n4.join(n2.change(replaceBy(n4)))
		},
		"replaced by a server at its former address": func(c *cluster, _, n2 *member) *member {
			n4 := c.newHost("n4", 1)
			return n4.join(n2.change(replaceBy(n4)))
		},
		"reinstalled": func(_ *cluster, n1, n2 *member) *member {
			n1.halt()
			return n1.reinstalled().join(n2.finish(api.SharedChange{Do: api.SharedReplaceNode, Node: "n1"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			daemontest.Run(t, func(t *testing.T) {
				c := newSharedCluster(t, 3)
				n1, n2, n3 := c.members[0], c.members[1], c.members[2]
				n1.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict, nodes: [n1, n2, n3]}\n"))
				n1.renumber(101, n1)
				successor := leave(c, n1, n2)
				n2.awaitVoters(successor.name, "n2", "n3")
				c.awaitCurrent(successor, n2, n3)
				c.awaitHolder(dbAddress, successor, n2, n3)
			})
		})
	}
}

func TestRenumberedWitnessLeaves(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, _ := foundPair(t)
		w := c.addWitness()
		n1.change(applying(strictDB))
		w.renumber(19, n1)
		w.halt()
		replaced := n1.finish(api.SharedChange{Do: api.SharedReplaceNode, Node: "w"})
		w = w.reinstalled()
		w.setUp("join", strings.TrimPrefix(replaced.Join, "srrctl join "))
		w.startAsConfigured()
		n1.awaitVoters("n1", "n2", "w")
		w.renumber(29, n1)
		n1.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "w"})
		n1.awaitAlarm("the voter w is no longer a member")
	})
}
