package daemon_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"
)

func bareOn(lan int) siteService {
	return siteService{name: fmt.Sprint("bare", lan), lan: lan, number: 80}
}

func programOn(lan int) siteService {
	return siteService{name: fmt.Sprint("program", lan), lan: lan, number: 81, keys: "exec: /bin/true"}
}

var (
	inside  = siteService{name: "inside", lan: 0, number: 82, group: "firewall"}
	outside = siteService{name: "outside", lan: 1, number: 82, group: "firewall"}

	onAllLANs = []siteService{bareOn(0), bareOn(1), bareOn(2), programOn(0), programOn(1), programOn(2), inside, outside}
)

// outage is the failure of one port of a LAN, or of all servers' ports.
type outage struct {
	*site
	lan   int
	hit   []*server
	state platformtest.LinkState
}

// TestLossOfOneNetwork fails one port or one switch at a time, and repairs it.
func TestLossOfOneNetwork(t *testing.T) {
	for seed := range seedtest.Count(*seeds) {
		runVirtual(t, fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := startSite(t, layout{
				servers:   2 + int(seed%2),
				services:  onAllLANs,
				redundant: seed/2%2 == 1,
				clients:   seed%3 != 0,
				equal:     random.IntN(2) == 0,
			})
			for range 3 {
				o := &outage{site: s, lan: random.IntN(lans), hit: s.servers, state: platformtest.DeadPort}
				if random.IntN(2) == 0 {
					o.state = platformtest.Unplugged
				}
				if k := random.IntN(len(s.servers) + 1); k < len(s.servers) {
					o.hit = s.servers[k : k+1]
				}
				s.play(time.Duration(random.IntN(1000)) * time.Millisecond)
				o.check()
			}
		})
	}
}

func (o *outage) String() string {
	return fmt.Sprintf("LAN %d loses %d ports from %s on, unplugged %t", o.lan, len(o.hit), o.hit[0].name, o.state == platformtest.Unplugged)
}

func setPorts(servers []*server, lan int, state platformtest.LinkState) {
	for _, v := range servers {
		v.ports[lan].SetState(state)
	}
}

func (o *outage) spares(name string) bool {
	return !slices.ContainsFunc(o.hit, func(v *server) bool { return v.name == name })
}

func (o *outage) sparesPeerLinks() bool { return o.layout.redundant || o.lan > 0 }

func (o *outage) isolatesAll() bool { return len(o.hit) > 1 && !o.sparesPeerLinks() }

// concerns reports whether a service or its group has an address on the LAN.
func (o *outage) concerns(svc siteService) bool {
	if svc.group != "" {
		return o.lan == inside.lan || o.lan == outside.lan
	}
	return o.lan == svc.lan
}

func (o *outage) check() {
	o.T.Log(o)
	isUnaffected := func(svc siteService) bool { return o.sparesPeerLinks() && !o.concerns(svc) }
	for _, svc := range onAllLANs {
		if isUnaffected(svc) {
			defer o.forbidStarts(svc)()
		}
	}
	setPorts(o.hit, o.lan, o.state)
	failover := o.play(4 * time.Second)
	rest := o.play(6 * time.Second)
	setPorts(o.hit, o.lan, platformtest.LinkUp)
	repair := o.play(settleTime)
	for _, svc := range onAllLANs {
		o.checkFailover(svc, failover[svc])
		switch after := repair[svc]; {
		case len(rest[svc]) > 1:
			o.T.Fatalf("%v: after the failover %s is on %s, want no change", o, svc.name, rest[svc])
		case len(after.last()) != 1:
			o.T.Fatalf("%v: after the repair %s is on %s, want one holder in the end", o, svc.name, after)
		case len(after) > 5:
			o.T.Fatalf("%v: after the repair %s is on %s, want at most four changes", o, svc.name, after)
		case isUnaffected(svc) && len(after) > 1:
			o.T.Fatalf("%v: after the repair %s is on %s, want no change", o, svc.name, after)
		}
	}
}

// checkFailover checks the holders of a service from the beginning of the outage.
func (o *outage) checkFailover(svc siteService, holders timeline) {
	first := holders[0][0]
	switchFailed := len(o.hit) > 1
	hasGateway := o.lan == 0
	hasThirdHost := hasGateway || o.layout.clients || len(o.servers) > 2
	portIsKnown := hasThirdHost || o.state == platformtest.Unplugged
	isBare := svc == bareOn(svc.lan)
	switch {
	case !o.concerns(svc):
		if len(holders) > 1 {
			o.T.Fatalf("%v: %s is on %s, want no change for a service without an address there", o, svc.name, holders)
		}
	case o.isolatesAll():
	case switchFailed, o.spares(first), !portIsKnown && !isBare: // no node is known to be better off
		if slices.ContainsFunc(holders, func(names []string) bool { return !slices.Contains(names, first) }) {
			o.T.Fatalf("%v: %s is on %s, want it to stay on %s", o, svc.name, holders, first)
		}
	case !slices.ContainsFunc(holders.last(), o.spares):
		o.T.Fatalf("%v: %s is on %s, want a failover", o, svc.name, holders)
	}
}

