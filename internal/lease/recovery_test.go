package lease

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

// add adds a host with a fresh voter.
func (b *testCluster) add(node string) Member {
	n := byte(len(b.voters) + 1)
	b.voters[node] = NewVoter(b.now, Head{StorageID: StorageID{n}}, nil, b.nodes["n1"].file)
	return Member{Node: node, Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 2, n}), 1)}
}

// back restarts voters that were not lost after all.
func (b *testCluster) back(nodes ...string) {
	file := b.nodes["n1"].file
	for _, node := range nodes {
		b.cut[node] = false
		head := b.voters[node].Head()
		b.voters[node] = NewVoter(b.now, head, b.voters[node].Entries(), file)
		b.start(node, file)
		b.nodes[node] = NewManager(b.now, NewProposer(node, uint64(b.now), head.Set), file, Timing{Length: 10 * time.Second})
	}
}

func (b *testCluster) recover(node string, lost string, members ...Member) {
	b.t.Helper()
	gone, err := b.nodes[node].CheckRecovery(b.now, members)
	if err != nil || nodes(gone) != lost {
		b.t.Fatalf("lost are %s: %v", nodes(gone), err)
	}
	if err := b.nodes[node].Recover(b.now, members, 10*time.Second); err != nil {
		b.t.Fatal(err)
	}
}

// TestRecover: two of three voters are lost, the only ones that knew the last holder. Their replacements wait out its
// lease, and continue with a higher epoch. The lost voters do not vote when they return.
func TestRecover(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.cut["n1"] = true
	b.want("n2", true)
	b.pass(12 * time.Second)
	b.expect("n2", "held 2")
	b.off("n2")
	b.off("pi")
	b.cut["n1"] = false
	b.pass(10 * time.Second)
	present := b.nodes["n1"].Voters().Members
	b.recover("n1", "n2, pi", present[0], b.add("x"), b.add("y"))
	b.pass(12 * time.Second)
	if b.status["n1"]["db"].Held {
		t.Error("nobody has waited for the lease of n2")
	}
	b.pass(2 * time.Second)
	b.expectAbove("n1", 1<<holderBits)
	set := b.nodes["n1"].Voters()
	b.back("n2", "pi")
	b.want("n2", true)
	b.want("pi", true)
	b.pass(time.Minute)
	b.expectAbove("n1", 1<<holderBits)
	b.expect("n2", "waits for n1")
	for _, node := range []string{"n2", "pi"} {
		if h := b.voters[node].Head(); !h.Sealed || h.Next.Version != set.Version || b.nodes[node].Voters().Version != set.Version {
			t.Errorf("%s counts itself for a voter: %+v", node, h)
		}
	}
	b.off("x")
	b.pass(time.Minute)
	b.expectAbove("n1", 1<<holderBits)
}

func (b *testCluster) expectAbove(node string, epoch uint64) {
	b.t.Helper()
	if s := b.status[node]["db"]; !s.Held || s.Epochs["db"] <= epoch {
		b.t.Errorf("%s at %s: %+v", node, b.now, s)
	}
}

// TestRecoverServers: both servers are lost and were installed again; the witness is left.
func TestRecoverServers(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	file := b.nodes["n1"].file
	for i, node := range []string{"n1", "n2"} {
		b.voters[node] = NewVoter(b.now, Head{StorageID: StorageID{byte(20 + i)}}, nil, file)
		b.start(node, file)
	}
	delete(b.nodes, "pi")
	b.want("n1", true)
	b.pass(20 * time.Second)
	b.recover("n1", "n1, n2", file...)
	b.pass(15 * time.Second)
	b.expectAbove("n1", 1<<holderBits)
	if v := b.nodes["n2"].Voters(); v.Version != b.nodes["n1"].Voters().Version || v.Version == 0 {
		t.Errorf("n2 knows %+v", v)
	}
}

