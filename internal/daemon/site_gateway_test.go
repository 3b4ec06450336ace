package daemon_test

import (
	"testing"
	"time"

	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"
)

// takeoverTime covers the detection of a lost peer, and the ARP probe for its address.
const takeoverTime = 1500 * time.Millisecond

var routedProgram = siteService{name: "routed", number: 1, routed: true, keys: "exec: /bin/true"}

// startServers starts a site in which n1 holds the services.
func startServers(t *testing.T, servers int, services ...siteService) *site {
	s := startSite(t, layout{servers: servers, services: services})
	for _, svc := range services {
		s.expect(svc, 0, "[n1]")
	}
	return s
}

func TestHolderOutlivesStandbysAndGateway(t *testing.T) {
	// Each pause precedes the loss of one standby.
	for name, pauses := range map[string][]time.Duration{
		"the standby with the gateway":         {0},
		"the standby after the gateway":        {5 * time.Second},
		"two standbys with the gateway":        {0, 0},
		"two standbys after the gateway":       {10 * time.Second, 0},
		"the last standby long after the rest": {0, 0, 10 * time.Second},
	} {
		runVirtual(t, name, func(t *testing.T) {
			s := startServers(t, 1+len(pauses), vip)
			s.gateway.SetState(platformtest.DeadPort)
			for i, pause := range pauses {
				s.expect(vip, pause, "[n1]")
				s.servers[len(pauses)-i].Host.PowerOff()
			}
			s.expect(vip, 10*time.Second, "[n1]")
		})
	}
}

func TestGatewayDiesWithTheHolder(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.servers[0].Host.PowerOff()
		s.gateway.SetState(platformtest.DeadPort)
		s.expect(vip, takeoverTime, "[] [n2]")
	})
}

func TestBootWithoutPeerAndGateway(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.servers[0].Host.PowerOff()
		s.gateway.SetState(platformtest.DeadPort)
		s.reboot(s.servers[1])
		s.expect(vip, 4100*time.Millisecond, "[] [n2]")
	})
}

func TestUnpluggedHolderWithdraws(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip)
		s.servers[0].Uplink.SetState(platformtest.Unplugged)
		s.play(2500 * time.Millisecond) // A link counts as lost a second after srrd has found it without carrier.
		s.expect(vip, 10*time.Second, "[n2]")
	})
}

// TestCarrierStartsNothingElse: the carrier of a LAN says nothing of a service without an address there. Nor does that
// start when the gateway responds again before the holder does.
func TestCarrierStartsNothingElse(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		s := startServers(t, 2, vip, routedProgram)
		n1, n2 := s.servers[0], s.servers[1]
		blockPeers := func(blocked bool) {
			n1.Host.SetBlocked(peerPort, blocked)
			n2.Host.SetBlocked(peerPort, blocked)
		}
		allow := s.forbidStarts(routedProgram)
		n2.Uplink.SetState(platformtest.DeadPort)
		s.expect(routedProgram, 10*time.Second, "[n1]")
		blockPeers(true)
		n2.Uplink.SetState(platformtest.LinkUp)
		s.expect(routedProgram, time.Second, "[n1]")
		blockPeers(false)
		s.expect(routedProgram, 5*time.Second, "[n1]")
		allow()
		n1.Host.PowerOff()
		s.expect(routedProgram, takeoverTime, "[] [n2]")
	})
}
