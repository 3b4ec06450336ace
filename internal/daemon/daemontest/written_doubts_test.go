package daemontest

import (
	"testing"
	"time"
)

var (
	managed        = Features{Routed: true, ManagementGateway: true, ManagementPeers: true}
	managedChecked = Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true}
	bareLAN        = Features{NoGateway: true, Proxy: true, Preferred: true}
)

// doubts are schedules in which a guess about the network could cause or prolong an outage.
var doubts = map[string]Schedule{
	"a route that the standby once had prevents no failover": written(
		Features{NoGateway: true, Preferred: true, Proxy: true, Groups: true, Hooks: true},
		"temporary-route !proxy; wait 31s; wrong @proxy proxy; wait 25s"),
	"a route that the holder once had moves nothing": written(bareLAN,
		"temporary-route @proxy; wait 10s"),
	"a holder that has lost its route yields to a standby that gains one": written(bareLAN,
		"temporary-route @proxy; wait 30s; temporary-route !proxy; wait 20s"),
	"a holder without its default route tolerates a short loss of carrier": written(
		Features{
			Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
			Tolerance: 3 * time.Second,
		},
		"no-default-route @db; wait 35s; link-down @db; wait 34s"),
	"a ping filter prevents no failover": written(bareLAN,
		"filter-pings n1; wait 45s; repair filter-pings; wait 10s; wrong @proxy proxy; wait 15s"),
	"a ping filter moves no virtual IP": written(Features{ManagementGateway: true},
		"filter-pings @web; wait 35s"),
	"a failed trial prevents no failover": written(Features{Routed: true, Proxy: true},
		"filter-pings n1; wait 45s; repair filter-pings; wait 10s; wrong @proxy proxy; wait 15s"),
	"a dead gateway prevents no failover": written(Features{Proxy: true, Preferred: true},
		"gateway-down n1; wait 4s; wrong @proxy proxy; wait 15s"),
	"the loss of the management network withdraws no host route": written(managed,
		"management-off @web; wait 35s"),
	"the loss of the management network says nothing against a session": written(managedChecked,
		"management-off @web; wait 35s"),
	"a standby without its default route relieves an unplugged holder": written(managedChecked,
		"no-default-route !web; wait 10s; link-down @web; wait 20s"),
	"a failed standby does not interrupt a holder that only lacks its gateway": written(Features{},
		"break !web web; no-default-route @web; wait 40s"),
	"a new srrd that is alone reports a silent gateway": written(Features{},
		"power-off !web; wait 10s; upgrade @web; wait 2.6s; gateway-down @web; wait 20s"),
	"a standby without its default route gets no failback while the holder's srrd restarts": written(
		Features{Voters: WitnessHost, Preferred: true},
		"no-default-route n1; wait 15s; upgrade n2; wait 15s; gateway-down n1; wait 15s; repair gateway-down; wait 15s"),
	"a standby without its default route takes nothing while the holder's srrd is killed": written(
		Features{Preferred: true},
		"no-default-route n1; wait 15s; kill n2; wait 15s"),
	"a service leaves a node that has booted first, without its default route": written(Features{},
		"stop-srrd n2; wait 5s; no-default-route n1; reboot n1; wait 70s; repair stop-srrd; wait 30s"),
	"a service leaves a node that has booted with the others, without its default route": written(
		Features{Preferred: true},
		"no-default-route n1; power-failure n1; wait 40s"),
	"a service leaves a node without a default route when a better one returns": written(Features{},
		"no-default-route !web; wait 10s; reboot @web; wait 30s"),
	"a preferred node without its gateway gets no service at the end of a partition": written(
		Features{Routed: true, Redundant: true, Preferred: true},
		"partial-partition @web; wait 100ms; dead-port @web; wait 20s; repair partial-partition; wait 20s"),
	"a holder keeps its service if a split ends while a preferred node that is held off starts": written(
		Features{Voters: ThreeServers, Routed: true, Preferred: true},
		"filter-pings @web; wait 12s; repair filter-pings; wait 26s; block-peers @web; wait 1.1s; repair block-peers; wait 26s"),
	"a preferred node without a default route gets no service at the end of a split": written(
		Features{Preferred: true},
		"no-default-route @web; wait 10s; block-peers @web; wait 10s; repair block-peers; wait 20s"),
	"a holder yields if it has lost its default route just before a restart of srrd": written(
		Features{},
		"no-default-route @web; wait 800ms; upgrade @web; wait 26s"),
	"a default route that is briefly missing during a restart of srrd moves nothing": written(
		Features{Tolerance: 2 * time.Second},
		"no-default-route @web; upgrade @web; wait 4s; repair no-default-route; wait 20s"),
	"a default route that is briefly missing after two crashes of srrd moves no strict service": written(
		Features{Voters: WitnessHost, Preferred: true, Tolerance: 10 * time.Second},
		"no-default-route @db; kill @db; wait 3s; kill @db; wait 3s; repair no-default-route; wait 30s"),
	"a holder yields if its default route stays missing over two restarts of srrd": written(
		Features{Tolerance: 5 * time.Second},
		"no-default-route @web; upgrade @web; wait 4s; upgrade @web; wait 30s"),
}

func TestWrittenDoubts(t *testing.T) { playWritten(t, doubts) }
