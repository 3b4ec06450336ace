package daemontest

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/platform/platformtest"
)

// switchBootTime is how long the ports of a rebooting switch have no carrier.
const switchBootTime = 12 * time.Second

var networkFaults = []*verb{
	{name: "link-down", detection: carrierLoss, onWitness: true, do: updateLinks, repair: undo(updateLinks)},
	{name: "dead-port", detection: portLoss, onWitness: true, do: updateLinks, repair: undo(updateLinks)},
	{name: "short-outage", detection: shortOutage, onWitness: true, do: interruptLink},
	{name: "switch-reboot", detection: carrierLoss, onAllServers: true, do: rebootSwitch},
	{
		name:      "session-down",
		applies:   func(f Features) bool { return f.Routed },
		detection: sessionLoss,
		do:        func(s *step) { s.node.Host.SetSession(nil) },
		repair:    func(s *step) { s.node.Host.SetSession(s.node.Uplink) },
	},
	{
		name:      "rack-uplink-down",
		applies:   func(f Features) bool { return !f.Routed && !f.hasRouteToClient() },
		detection: gatewayLoss,
		do:        func(s *step) { setRackUplink(s, false) },
		repair:    func(s *step) { setRackUplink(s, true) },
	},
	{name: "block-peers", detection: hostLoss, onAllServers: true, do: blockPeers(true), repair: blockPeers(false)},
	{
		name:      "partial-partition",
		detection: hostLoss,
		onWitness: true,
		do:        func(s *step) { s.node.Host.SetIgnored(s.site.otherServer(s.node).Host) },
		repair:    func(s *step) { s.node.Host.SetIgnored(nil) },
	},
}

// harmlessEvents excuse nothing, and extend no bound. Some are faults in a cluster whose peers or clients need that part.
var harmlessEvents = []*verb{
	{
		name:       "no-default-route",
		applies:    func(f Features) bool { return !f.NoGateway },
		detection:  pathFault,
		isHarmless: Features.hasRouteToClient,
		do:         func(s *step) { s.node.Host.SetGateway(netip.Addr{}) },
		repair:     func(s *step) { s.node.Host.SetGateway(s.node.gateway) },
	},
	{name: "temporary-route", applies: func(f Features) bool { return f.NoGateway }, do: func(s *step) {
		s.node.Host.SetGateway(s.node.network.Router())
		time.Sleep(4 * time.Second)
		s.node.Host.SetGateway(netip.Addr{})
	}},
	{
		name:       "gateway-down",
		detection:  gatewayLoss,
		isHarmless: isOnLAN,
		do:         func(s *step) { s.node.network.Gateway.SetState(platformtest.Unplugged) },
		repair:     func(s *step) { s.node.network.Gateway.SetState(platformtest.LinkUp) },
	},
	{name: "filter-pings", onAllServers: true, do: filterPings(true), repair: filterPings(false)},
	{
		name:       "management-down",
		applies:    Features.hasManagement,
		detection:  hostLoss,
		isHarmless: Features.hasPeersOnUplink,
		do:         updateLinks,
		repair:     undo(updateLinks),
	},
	{
		name:         "management-off",
		applies:      Features.hasManagement,
		detection:    hostLoss,
		isHarmless:   Features.hasPeersOnUplink,
		onAllServers: true,
		do:           updateLinks,
		repair:       undo(updateLinks),
	},
}

// undo returns the repair of a verb whose function applies all outstanding faults of a kind.
func undo(update func(*step)) func(*step) {
	return func(s *step) {
		s.judge.endStep(s)
		update(s)
	}
}

// updateLinks gives the links of all members their outstanding faults.
func updateLinks(s *step) { s.updateLinksOf(s.site.members()) }

func (s *step) updateLinksOf(members []*member) {
	defer s.judge.lock()()
	for _, m := range members {
		switch {
		case s.judge.hasFault(m, "link-down", "switch-reboot"):
			m.Uplink.SetState(platformtest.Unplugged)
		case s.judge.hasFault(m, "dead-port", "short-outage"):
			m.Uplink.SetState(platformtest.DeadPort)
		default:
			m.Uplink.SetState(platformtest.LinkUp)
		}
		switch {
		case m.management == nil:
		case s.judge.hasFault(m, "management-down", "management-off"):
			m.management.SetState(platformtest.Unplugged)
		default:
			m.management.SetState(platformtest.LinkUp)
		}
	}
}

// shortOutage is within the tolerance. Without one, it loses a single heartbeat.
func shortOutage(f Features) time.Duration { return max(tolerated(f), heartbeat) }

func interruptLink(s *step) {
	updateLinks(s)
	time.Sleep(shortOutage(s.site.Features))
	undo(updateLinks)(s)
}

// rebootSwitch brings the port of the step's node up last, just after the others have tested theirs.
func rebootSwitch(s *step) {
	const skew = 40 * time.Millisecond
	updateLinks(s)
	time.Sleep(switchBootTime + clock.Until(pathTestInterval) - skew/2)
	s.judge.beginRepair()
	s.judge.endStep(s)
	s.updateLinksOf(slices.DeleteFunc(slices.Clone(s.site.servers), func(m *member) bool { return m == s.node }))
	time.Sleep(skew)
	updateLinks(s)
}

// setRackUplink puts the node and the last member behind one uplink.
func setRackUplink(s *step, works bool) {
	members := s.site.members()
	s.site.World.AddRack(s.node.Uplink, members[len(members)-1].Uplink).SetUplink(works)
}

// blockPeers is a wrong firewall rule on all servers.
func blockPeers(blocked bool) func(*step) {
	return func(s *step) {
		for _, m := range s.site.servers {
			m.Host.SetBlocked(config.PeersPort, blocked)
		}
	}
}

func filterPings(drops bool) func(*step) {
	return func(s *step) {
		for _, m := range s.site.servers {
			m.Host.SetPingFilter(drops)
		}
	}
}
