package lease

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"
)

// addHost starts a node with an empty disk.
func (b *testCluster) addHost(node string, file []Member) {
	b.voters[node] = NewVoter(b.now, Head{StorageID: StorageID{byte(len(b.voters) + 1)}}, nil, file)
	b.start(node, file)
}

func memberAt(node string, host byte) Member {
	return Member{Node: node, Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 1, host}), 1)}
}

// TestOutdatedFiles: all voters are replaced in a random order while no file changes. New nodes learn the set from
// the one voter that their file still names. A node that was cut off all the while learns it from a current file.
func TestOutdatedFiles(t *testing.T) {
	for seed := range uint64(4) {
		b := newTestCluster(t)
		original := b.nodes["n1"].file
		b.addHost("n9", original)
		b.pass(3 * time.Second)
		b.cut["n9"] = true
		for i, slot := range rand.New(rand.NewPCG(seed, 0)).Perm(3) {
			next := memberAt("m"+string(rune('0'+i)), byte(i))
			b.addHost(next.Node, original)
			b.pass(10 * time.Second)
			b.want(next.Node, true)
			b.pass(12 * time.Second)
			if !b.status[next.Node]["db"].Held {
				t.Fatalf("seed %d: %s has no lease outside the set", seed, next.Node)
			}
			members := slices.Clone(b.nodes[next.Node].Voters().Members)
			members[slot] = next
			if err := b.nodes[next.Node].Change(b.now, members); err != nil {
				t.Fatal(err)
			}
			b.pass(3 * time.Second)
			b.cut[original[slot].Node] = true
			b.drop(next.Node)
		}
		b.want("m0", true)
		b.pass(12 * time.Second)
		b.expect("m0", "held 4")

		b.cut["n9"] = false
		b.nodes["n9"].SetConfigured(b.now, []Member{memberAt("m0", 0), memberAt("m1", 1), memberAt("m2", 2)})
		b.want("n9", true)
		b.pass(5 * time.Second)
		b.expect("n9", "waits for m0")
		b.drop("m0")
		b.pass(2 * time.Second)
		b.expect("n9", "held 5")
	}
}

// TestBootstrapFollowsFile: a corrected list forms the quorum without a restart.
func TestBootstrapFollowsFile(t *testing.T) {
	b := newTestCluster(t)
	b.cut["pi"] = true
	b.want("n1", true)
	b.pass(2 * time.Second)
	file := append(slices.Clone(b.nodes["n1"].file[:2]), memberAt("n3", 3), memberAt("n4", 4), memberAt("n5", 5))
	for _, node := range []string{"n3", "n4", "n5"} {
		b.addHost(node, file)
		delete(b.nodes, node) // a witness
	}
	b.pass(2 * time.Second)
	b.expect("n1", "")
	for _, node := range []string{"n1", "n2"} {
		b.nodes[node].SetConfigured(b.now, file)
		b.voters[node].SetConfigured(file)
	}
	b.pass(3 * time.Second)
	b.expect("n1", "held 1")
}

// TestUnrelatedSetIsNotLearned: it takes a majority of the configured voters, and no lease that may still run.
func TestUnrelatedSetIsNotLearned(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	m, file := b.nodes["n1"], []Member{memberAt("m0", 0), memberAt("m1", 1), memberAt("m2", 2)}
	m.SetConfigured(b.now, file)
	report := func(at time.Duration, from string, version uint64, learned bool) {
		t.Helper()
		m.HandleResponse(at, from, &Response{Claim: seekClaim, Set: Set{Version: version, Members: file}})
		if (m.Voters().Version == version) != learned {
			t.Errorf("after the report of %s: %+v", from, m.Voters())
		}
	}
	report(b.now, "m0", 8, false)
	report(b.now, "m1", 8, false)
	report(b.now+time.Minute, "m0", 9, false)
	report(b.now+time.Minute, "m1", 9, true)
}
