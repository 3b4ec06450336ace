package daemon_test

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"
)

var hostRoute = siteService{name: "web", number: 80, routed: true, keys: "overlap: false"}

// expectMoves lets time pass, and compares the successive holders.
func (s *site) expectMoves(svc siteService, length time.Duration, want string) {
	s.T.Helper()
	if got := s.play(length)[svc].withoutGaps().String(); got != want {
		s.T.Fatalf("the holders of %s are %s, want %s", svc.name, got, want)
	}
}

func (s *site) command(on int, args ...string) {
	s.T.Helper()
	if output, code := s.servers[on].Srrctl(args...); code != 0 {
		s.T.Fatalf("srrctl %s exits with %d, want 0: %s", args, code, output)
	}
}

// TestTrialMoves: nothing tests the routing sessions, so only the probes from the standby show their loss.
func TestTrialMoves(t *testing.T) {
	runVirtual(t, "a failback returns, and is held off until clear", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		n1 := s.servers[0]
		n1.Host.SetSession(nil)
		n1.Host.PowerOff()
		s.play(settleTime)
		s.boot(n1)
		s.expectMoves(hostRoute, time.Minute, "[n2] [n1] [n2]")
		if output, _ := n1.Srrctl("status"); !strings.Contains(output, "a missing route; srrctl clear web") {
			t.Errorf("status prints\n%s\nwant the advice to clear the failure", output)
		}
		n1.Host.SetSession(n1.Uplink)
		s.command(0, "clear", "web")
		s.expectMoves(hostRoute, 30*time.Second, "[n2] [n1]")
	})
	runVirtual(t, "a drain returns", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		s.servers[1].Host.SetSession(nil)
		if output, _ := s.servers[0].Srrctl("drain"); !strings.Contains(output, "it has failed on n2: trial move failed") {
			t.Errorf("drain prints\n%s\nwant the failed trial", output)
		}
		s.expectMoves(hostRoute, 20*time.Second, "[n1]")
	})
	runVirtual(t, "a plain move stays", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		s.servers[1].Host.SetSession(nil)
		s.command(0, "move", "web", "n2")
		s.play(time.Second)
		s.expectMoves(hostRoute, 40*time.Second, "[n2]")
	})
	runVirtual(t, "move --or-back returns, and can be repeated after the repair", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		n2 := s.servers[1]
		n2.Host.SetSession(nil)
		const want = "has failed: its address does not respond to probes from the standbys; it was moved back to n1"
		if output, _ := s.servers[0].Srrctl("move", "web", "n2", "--or-back"); !strings.Contains(output, want) {
			t.Errorf("move prints\n%s\nwant %q", output, want)
		}
		s.expectMoves(hostRoute, 20*time.Second, "[n1]")
		n2.Host.SetSession(n2.Uplink)
		s.command(0, "move", "web", "n2", "--or-back")
		s.expectMoves(hostRoute, 20*time.Second, "[n2]")
	})
	runVirtual(t, "move --or-back returns although srrctl has lost its server", func(t *testing.T) {
		s := startServers(t, 3, hostRoute)
		s.servers[1].Host.SetSession(nil)
		time.AfterFunc(2*time.Second, func() { s.restart(s.servers[2]) })
		s.servers[2].Srrctl("move", "web", "n2", "--or-back")
		s.expectMoves(hostRoute, 30*time.Second, "[n2] [n1]")
	})
	runVirtual(t, "a moved service that falls silent later tries another node", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		s.command(0, "move", "web", "n2", "--wait")
		s.servers[1].Host.SetSession(nil)
		s.expectMoves(hostRoute, 30*time.Second, "[n2] [n1]")
	})
	runVirtual(t, "silence everywhere costs one try of each node", func(t *testing.T) {
		s := startServers(t, 3, hostRoute)
		for _, v := range s.servers {
			v.Host.SetSession(nil)
		}
		s.expectMoves(hostRoute, 90*time.Second, "[n1] [n2] [n3] [n1]")
		s.servers[0].Host.PowerOff()
		s.expectMoves(hostRoute, 2*time.Second, "[n2]")
	})
}

