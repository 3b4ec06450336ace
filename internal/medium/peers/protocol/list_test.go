package protocol

import (
	"testing"
	"time"
)

// TestRemovedHolder: the service stays on a removed node while that runs, and fails over as usual.
func TestRemovedHolder(t *testing.T) {
	w, all := settledRouters(t, 3)
	w.list(all[1].host, all[0].host, false)
	w.list(all[2].host, all[0].host, false)
	if !always(w, all, 2*revokedFor, onlyOn(all, 0)) {
		t.Fatal("the service has moved or runs twice")
	}
	all[0].powerOff()
	runBalancers(w, all, 2*time.Second)
	if all[1].route.Announced == all[2].route.Announced {
		t.Errorf("no single holder: %s", all[1].waits(w))
	}
	runBalancers(w, all, revokedFor)
	if all[1].core.Follows(all[0].id) {
		t.Error("the removed node is still followed")
	}
}

// TestRemovedSilentHolder: a hold that never expires outlasts the removal, until the node is revoked.
func TestRemovedSilentHolder(t *testing.T) {
	w, all := settledRouters(t, 2)
	for _, b := range all {
		b.spec.DeadAfter = 0
		b.powerOff()
	}
	for _, b := range all {
		b.boot(w)
	}
	runBalancers(w, all, 10*time.Second)
	all[0].core = nil
	w.list(all[1].host, all[0].host, false)
	if !always(w, all[1:], 2*revokedFor, onlyOn(all, 0)) {
		t.Fatal("the service runs twice")
	}
	all[1].core.Revoked(w.now, all[0].id)
	runBalancers(w, all[1:], revokedFor+2*time.Second)
	if !all[1].route.Announced || all[1].core.Follows(all[0].id) {
		t.Errorf("no takeover: %s", all[1].waits(w))
	}
}

// TestListChangeCutsNothingOff: without a gateway, a node loses its removed peer, and gets one that never answers.
func TestListChangeCutsNothingOff(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	a.blocked[theRoute] = true
	w.run(2 * gatewayTimeout)
	w.list(a, b, false)
	b.on, b.core = false, nil
	for _, listed := range []bool{false, true} {
		w.list(a, b, listed)
		for end := w.now + 2*revokedFor; w.now < end; w.run(time.Millisecond) {
			if l := a.links; len(l.Full) == 0 || l.LANOnly {
				t.Fatalf("listed %t: %+v", listed, l)
			}
		}
	}
	w.start(b)
	w.run(2 * time.Second)
	b.on, b.core = false, nil
	w.run(time.Second)
	if len(a.links.Full) > 0 {
		t.Errorf("after the loss of a peer that had answered: %+v", a.links)
	}
}

func TestListChangeKeepsStreams(t *testing.T) {
	w := newWorld(t, 1, 3)
	a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
	stream := a.following[b.id]
	c.core = nil
	w.list(a, c, false)
	w.run(revokedFor + time.Second)
	if a.core.Follows(c.id) {
		t.Error("the removed node is still followed")
	}
	w.start(c)
	w.list(a, c, true)
	w.run(time.Second)
	if !w.knows(a, c) || a.following[b.id] != stream || len(a.losses[b.id]) > 0 {
		t.Errorf("records %v, lost %v", a.records, a.losses)
	}
}

// TestReplacementOfRevoked: a new host with the address of a revoked one, and none of its state, is accepted.
func TestReplacementOfRevoked(t *testing.T) {
	w, all := settledRouters(t, 2)
	w.rejected, w.revoked = all[0].id, true
	runBalancers(w, all, revokedFor+2*time.Second)
	all[0].powerOff()
	w.rejected, w.revoked = 0, false
	all[0].boot(w)
	runBalancers(w, all, 15*time.Second)
	if p := all[1].node.Others().Node(all[0].id); p == nil || p.Record == nil || !all[1].node.Others().Up(all[0].id) || all[0].route.Announced == all[1].route.Announced {
		t.Errorf("%+v; routes %+v, %+v", p, all[0].route, all[1].route)
	}
}
