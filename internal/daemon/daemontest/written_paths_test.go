package daemontest

import (
	"testing"
	"time"
)

// pathSchedules cut a server off from its clients: a link, a port, a route or a routing session fails.
var pathSchedules = map[string]Schedule{
	"a rename causes no second trial move": written(
		Features{Routed: true, RoutingCheck: true, ManagementPeers: true, ManagementGateway: true, Shared: true, Tolerance: 3 * time.Second},
		"filter-pings !web; wait 35s; rename @web web; wait 35s"),
	"a server without a carrier cannot know yet that the standby's port is dead": written(
		Features{Voters: WitnessHost, Redundant: true, ManagementGateway: true},
		"dead-port !web; wait 100ms; link-down @web; wait 3s; repair link-down; wait 26s"),
	"a standby on which a service has failed relieves a server without its uplink": written(
		Features{Redundant: true},
		"break @web web; wait 30s; repair break; dead-port @web; wait 40s"),
	"with connected routes and a second link, a lost uplink fails over": written(
		Features{Voters: WitnessHost, Routed: true, Redundant: true},
		"link-down @db; wait 26s; repair link-down; wait 10s; dead-port @db; wait 26s"),
	"without a gateway, a standby that was isolated takes nothing when it returns": written(
		Features{Voters: WitnessHost, NoGateway: true, Tolerance: 3 * time.Second},
		"dead-port !web; wait 18s; repair dead-port; wait 20s"),
	"a lost routing session fails over": written(
		Features{Voters: WitnessHost, Routed: true, RoutingCheck: true},
		"session-down @db; wait 26s"),
	"a service that falls silent for an unknown reason tries another node": written(
		Features{Routed: true},
		"session-down @web; wait 26s"),
	"a lost default route fails over, and is still missed after a reboot": written(
		Features{Preferred: true},
		"no-default-route n1; wait 26s; reboot n1; wait 40s"),
	"an isolated server without its default route withdraws its host routes": written(
		Features{Routed: true, Preferred: true},
		"no-default-route n1; wait 26s; power-off n1"),
	"a standby that a filter separates from the server moves nothing": written(
		Features{Voters: ThreeServers, Routed: true, Redundant: true},
		"move n2 web; wait 26s; repair move; dead-port n1; wait 26s; partial-partition n2; wait 26s"),
	"a server without a carrier yields to one that only doubts its gateway": written(
		Features{Voters: WitnessHost, Routed: true, Redundant: true},
		"gateway-down @db; wait 31s; link-down @db; wait 25s"),
	"a new srrd without a carrier takes nothing when that returns": written(
		Features{Voters: ThreeServers, ManagementGateway: true},
		"move n2 web; wait 26s; repair move; move n3 web; wait 26s; repair move; link-down n2; wait 300ms; kill n2; "+
			"wait 25s"),
	"a holder notices its carrier before a standby that took over without one returns": written(
		Features{ManagementGateway: true, Preferred: true},
		"switch-reboot @web; wait 25s"),
	"a failure on an isolated server delays the failback": written(
		Features{Routed: true, Preferred: true},
		"gateway-down n1; wait 31s; break n1 web; wait 25s; recover"),
	"the probes of a standby count from the repair of its route": written(
		Features{Routed: true, Redundant: true, Preferred: true},
		"no-default-route n2; wait 28s; session-down n1; wait 200ms; repair no-default-route; wait 26s"),
	"a failover waits for the best standby, whose routing session has just returned": written(
		Features{
			Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
			Preferred: true, Groups: true, Shared: true,
		},
		"link-down n1; wait 900ms; short-outage n2; wait 25s"),
	"a lost routing session is detected only once a standby probes": written(
		Features{Voters: StorageWitness, Routed: true, Redundant: true, ShortLease: true},
		"session-down !web; wait 1.2s; power-off @web; wait 26s; repair power-off; wait 26s"),
	"a drained server relieves one that has lost its session": written(
		Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true},
		"drain !web; wait 10s; session-down @web; wait 30s; repair session-down; wait 80s"),
	"a drained server relieves one that has lost its link": written(
		Features{Voters: WitnessHost, ManagementGateway: true, ManagementPeers: true, Groups: true},
		"drain !web; wait 10s; link-down @web; wait 30s; repair link-down; wait 80s"),
	"an address that has moved during a short loss of the common uplink is announced again": written(
		Features{Redundant: true, Preferred: true, Tolerance: 5 * time.Second},
		"rack-uplink-down @web; wait 100ms; drain @web; wait 8.1s; repair rack-uplink-down; wait 20s"),
	"a standby that boots without its default route causes no trial move": written(
		Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true},
		"no-default-route !web; wait 20s; reboot !web; wait 30s"),
	"a drain and a failback do not use up the trial move": written(
		Features{Voters: StorageWitness, Routed: true, RoutingCheck: true, Preferred: true},
		"wait 27.3s; filter-pings @web; wait 7.2s; drain @web; wait 1.9s; repair drain; wait 26s; repair filter-pings; wait 26s"),
	"a holder that boots without its default route causes no trial move, although it has never probed": written(
		Features{Routed: true, RoutingCheck: true, Redundant: true},
		"no-default-route @web; wait 700ms; reboot @web; wait 40s"),
	"a trial move returns to a server that has just ended a split brain": written(
		Features{Routed: true, Redundant: true},
		"drain n2; wait 10s; repair drain; wait 20s; filter-pings @web; wait 1s; block-peers @web; wait 41s; repair block-peers; wait 41s"),
	"a drained server relieves one with a dead port": written(
		Features{Voters: WitnessHost, Redundant: true},
		"drain !web; wait 10s; dead-port @web; wait 30s; repair dead-port; wait 80s"),
	"a drained server relieves one that has lost its default route": written(
		Features{Voters: WitnessHost, Routed: true, Redundant: true},
		"drain !web; wait 10s; no-default-route @web; wait 30s; repair no-default-route; wait 80s"),
	"a trial move waits until a standby with an earlier success is missed": written(
		Features{Voters: ThreeServers, Routed: true, Groups: true, Tolerance: 5 * time.Second},
		"wait 150ms; session-down @web; wait 200ms; partial-partition @web; wait 41s"),
	"a dead port on a LAN without a gateway gets nothing when a partition ends": written(
		Features{Redundant: true, NoGateway: true, Preferred: true},
		"partial-partition n2; wait 26s; dead-port n1; wait 26s; repair partial-partition; wait 10s"),
	"a routing session fails unchecked just after a probe": written(
		Features{Voters: WitnessHost, Routed: true, Shared: true, Tolerance: 3 * time.Second},
		"kill-all @web; wait 35s; power-off w; wait 35s; repair power-off; wait 35s; switch-reboot @db; wait 100ms; "+
			"drain @db; wait 3s; repair drain; wait 35s; session-down @web; wait 20s"),
}

func TestWrittenPaths(t *testing.T) { playWritten(t, pathSchedules) }
