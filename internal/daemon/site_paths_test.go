package daemon_test

import (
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
		if output, _ := n1.Srrctl("status"); !strings.Contains(output, "srrctl clear web") {
			t.Errorf("status prints\n%s\nwant the advice to clear the failure", output)
		}
		n1.Host.SetSession(n1.Uplink)
		s.command(0, "clear", "web")
		s.expectMoves(hostRoute, 30*time.Second, "[n2] [n1]")
	})
	runVirtual(t, "a drain returns", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		s.servers[1].Host.SetSession(nil)
		s.servers[0].Srrctl("drain")
		s.play(20 * time.Second)
		s.expectMoves(hostRoute, 20*time.Second, "[n1]")
	})
	runVirtual(t, "a plain move stays", func(t *testing.T) {
		s := startServers(t, 2, hostRoute)
		s.servers[1].Host.SetSession(nil)
		s.command(0, "move", "web", "n2")
		s.play(time.Second)
		s.expectMoves(hostRoute, 40*time.Second, "[n2]")
	})
	runVirtual(t, "silence everywhere costs one try of each node", func(t *testing.T) {
		s := startServers(t, 3, hostRoute)
		for _, v := range s.servers {
			v.Host.SetSession(nil)
		}
		s.expectMoves(hostRoute, 90*time.Second, "[n1] [n2] [n3] [n1]")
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
		if output, _ := s.servers[0].Srrctl("show", "vip"); !strings.Contains(output, "the standby n2 cannot announce") {
			t.Errorf("show prints\n%s\nwant no protection by n2", output)
		}
		if output, _ := s.servers[1].Srrctl("doctor"); !strings.Contains(output, "lost its default route") {
			t.Errorf("doctor prints\n%s\nwant the lost route", output)
		}
		s.servers[0].Host.PowerOff()
		s.expectMoves(vip, settleTime, "[n2]")
	})
}