// TestFlappingPort: a port that fails repeatedly costs one failover, and the service returns only when the port is stable.
func TestFlappingPort(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startSite(t, layout{servers: 2, services: onAllLANs, redundant: true, clients: true})
		var holders timeline
		keepPort := func(state platformtest.LinkState, length time.Duration) {
			s.servers[0].ports[1].SetState(state)
			holders = append(holders, s.play(length)[programOn(1)]...)
		}
		for range 6 {
			keepPort(platformtest.DeadPort, 4*time.Second)
			keepPort(platformtest.LinkUp, 2*time.Second)
		}
		keepPort(platformtest.LinkUp, 5*time.Second)
		if got, want := holders.withoutGaps().String(), "[n1] [n2] [n1]"; got != want {
			t.Errorf("the holders are %s, want %s", got, want)
		}
	})
}

func TestGroupMovesOnlyForMoreLinks(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startSite(t, layout{servers: 2, services: onAllLANs, redundant: true, clients: true})
		n1, n2 := s.servers[0], s.servers[1]
		for i, step := range []struct {
			port   *platformtest.Link
			state  platformtest.LinkState
			holder *server
		}{
			{port: n2.ports[0], state: platformtest.DeadPort, holder: n1},
			{port: n1.ports[1], state: platformtest.DeadPort, holder: n1}, // each node lacks one link
			{port: n1.ports[0], state: platformtest.DeadPort, holder: n1}, // nothing shows whose port on that LAN is dead
			{port: n2.ports[0], state: platformtest.LinkUp, holder: n2},
			{port: n1.ports[0], state: platformtest.LinkUp, holder: n2},
			{port: n2.ports[0], state: platformtest.DeadPort, holder: n1}, // the link with the default route counts twice
			{port: n1.ports[1], state: platformtest.LinkUp, holder: n1},
		} {
			t.Log("step", i)
			step.port.SetState(step.state)
			s.expectAfter(inside, 10*time.Second, step.holder)
			s.expectAfter(outside, 0, step.holder)
		}
	})
}

// TestIsolatedGroup: the servers are peers only on the inside LAN of their group.
func TestIsolatedGroup(t *testing.T) {
	pair := layout{servers: 2, services: onAllLANs, clients: true}
	runVirtual(t, "it stays if the switch fails", func(t *testing.T) {
		s := startSite(t, pair)
		time.Sleep(600 * time.Millisecond) // just after the servers have read their interfaces
		setPorts(s.servers, inside.lan, platformtest.Unplugged)
		s.expectMoves(outside, 4*time.Second, "[n1]") // both may yield for a moment
		s.expect(outside, 20*time.Second, "[n1]")
	})
	runVirtual(t, "it returns if the successor dies", func(t *testing.T) {
		s := startSite(t, pair)
		s.servers[0].ports[inside.lan].SetState(platformtest.Unplugged)
		if got, want := s.play(20 * time.Second)[outside].withoutGaps().String(), "[n1] [n2]"; got != want {
			t.Fatalf("the holders are %s, want %s", got, want)
		}
		s.servers[1].Host.PowerOff()
		s.expect(outside, 5*time.Second, "[] [n1]")
	})
}

func TestNoFailbackToADeadPortAfterARestart(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startSite(t, layout{servers: 2, services: []siteService{outside}, clients: true, tolerance: 10 * time.Second})
		s.servers[0].ports[1].SetState(platformtest.DeadPort)
		s.play(30 * time.Second)
		s.restart(s.servers[0])
		s.expect(outside, 40*time.Second, "[n2]")
	})
}

// TestSplitLAN: no third host shows whose port is dead, so both servers announce a bare address.
func TestSplitLAN(t *testing.T) {
	split := func(t *testing.T) *site {
		s := startSite(t, layout{servers: 2, services: onAllLANs})
		s.servers[0].ports[1].SetState(platformtest.DeadPort)
		s.expect(bareOn(1), 10*time.Second, "[n1] [n1 n2]")
		return s
	}
	runVirtual(t, "the standby keeps the address in a failover", func(t *testing.T) {
		s := split(t)
		s.servers[0].Host.PowerOff()
		s.expect(bareOn(1), 10*time.Second, "[n2]")
	})
	runVirtual(t, "it outlasts a reboot of the standby", func(t *testing.T) {
		s := split(t)
		s.reboot(s.servers[1])
		s.expect(bareOn(1), 10*time.Second, "[n1] [n1 n2]")
	})
}
