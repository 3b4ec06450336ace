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
