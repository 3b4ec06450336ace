package frr

import (
	"net/netip"
	"testing"

	"srr/internal/base/routerid"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

var moving = netip.MustParseAddr("10.71.100.1")

// routeToMoving is the LSA with which a router announces that address.
func routeToMoving(by routerid.ID, age uint16) packet.LSA {
	return packet.LSA{
		Header: packet.Header{Age: age, Type: packet.TypeExternal, ID: packet.QuadFrom(moving), AdvRouter: by, Seq: packet.InitialSeq},
		Body:   &packet.External{Mask: hostMask, ExternalMetric: packet.ExternalMetric{Type2: true, Metric: 1000}},
	}
}

func (x *tested) show(l packet.LSA) {
	x.t.Helper()
	raw, err := l.Seal()
	if err != nil {
		x.t.Fatal(err)
	}
	x.LSDB.Update(lsdb.Where{}, raw)
}

// Whenever the result of Set would change, its caller must be woken.
func TestSuccessorIsAwaited(t *testing.T) {
	x := newTested(t, moving.String())
	woken := func() bool {
		select {
		case <-x.LSDB.successors.changed:
			return true
		default:
			return false
		}
	}
	stub := func(seq int32, links ...packet.RouterLink) packet.LSA {
		return packet.LSA{Header: packet.Header{Type: packet.TypeRouter, ID: 2, AdvRouter: 2, Seq: packet.InitialSeq + seq}, Body: &packet.Router{Links: links}}
	}
	want := routing.Want{Addr: moving, Announce: true, Successor: 2}
	was := x.set(want)[moving].Awaited
	for _, c := range []struct {
		what    string
		lsa     packet.LSA
		awaited bool
	}{
		{"a third router, and this node's own route is not known", routeToMoving(3, 0), false},
		{"this node", routeToMoving(1, 0), true},
		{"a third router withdraws", routeToMoving(3, 3600), true},
		{"the successor", routeToMoving(2, 0), false},
		{"the successor withdraws", routeToMoving(2, 3600), true},
		{"the successor by a stub link", stub(0, packet.RouterLink{Type: packet.LinkStub, ID: packet.QuadFrom(moving), Data: hostMask}), false},
		{"that link goes", stub(1), true},
		{"this node withdraws", routeToMoving(1, 3600), false},
	} {
		x.show(c.lsa)
		told := woken()
		is := x.set(want)[moving].Awaited
		if is != c.awaited || is != was && !told {
			t.Errorf("%s: awaited %v, woken %v", c.what, is, told)
		}
		was = is
	}
	want.Successor = 0
	x.set(want)
	x.show(routeToMoving(1, 0))
	if woken() || x.set(want)[moving].Awaited {
		t.Error("awaited without a successor")
	}
}

// The connection that fills the database is lost and made again; ospfd and its routes stay.
func TestSuccessorIsAwaitedWhileTheDatabaseIsReadAnew(t *testing.T) {
	x := newTested(t, moving.String())
	want := routing.Want{Addr: moving, Announce: true, Successor: 2}
	x.show(routeToMoving(1, 0))
	x.set(want)
	x.LSDB.Reset()
	if !x.set(want)[moving].Awaited {
		t.Error("the holder goes by the word of the successor, and stops")
	}
	x.show(routeToMoving(1, 0))
	x.show(routeToMoving(2, 0))
	if x.set(want)[moving].Awaited {
		t.Error("the route has arrived meanwhile")
	}
}

// Without zebra the holder's route stays, and would draw clients to a node that has stopped.
func TestSuccessorMustUndercutARouteThatStays(t *testing.T) {
	x := newTested(t, moving.String())
	want := routing.Want{Addr: moving, Announce: true, Successor: 2}
	x.show(routeToMoving(1, 0))
	x.show(routeToMoving(2, 0))
	x.withoutZebra(true)
	if !x.set(want)[moving].Awaited {
		t.Error("a route with the same metric is enough")
	}
	x.LSDB.successors.stuck[moving] -= undercutWithin
	if x.set(want)[moving].Awaited {
		t.Error("it waits without end")
	}
	clear(x.LSDB.successors.stuck)
	many := []routing.Want{want}
	for i := range byte(maxMetricChanges) {
		many = append(many, routing.Want{Addr: netip.AddrFrom4([4]byte{10, 0, 0, i}), Announce: true})
	}
	x.LSDB.await(many, true)
	x.LSDB.successors.stuck[moving] -= undercutWithin
	if !x.LSDB.await(many, true)[moving] {
		t.Error("it does not wait for the second batch of metrics")
	}
	clear(x.LSDB.successors.stuck)
	better := routeToMoving(2, 0)
	better.Header.Seq++
	better.Body.(*packet.External).Metric--
	x.show(better)
	if x.set(want)[moving].Awaited {
		t.Error("a better route is not enough")
	}
}
