package daemontest

import (
	"testing"
	"time"
)

// reportSchedules concern the status, the notices and the hooks.
var reportSchedules = map[string]Schedule{
	"no hook runs for an address that returns after a stall": written(
		Features{Hooks: true},
		"stall-all n1; wait 26s"),
	"no hook runs after a stall while the other srrd is stopped": written(
		Features{Hooks: true, Tolerance: 5 * time.Second},
		"stop-srrd !web; wait 46s; stall-all @web; wait 46s"),
	"hooks follow a rename whose command has lost its connection": written(
		Features{
			Voters: StorageWitness, Redundant: true, StopTime: true, Shared: true, Hooks: true,
			Tolerance: 3 * time.Second,
		},
		"after 1.2s upgrade n1; rename n1 web; wait 10s"),
	"the loss of the holder is an outage although a standby is unknown": written(
		Features{Voters: ThreeServers, Preferred: true},
		"reboot n1; wait 200ms; stop-srrd n1; wait 26s; power-off @web; wait 26s"),
	"a new srrd resolves the failure that its predecessor has sent in a partition": written(
		Features{Voters: ThreeServers, StopTime: true},
		"block-peers @db; wait 25s; rolling-upgrade !db; wait 25s; repair block-peers; wait 40s"),
	"a new srrd reports the expired address of a silent holder": written(
		Features{Routed: true},
		"srrd-dead @web; wait 800ms; kill-all !web; wait 40s"),
	"the end of an outage is reported although the new speaker has held its failure back": written(
		Features{
			Voters: StorageWitness, Routed: true, Redundant: true, Preferred: true, Shared: true,
			Tolerance: 5 * time.Second,
		},
		"power-off n1; wait 10s; reboot n2; repair power-off; wait 45s"),
	"a server that returns from a shutdown only warns while it waits for a silent holder": written(
		Features{Voters: WitnessHost, Preferred: true, Proxy: true},
		"shutdown n1; wait 26s; stop-srrd n2; wait 26s; repair shutdown; wait 90s"),
	"a restart of srrd ends the warning of a route that all servers have lost": written(
		Features{Voters: WitnessHost, Redundant: true, NoGateway: true, Proxy: true, Groups: true, Shared: true},
		"temporary-route @proxy; wait 31s; temporary-route !proxy; wait 10s"),
	"a failure stands although the other side of a partition resolves its own": written(
		Features{Voters: StorageWitness, ManagementGateway: true, Preferred: true, StopTime: true, Groups: true},
		"management-down @web; wait 600ms; partial-partition !db; wait 900ms; repair partial-partition; wait 200ms; "+
			"dead-port @web; wait 1s; repair management-down; wait 800ms; reboot @web; wait 80s"),
	"a server on which a service has failed is no standby for a shutdown": written(
		Features{Voters: WitnessHost, Routed: true, Groups: true, Tolerance: 5 * time.Second},
		"break @web web; wait 20s; repair break; stop-srrd @web; wait 20s"),
	"a change remains a planned interruption while the start waits for a lease": written(
		Features{Voters: StorageWitness, Preferred: true, StopTime: true, Groups: true, Shared: true},
		"after 1.35s disk-full @db; rename !db db; wait 35s"),
	"a standby probes a holder only once a partition has ended": written(
		Features{Voters: WitnessHost, Routed: true, StopTime: true},
		"partial-partition @db; wait 26s; session-down @db; wait 26s; repair partial-partition; wait 26s"),
	"two of three servers have had a default route": written(
		Features{Voters: ThreeServers, NoGateway: true},
		"temporary-route n3; wait 41s; temporary-route n1; wait 41s; recover"),
}

func TestWrittenReports(t *testing.T) { playWritten(t, reportSchedules) }
