package protocol

import (
	"testing"
	"time"
)

func onlyOn(all []*balancer, holder int) func() bool {
	return func() bool {
		for i, b := range all {
			if b.on && b.route.Owned != (i == holder) {
				return false
			}
		}
		return true
	}
}

// TestTLSErrorIsNoDeath: whichever node is rejected, and whichever reboots then, the service stays where it is.
func TestTLSErrorIsNoDeath(t *testing.T) {
	for hosts := 2; hosts <= 3; hosts++ {
		for rejected := range 2 {
			w, all := settledRouters(t, hosts)
			w.rejected = all[rejected].id
			stayed := always(w, all, 20*time.Second, onlyOn(all, 0))
			if hosts == 2 || rejected == 1 { // without saved state, a third node would know nothing of the holder
				all[1].boot(w)
			}
			if !stayed || !always(w, all, 70*time.Second, onlyOn(all, 0)) {
				t.Fatalf("%d hosts, %d rejected: it has moved or runs twice at %v", hosts, rejected, w.now)
			}
		}
	}
}

// TestTakeoverBesideARejectedNode: the nodes that are connected carry on, and the third one starts nothing.
func TestTakeoverBesideARejectedNode(t *testing.T) {
	w, all := settledRouters(t, 3)
	w.rejected = all[1].id
	runBalancers(w, all, 10*time.Second)
	all[0].powerOff()
	runBalancers(w, all, 2*time.Second)
	if !always(w, all, 20*time.Second, onlyOn(all, 2)) {
		t.Errorf("the rejected node: %+v; the other one: %s", all[1].route, all[2].waits(w))
	}
}

func TestTakeoverFromAnUntrustedHolder(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*balancer)
		within time.Duration
	}{
		"its host dies": {(*balancer).powerOff, 2 * time.Second},
		"its srrd ends": {func(b *balancer) { b.core = nil }, distrustFor + time.Second},
	} {
		w, all := settledRouters(t, 2)
		w.rejected = all[0].id
		runBalancers(w, all, 20*time.Second)
		c.end(all[0])
		runBalancers(w, all[1:], c.within)
		if !all[1].route.Announced {
			t.Errorf("%s: no takeover: %s", name, all[1].waits(w))
		}
	}
}

// TestRevokedHolderBlocksNothing: without the revocation this service would wait for an operator.
func TestRevokedHolderBlocksNothing(t *testing.T) {
	w, all := settledRouters(t, 2)
	for _, b := range all {
		b.spec.DeadAfter = 0
		b.powerOff()
	}
	for _, b := range all {
		b.boot(w)
	}
	runBalancers(w, all, 10*time.Second)
	w.rejected, w.revoked = all[0].id, true
	if !always(w, all, revokedFor-time.Second, onlyOn(all, 0)) {
		t.Error("the holder had no time to stop")
	}
	runBalancers(w, all, 3*time.Second)
	if !all[1].route.Announced {
		t.Error("no takeover")
	}
}

func (b *balancer) waits(w *world) string {
	e, _ := b.node.Explain(clock(w), b.spec.Unit())
	return e.Members[0].Waits
}

// settledRouters have run for long enough to have each other's latest records.
func settledRouters(t *testing.T, hosts int) (*world, []*balancer) {
	w, all := routers(t, hosts, true)
	runBalancers(w, all, 5*time.Second)
	return w, all
}
