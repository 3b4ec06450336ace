package lease

import (
	"net/netip"
	"testing"
	"time"
)

// A node that has learned its set from a report must not adopt that report again after a dissolution.
func TestDissolvedSetStaysForgotten(t *testing.T) {
	former := Set{Version: 1}
	for i, name := range []string{"n1", "n2", "n3"} {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)}), 8444)
		former.Members = append(former.Members, Member{Node: name, Address: at, StorageID: StorageID{byte(i + 1)}})
	}
	p := NewProposer("n1", 1, Set{Members: former.Members})
	m := NewManager(0, p, former.Members, Timing{Length: 10 * time.Second})
	p.trusts("n2", &former)
	p.Learn(0, former)

	m.SetConfigured(0, nil)
	m.Dissolve(0)
	p.trusts("n2", &former) // a late response
	p.heartbeat = maxMissed + 1
	p.adoptReportedSet(0)
	if got := m.Voters(); got.Version != 0 {
		t.Errorf("the voters are %+v", got)
	}
}

// TestProofEndsWithItsVoters: a new quorum issues the same ballots again.
func TestProofEndsWithItsVoters(t *testing.T) {
	b := newTestCluster(t)
	b.nodes["n2"].proposer.noteProof(b.now, "db", Ballot{Counter: 9, Node: "n1"}) // under voters that were dissolved
	b.nodes["n2"].proposer.noteProof(b.now, "disk", Ballot{Counter: 9, Node: "n1"})
	b.nodes["n2"].RequireFencing(b.now, []string{"db", "disk"})
	b.want("n1", true)
	b.pass(time.Second)
	b.cut["n1"] = true
	b.want("n2", true)
	b.pass(15 * time.Second)
	if got := b.status["n2"]["db"]; got.Unproven != "n1" {
		t.Errorf("the status on n2 is %+v, want it to wait for a proof of n1", got)
	}
}
