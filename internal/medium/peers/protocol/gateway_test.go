package protocol

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/service"
)

// routers boots hosts that prefer the first one for a service. Its address is on a LAN, or a host route.
func routers(t *testing.T, hosts int, onLAN bool) (*world, []*balancer) {
	w := newWorld(t, 1, hosts)
	w.carrier = true
	var all []*balancer
	for i, h := range w.hosts {
		b := &balancer{host: h, spec: service.Spec{
			Name: "vip", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.80")}, OnLAN: onLAN, DeadAfter: 7 * time.Second, Preference: 200 - i,
		}}
		b.boot(w)
		all = append(all, b)
	}
	runBalancers(w, all, 6*time.Second)
	if !all[0].route.Announced {
		t.Fatal("the first host does not serve")
	}
	return w, all
}

func (b *balancer) powerOff() { b.on, b.core = false, nil }

// always reports whether a condition holds throughout a period.
func always(w *world, all []*balancer, length time.Duration, so func() bool) bool {
	for end := w.now + length; w.now < end; runBalancers(w, all, time.Millisecond) {
		if !so() {
			return false
		}
	}
	return true
}

func TestHolderOutlivesStandbysAndGateway(t *testing.T) {
	for name, c := range map[string]struct {
		hosts int
		apart time.Duration
	}{
		"the standby with the gateway":   {2, 0},
		"the standby after the gateway":  {2, 5 * time.Second},
		"two standbys after the gateway": {3, 10 * time.Second},
		"two standbys with the gateway":  {3, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, all := routers(t, c.hosts, true)
			all[0].blocked[theRoute] = true
			runBalancers(w, all, c.apart)
			for _, b := range all[1:] {
				b.powerOff()
			}
			if !always(w, all, 10*time.Second, func() bool { return all[0].route.Announced }) {
				t.Error("the holder has withdrawn its address")
			}
		})
	}
}

func TestGatewayDiesWithTheHolder(t *testing.T) {
	w, all := routers(t, 2, true)
	all[0].powerOff()
	all[1].blocked[theRoute] = true
	runBalancers(w, all, time.Second)
	if !all[1].route.Announced {
		t.Error("the standby has not taken over")
	}
}

func TestBootWithoutPeerAndGateway(t *testing.T) {
	w, all := routers(t, 2, true)
	all[0].powerOff()
	all[1].blocked[theRoute] = true
	all[1].boot(w)
	runBalancers(w, all, 4100*time.Millisecond)
	if !all[1].route.Announced {
		t.Error("it does not serve")
	}
}

func isolate(w *world, h *host, so bool) {
	h.blocked[theRoute] = so
	for _, other := range w.hosts {
		h.blocked[other.id], other.blocked[h.id] = so, so
	}
}

func TestCutOffHolderWithdraws(t *testing.T) {
	for name, c := range map[string]struct {
		hosts          int
		onLAN, carrier bool
	}{
		"no carrier":   {2, true, false},
		"a host route": {2, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, all := routers(t, c.hosts, c.onLAN)
			w.carrier = c.carrier
			isolate(w, w.hosts[0], true)
			runBalancers(w, all, time.Second)
			if !always(w, all, 10*time.Second, func() bool { return !all[0].route.Announced && all[1].route.Announced }) {
				t.Error("the address has not moved for good")
			}
		})
	}
}

// The carrier of a LAN says nothing of a service without an address there. Nor does that start when the
// gateway answers again before the holder does.
func TestCarrierStartsNothingElse(t *testing.T) {
	w, all := routers(t, 2, false)
	idle := func() bool { return !all[1].route.Owned }
	isolate(w, w.hosts[1], true)
	stayed := always(w, all, 10*time.Second, idle)
	all[1].blocked[theRoute] = false
	stayed = stayed && always(w, all, time.Second, idle)
	isolate(w, w.hosts[1], false)
	if !stayed || !always(w, all, 5*time.Second, idle) {
		t.Fatalf("the standby has started it at %v", w.now)
	}
	all[0].powerOff()
	runBalancers(w, all, time.Second)
	if !all[1].route.Announced {
		t.Error("the standby has not taken over afterwards")
	}
}

func TestLastStandbyGoesLongAfterTheRest(t *testing.T) {
	w, all := routers(t, 4, true)
	all[0].blocked[theRoute] = true
	all[2].powerOff()
	all[3].powerOff()
	runBalancers(w, all, 10*time.Second)
	all[1].powerOff()
	if !always(w, all, 5*time.Second, func() bool { return all[0].route.Announced }) {
		t.Error("the holder has withdrawn its address")
	}
}

// An isolated server lets its peer win the race on a storage witness. It must not wait for a peer that has failed.
func TestIsolationWithCarrier(t *testing.T) {
	w, all := routers(t, 2, true)
	isolate(w, w.hosts[0], true)
	runBalancers(w, all, time.Second)
	isolated := func(i int) bool { return all[i].node.Isolated() }
	if !always(w, all, 10*time.Second, func() bool { return isolated(0) && !isolated(1) }) {
		t.Errorf("isolated: the holder %v, the standby %v", isolated(0), isolated(1))
	}
	all[0].blocked[all[1].id], all[1].blocked[all[0].id] = false, false
	runBalancers(w, all, 5*time.Second)
	all[1].powerOff()
	if !always(w, all, 5*time.Second, func() bool { return !isolated(0) }) {
		t.Error("the holder is isolated, although its gateway has failed long before its peer")
	}
}
