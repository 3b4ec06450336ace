package daemontest

import (
	"testing"
	"time"
)

// partitionSchedules separate the servers, and decide which instance stays afterwards.
var partitionSchedules = map[string]Schedule{
	"after a split brain, the instance that clients reach stays": written(
		Features{},
		"block-peers n1; wait 25s; repair block-peers; wait 10s"),
	"a standby in maintenance mode that has never had the address yields after a split brain": written(
		Features{},
		"maintenance !web; wait 5s; block-peers @web; wait 20s; repair block-peers; wait 10s"),
	"maintenance mode protects no instance that has started behind a dead port": written(
		Features{},
		"dead-port n1; wait 1.7s; maintenance n1; wait 10.2s; repair dead-port; wait 10s"),
	"a standby that took over during its own short outage keeps the service": written(
		Features{},
		"wait 200ms; dead-port @web; wait 300ms; short-outage !web; wait 25s; repair dead-port; wait 10s"),
	"a silent address causes no second trial move after a partition": written(
		Features{Routed: true},
		"session-down @web; wait 26s; block-peers @web; wait 5.5s; repair block-peers; wait 26s"),
	"a server without its uplink does not outbid the one that clients reach": written(
		Features{Voters: ThreeServers, Redundant: true, Tolerance: 5 * time.Second},
		"move n2 web; wait 26s; repair move; block-peers n2; wait 46s; rack-uplink-down n2; wait 46s; "+
			"repair block-peers; wait 10s"),
	"a new srrd that was isolated does not outbid the holder": written(
		Features{Voters: ThreeServers, NoGateway: true, Groups: true, Hooks: true, Tolerance: 3 * time.Second},
		"dead-port !web; wait 600ms; kill-all @web; wait 34s; repair dead-port; wait 10s"),
	"without any gateway, either server may keep the service after a dead port": written(
		Features{Voters: ThreeServers},
		"gateway-down @web; wait 26s; dead-port @web; wait 26s; repair dead-port; wait 10s"),
	"a holder whose port is briefly dead outranks a standby that has long been isolated": written(
		Features{},
		"dead-port n2; wait 30s; dead-port n1; wait 2s; repair dead-port; repair dead-port; wait 30s"),
	"without a gateway, either server may keep the service after a briefly dead port": written(
		Features{ManagementGateway: true, Tolerance: 3 * time.Second},
		"dead-port !web; wait 7.2s; repair dead-port; wait 10s"),
	"a release counts at once although the peers have only just reconnected": written(
		Features{Voters: ThreeServers, NoGateway: true, Preferred: true, Shared: true, Tolerance: 3 * time.Second},
		"block-peers @web; wait 300ms; switch-reboot !web; wait 4.9s; repair block-peers; wait 700ms; kill n1; "+
			"wait 35s"),
	"a standby with a dead port displaces no holder whose srrd has once restarted": written(
		Features{Tolerance: 2 * time.Second},
		"upgrade @web; wait 30s; kill @web; wait 30s; dead-port !web; wait 5s; repair dead-port; wait 30s"),
	"one server keeps the address after a reboot of the switch": written(
		Features{Voters: WitnessHost, ManagementGateway: true, Proxy: true},
		"wait 6.2s; switch-reboot @proxy; wait 25s"),
	"a holder that returns in maintenance mode keeps its service": written(
		Features{},
		"dead-port n2; wait 26s; maintenance n2; wait 1s; repair dead-port; wait 20s"),
	"a standby behind a dead port keeps deferring its claim after a restart of srrd": written(
		Features{ManagementGateway: true},
		"dead-port !web; wait 26s; kill-all @web; wait 26s; repair dead-port; wait 20s"),
	"a standby that is still starting a group yields at the end of a short partition": written(
		Features{Routed: true, RoutingCheck: true, Groups: true},
		"wait 100ms; partial-partition @web; wait 700ms; repair partial-partition; wait 26s"),
	"two standbys without peers take an address together when its holder is cut off": written(
		Features{Voters: ThreeServers, ManagementGateway: true, Preferred: true, StopTime: true, Fencing: true, Tolerance: 5 * time.Second},
		"block-peers n1; wait 20s; dead-port n1; wait 41s; repair block-peers; wait 10s"),
	"a preferred server that took the address behind a dead port announces it when its peer yields": written(
		Features{ManagementGateway: true, Preferred: true, Tolerance: 5 * time.Second},
		"false-alarm @web web; wait 41s; dead-port !web; wait 41s; repair false-alarm; wait 16.7s; "+
			"repair dead-port; wait 10s"),
}

func TestWrittenPartitions(t *testing.T) { playWritten(t, partitionSchedules) }