// TestRecoverAlone: a single voter may remain, which others join later, or none at all.
func TestRecoverAlone(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.off("n2")
	b.off("pi")
	b.pass(10 * time.Second)
	b.recover("n1", "n2, pi", b.nodes["n1"].Voters().Members[0])
	b.pass(15 * time.Second)
	b.expectAbove("n1", 1<<holderBits)
	three := append(slices.Clone(b.nodes["n1"].Voters().Members), b.add("x"), b.add("y"))
	if err := b.nodes["n1"].Change(b.now, three); err != nil {
		t.Fatal(err)
	}
	b.pass(time.Second)
	b.expectAbove("n1", 1<<holderBits)
	if s := b.nodes["n1"].Voters(); len(s.Members) != 3 || nodes(s.Lost) != "n2, pi" {
		t.Errorf("%+v", s)
	}

	epoch := b.status["n1"]["db"].Epochs["db"]
	for _, node := range []string{"n1", "x", "y"} {
		b.cut[node] = true
		delete(b.voters, node)
	}
	b.voters["n1"] = NewVoter(b.now, Head{StorageID: StorageID{99}}, nil, nil) // it gets no requests
	b.pass(20 * time.Second)
	b.cut["n1"] = false
	b.recover("n1", "n1, x, y", b.add("a"), b.add("b"), b.add("c"))
	b.pass(15 * time.Second)
	b.expectAbove("n1", epoch+1<<(holderBits-1))
}

// TestNoRecovery checks the errors for a recovery that is not allowed.
func TestNoRecovery(t *testing.T) {
	b := newTestCluster(t)
	refused := func(want string, members ...Member) {
		t.Helper()
		if err := b.nodes["n1"].Recover(b.now, members, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	refused("the quorum has never formed", b.nodes["n1"].file...)
	b.pass(time.Second)
	members := b.nodes["n1"].Voters().Members
	x, y := b.add("x"), b.add("y")
	refused("only just started", members[0], x, y)
	b.pass(10 * time.Second)
	refused("n2 responds, so it is not lost", members[0], x, y)
	refused("n1, n2, pi respond and form a majority", members...)
	b.off("n2")
	b.off("pi")
	b.pass(10 * time.Second)
	refused("two voters", members[0], x)

	// The voter returns during the recovery.
	if err := b.nodes["n1"].Recover(b.now, []Member{members[0], x, y}, time.Minute); err != nil {
		t.Fatal(err)
	}
	b.pass(time.Second)
	b.cut["pi"] = false
	b.pass(5 * time.Second)
	if problem, _ := b.nodes["n1"].Changing(); !strings.Contains(problem, "pi responds, so it is not lost") || b.nodes["n1"].Voters().Version != 1 {
		t.Errorf("%q, %+v", problem, b.nodes["n1"].Voters())
	}
}

// TestRecoveryWait: new voters wait for 1.05 of the longest lease, neither less nor more.
func TestRecoveryWait(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	b.off("n2")
	b.off("pi")
	b.pass(10 * time.Second)
	b.want("n1", true)
	if err := b.nodes["n1"].Recover(b.now, b.nodes["n1"].Voters().Members[:1], time.Minute); err != nil {
		t.Fatal(err)
	}
	b.pass(recoveryGrace + 63*time.Second)
	b.expect("n1", "")
	b.pass(500 * time.Millisecond)
	b.expectAbove("n1", 1<<holderBits)
}

// TestUsedWitness: new servers adopt the set of a witness with a used disk. They bootstrap their own once that disk is
// wiped and they have restarted.
func TestUsedWitness(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	file := b.nodes["n1"].file
	delete(b.nodes, "pi")
	for i, node := range []string{"n1", "n2"} {
		b.voters[node] = NewVoter(b.now, Head{StorageID: StorageID{byte(20 + i)}}, nil, file)
		b.start(node, file)
	}
	b.pass(10 * time.Second)
	if a := b.nodes["n1"].VoterStatuses(b.now); !a[0].StorageLost || !a[1].StorageLost || a[2].StorageLost {
		t.Errorf("%+v", a)
	}
	b.voters["pi"] = NewVoter(b.now, Head{StorageID: StorageID{30}}, nil, file)
	for _, node := range []string{"n1", "n2"} {
		b.start(node, file)
		b.pass(5 * time.Second)
	}
	b.want("n2", true)
	b.pass(time.Second)
	b.expect("n2", "held 1")
}
