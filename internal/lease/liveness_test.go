package lease

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// TestMovedVoter: a voter with a new address is queried there.
func TestMovedVoter(t *testing.T) {
	a, next := NewProposer("n1", 0, trio), slices.Clone(trio.Members)
	next[2] = Member{Node: "n3", Address: netip.MustParseAddrPort("10.0.0.9:7070")}
	if err := a.Change(0, next); err != nil {
		t.Fatal(err)
	}
	var asked []Member
	for _, l := range a.Envelopes() {
		asked = append(asked, l.To)
	}
	if !slices.ContainsFunc(asked, func(m Member) bool { return m.Address == next[2].Address }) || len(asked) != 3 {
		t.Errorf("%v", asked)
	}
}

// TestThreeBecomeFive: the holder goes on with its lease, and then any two voters may fail.
func TestThreeBecomeFive(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	five := slices.Clone(b.nodes["n2"].Voters().Members)
	for i, node := range []string{"n4", "n5"} {
		m := Member{Node: node, Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 1, byte(i)}), 1)}
		five = append(five, m)
		b.voters[node] = NewVoter(b.now, Head{StorageID: StorageID{byte(10 + i)}}, nil, b.nodes["n1"].file)
	}
	if err := b.nodes["n2"].Change(b.now, five); err != nil {
		t.Fatal(err)
	}
	b.pass(5 * time.Second)
	for node, h := range b.nodes {
		if s := h.Voters(); s.Version != 2 || len(s.Members) != 5 {
			t.Errorf("%s knows %+v", node, s)
		}
	}
	b.expect("n1", "held 1")
	b.cut["pi"], b.cut["n5"] = true, true
	b.pass(time.Minute)
	b.expect("n1", "held 1")
	b.cut["n4"] = true
	b.pass(6 * time.Second)
	b.expect("n1", "ending 1")
}

// TestSplitVote: the witness is down, and both nodes ask at the same moment. Each reaches its own voter first.
func TestSplitVote(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	b.want("n1", true)
	b.want("n2", true)
	held := false
	for end := b.now + 5*time.Second; b.now < end; b.now += 5 * time.Millisecond {
		var local, remote []func()
		for _, node := range []string{"n1", "n2"} {
			m := b.nodes[node]
			m.Tick(b.now)
			for _, e := range m.Envelopes() {
				deliver := func() {
					response, _ := b.voters[e.To.Node].Handle(b.now, node, &e.Request)
					m.HandleResponse(b.now, e.To.Node, &response)
				}
				if e.To.Node == node {
					local = append(local, deliver)
				} else if e.To.Node != "pi" {
					remote = append(remote, deliver)
				}
			}
			for _, c := range m.Changes(b.now) {
				held = held || c.Status.Held
			}
		}
		for _, deliver := range slices.Concat(local, remote) {
			deliver()
		}
	}
	if !held {
		t.Error("no node has the lease after 5 s, want the proposers to retry at different times")
	}
}