// startAfterTrial returns a pair without preferences whose service has left n1, since a fault has made it silent there.
func startAfterTrial(t *testing.T, silence func(*platformtest.Host)) *site {
	s := startSite(t, layout{servers: 2, services: []siteService{hostRoute}, equal: true})
	s.command(0, "move", "web", "n1", "--wait")
	s.command(0, "unmove", "web")
	s.play(settleTime)
	silence(s.servers[0].Host)
	s.expectMoves(hostRoute, 30*time.Second, "[n1] [n2]")
	return s
}

func (s *site) powerCycle(v *server) {
	v.Host.PowerOff()
	s.play(settleTime)
	s.boot(v)
}

// TestFailoverAfterTrialMove: the service fails over to the node that it has left as silent, and nobody has run clear.
func TestFailoverAfterTrialMove(t *testing.T) {
	loseSession := func(h *platformtest.Host) { h.SetSession(nil) }
	runVirtual(t, "a repaired node keeps it after a partition", func(t *testing.T) {
		s := startAfterTrial(t, loseSession)
		n1, n2 := s.servers[0], s.servers[1]
		n1.Host.SetSession(n1.Uplink)
		n2.Uplink.SetState(platformtest.DeadPort)
		s.play(26 * time.Second)
		n2.Uplink.SetState(platformtest.LinkUp)
		s.expectMoves(hostRoute, time.Minute, "[n1 n2] [n1]")
	})
	runVirtual(t, "a node that only drops pings keeps it", func(t *testing.T) {
		s := startAfterTrial(t, func(h *platformtest.Host) { h.SetPingFilter(true) })
		s.powerCycle(s.servers[1])
		s.expectMoves(hostRoute, time.Minute, "[n1]")
	})
	runVirtual(t, "the status advises clear, which moves it from a node that is still silent", func(t *testing.T) {
		s := startAfterTrial(t, loseSession)
		s.powerCycle(s.servers[1])
		s.expectMoves(hostRoute, time.Minute, "[n1]")
		const advice = "on n1: look for a filter or a missing route; to try another node: srrctl clear web"
		for _, v := range s.servers {
			if output, _ := v.Srrctl("status"); !strings.Contains(output, advice) {
				t.Errorf("status on %s prints\n%s\nwant %q", v.name, output, advice)
			}
		}
		s.command(0, "clear", "web")
		s.play(time.Second)
		s.expectMoves(hostRoute, time.Minute, "[n2]")
	})
}

// TestLossyStandby: the standby's own port loses 40 % of its frames, and with them its probes of the holder.
func TestLossyStandby(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startSite(t, layout{servers: 2, redundant: true, services: []siteService{hostRoute}})
		r := rand.New(rand.NewPCG(1, 0))
		for range 300 {
			for range 20 {
				state := platformtest.LinkUp
				if r.IntN(100) < 40 {
					state = platformtest.DeadPort
				}
				s.servers[1].Uplink.SetState(state)
				time.Sleep(50 * time.Millisecond)
			}
			if output, _ := s.servers[0].Srrctl("status"); strings.Contains(output, "not served") {
				t.Fatalf("status prints\n%s\nwant no outage", output)
			}
		}
	})
}

func TestDeadGatewayMovesNothing(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.gateway.SetState(platformtest.DeadPort)
		s.expect(vip, 15*time.Second, "[n1]")
		s.restart(s.servers[1])
		s.expect(vip, 15*time.Second, "[n1]")
		s.gateway.SetState(platformtest.LinkUp)
		s.expect(vip, 15*time.Second, "[n1]")
	})
}

func TestStandbyWithoutDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.servers[1].Host.SetGateway(netip.Addr{})
		s.play(settleTime)
		if output, _ := s.servers[0].Srrctl("show", "vip"); !strings.Contains(output, "the standby n2 has no working default route") {
			t.Errorf("show prints\n%s\nwant no protection by n2", output)
		}
		if output, _ := s.servers[1].Srrctl("doctor"); !strings.Contains(output, "has no default route") {
			t.Errorf("doctor prints\n%s\nwant the lost route", output)
		}
		s.servers[0].Host.PowerOff()
		s.expectMoves(vip, settleTime, "[n2]")
	})
}

func TestFlappingDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		for _, want := range []string{"[n2] [n1]", "[n2] [n1]", "[n2]", "[n2]"} {
			s.servers[0].Host.SetGateway(netip.Addr{})
			s.play(6 * time.Second)
			s.servers[0].Host.SetGateway(onLAN(0, 254).Addr())
			s.expectMoves(vip, 8*time.Second, want)
		}
		s.expectMoves(vip, time.Minute, "[n2] [n1]")
	})
}

func TestNewSrrdNoticesALostDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		n1 := s.servers[0]
		s.restart(n1)
		s.play(settleTime)
		n1.Host.SetGateway(netip.Addr{})
		s.expectMoves(vip, settleTime, "[n1] [n2]")
	})
}

// TestNewSrrdToleratesABrieflyMissingDefaultRoute covers each phase of the gateway test, which runs once a second.
func TestNewSrrdToleratesABrieflyMissingDefaultRoute(t *testing.T) {
	for phase := time.Duration(0); phase < time.Second; phase += 250 * time.Millisecond {
		t.Run(phase.String(), func(t *testing.T) {
			daemontest.Run(t, func(t *testing.T) {
				s := startServers(t, 2, vip)
				n1 := s.servers[0]
				time.Sleep(phase)
				n1.Host.SetGateway(netip.Addr{})
				repair := time.AfterFunc(2900*time.Millisecond, func() { n1.Host.SetGateway(onLAN(0, 254).Addr()) })
				defer repair.Stop()
				s.restart(n1)
				s.expectMoves(vip, settleTime, "[n1]")
			})
		})
	}
}

func TestAnycastWithoutDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		dns := siteService{name: "dns", number: 53, routed: true, keys: "anycast: true"}
		s := startSite(t, layout{servers: 2, services: []siteService{dns}})
		s.servers[0].Host.SetGateway(netip.Addr{})
		s.expectMoves(dns, settleTime, "[n1 n2] [n2]")
		s.servers[1].Host.SetGateway(netip.Addr{})
		s.expectMoves(dns, settleTime, "[n2] [n1 n2]")
	})
}

func TestPreferredHolderReturnsFromIsolation(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.servers[0].Uplink.SetState(platformtest.DeadPort)
		s.play(7600 * time.Millisecond)
		s.servers[0].Uplink.SetState(platformtest.LinkUp)
		s.expectMoves(vip, settleTime, "[n1 n2] [n1]")
	})
}

// TestServiceBringsTheDefaultRoute plays the hooks of a pair of routers, which lag behind the address.
func TestServiceBringsTheDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		n1, n2 := s.servers[0], s.servers[1]
		n2.Host.SetGateway(netip.Addr{})
		s.play(settleTime)
		s.command(0, "drain")
		n1.Host.SetGateway(netip.Addr{})
		n2.Host.SetGateway(onLAN(0, 254).Addr())
		s.play(20 * time.Second)
		s.restart(n2)
		s.expectMoves(vip, 20*time.Second, "[n2]")
		s.command(0, "undrain")
		s.expectAfter(vip, 5*time.Second, n1)
	})
}

func TestRollingRestartCausesNoFailbackWithoutDefaultRoute(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		n1, n2 := s.servers[0], s.servers[1]
		n1.Host.SetGateway(netip.Addr{})
		s.expectAfter(vip, 20*time.Second, n2)
		s.restart(n2)
		s.expectMoves(vip, 20*time.Second, "[n2]")
		s.restart(n1)
		s.expectMoves(vip, 20*time.Second, "[n2]")
	})
}
