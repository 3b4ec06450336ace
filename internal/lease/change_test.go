package lease

import (
	"slices"
	"testing"
	"time"
)

// TestFewerVoters: five voters become three, two of which are off or have lost their disks. If the current voters
// agreed to that, no lease could be granted any more.
func TestFewerVoters(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	n1 := b.nodes["n1"]
	if err := n1.Change(b.now, append(slices.Clone(n1.Voters().Members), b.add("x"), b.add("y"))); err != nil {
		t.Fatal(err)
	}
	b.pass(time.Second)
	five := n1.Voters().Members
	b.cut["x"] = true
	b.voters["y"] = NewVoter(b.now, Head{StorageID: StorageID{99}}, nil, nil)
	if err := n1.Change(b.now, []Member{five[0], five[3], five[4]}); err != nil {
		t.Fatal(err)
	}
	b.pass(15 * time.Second)
	b.expect("n1", "held 1")
	if problem, _ := n1.Changing(); problem != "no answer from x, y" {
		t.Errorf("it waits for %q", problem)
	}
	b.cut["x"] = false
	b.pass(15 * time.Second)
	b.expect("n1", "held 1")
	if now := nodes(n1.Voters().Members); now != "n1, x, y" {
		t.Errorf("%s vote", now)
	}
}

// TestBootstrapIsPreempted: another proposer preempts the bootstrap just before its Begin, and dies. The first one
// starts over at once instead of repeating the rejected request.
func TestBootstrapIsPreempted(t *testing.T) {
	b := newTestCluster(t)
	file := b.nodes["n1"].Voters().Members
	founder := NewProposer("x", 1, Set{Members: file})
	if err := founder.Change(b.now, file); err != nil {
		t.Fatal(err)
	}
	outbid := false
	for end := b.now + 5*time.Second; b.now < end; b.now += 5 * time.Millisecond {
		founder.Tick(b.now)
		for _, l := range founder.Envelopes() {
			if l.Request.Kind == Begin && !outbid {
				outbid = true
				for _, v := range b.voters {
					v.head.Promised = Ballot{Counter: 50, Node: "y"}
				}
			}
			a, _ := b.voters[l.To.Node].Handle(b.now, "x", &l.Request)
			founder.HandleResponse(b.now, l.To.Node, &a)
		}
	}
	if _, changing := founder.Changing(); !outbid || changing || founder.Set().Version != 1 {
		t.Errorf("outbid: %v, still changing: %v, the set: %+v", outbid, changing, founder.Set())
	}
}

// TestNoSecondFounding: all configured voters have new disks, and one of their nodes knows of a newer set.
func TestNoSecondFounding(t *testing.T) {
	b := newTestCluster(t)
	file := b.nodes["n1"].Voters().Members
	b.voters[file[1].Node].ObserveSet(Set{Version: 4, Members: []Member{{Node: "a"}, {Node: "b"}, {Node: "c"}}})
	founder := NewProposer("x", 1, Set{Members: file})
	if err := founder.Change(b.now, file); err != nil {
		t.Fatal(err)
	}
	for end := b.now + time.Minute; b.now < end; b.now += 5 * time.Millisecond {
		founder.Tick(b.now)
		for _, l := range founder.Envelopes() {
			a, _ := b.voters[l.To.Node].Handle(b.now, "x", &l.Request)
			founder.HandleResponse(b.now, l.To.Node, &a)
		}
	}
	for name, v := range b.voters {
		if s := v.Head().Set; s.Version > 0 {
			t.Errorf("%s votes with %+v", name, s)
		}
	}
}

// TestSilentVoters: a change names the new voters that do not respond, until they do or another problem arises.
func TestSilentVoters(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	n1 := b.nodes["n1"]
	expect := func(wantChanging bool, want ...string) {
		t.Helper()
		b.pass(2 * time.Second)
		if problem, changing := n1.Changing(); changing != wantChanging || !slices.Equal(n1.SilentVoters(), want) {
			t.Fatalf("changing: %v (%s), silent: %v; want %v, %v", changing, problem, n1.SilentVoters(), wantChanging, want)
		}
	}
	expect(false)
	next := append(slices.Clone(n1.Voters().Members), b.add("x"), b.add("y"))
	b.cut["x"], b.cut["y"] = true, true
	if err := n1.Change(b.now, next); err != nil {
		t.Fatal(err)
	}
	expect(true, "x", "y")
	b.cut["x"] = false
	expect(true, "y")

	// y responds, but as a voter of another cluster.
	b.voters["y"] = NewVoter(b.now, Head{StorageID: StorageID{99}, Set: Set{Version: 9}}, nil, nil)
	b.cut["y"] = false
	expect(true)
}
