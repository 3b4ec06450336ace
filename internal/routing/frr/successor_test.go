package frr

import (
	"net/netip"
	"testing"

	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routerid"
	"srr/internal/routing"
)

func TestSuccessorIsAwaited(t *testing.T) {
	addr := netip.MustParseAddr("10.71.100.1")
	x := newTested(t, addr.String())
	for _, c := range []struct {
		what             string
		by               routerid.ID
		age              uint16
		arrived, awaited bool
	}{
		{"a third router, and this node's own route is not known", 3, 0, false, false},
		{"this node", 1, 0, false, true},
		{"a third router withdraws", 3, 3600, false, true},
		{"the successor", 2, 0, true, false},
		{"the successor withdraws", 2, 3600, false, true},
	} {
		l := packet.LSA{
			Header: packet.Header{Age: c.age, Type: packet.TypeExternal, ID: packet.QuadFrom(addr), AdvRouter: c.by, Seq: packet.InitialSeq},
			Body:   &packet.External{Mask: hostMask, ExternalMetric: packet.ExternalMetric{Type2: true, Metric: 1000}},
		}
		raw, err := l.Seal()
		if err != nil {
			t.Fatal(err)
		}
		x.LSDB.Update(lsdb.Where{}, raw)
		arrived := len(x.LSDB.successors.arrived) > 0
		if arrived {
			<-x.LSDB.successors.arrived
		}
		awaited := x.set(routing.Want{Addr: addr, Announce: true, Successor: 2})[addr].Awaited
		if arrived != c.arrived || awaited != c.awaited {
			t.Errorf("%s: arrived %v, awaited %v", c.what, arrived, awaited)
		}
	}
	if x.set(routing.Want{Addr: addr, Announce: true})[addr].Awaited {
		t.Error("awaited without a successor")
	}
}
