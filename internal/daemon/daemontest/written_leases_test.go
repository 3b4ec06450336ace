package daemontest

import (
	"testing"
	"time"
)

// leaseSchedules put the lease of a strict service at risk.
var leaseSchedules = map[string]Schedule{
	"a preferred server whose disk hangs takes nothing back": written(
		Features{Voters: WitnessHost, Preferred: true, Tolerance: 5 * time.Second},
		"disk-hang @db; wait 5.7s; block-peers !db; wait 41s; repair block-peers; wait 41s"),
	"leases are renewed while a new srrd probes its services": written(
		Features{Voters: WitnessHost, ShortLease: true},
		"kill-under-load @db; wait 10s"),
	"a short lease outlasts a link that fails between a renewal and its response": written(
		Features{Voters: WitnessHost, Redundant: true, ShortLease: true, Shared: true, Hooks: true},
		"stop-srrd @web; wait 25.9999s; dead-port w; wait 5s"),
	"a server whose gateway has just fallen silent fences nobody": written(
		Features{Voters: WitnessHost, Preferred: true, StopTime: true, Fencing: true, Tolerance: 5 * time.Second},
		"move n2 web; wait 46s; rack-uplink-down n2; wait 20s"),
	"a holder without its gateway waits for the bid of a peer that fails meanwhile": written(
		Features{
			Voters: StorageWitness, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
			ShortLease: true,
		},
		"management-down @db; wait 800ms; reboot !db; wait 100ms; repair management-down; wait 26s"),
	"a voter whose disk hangs renews no lease that began later": written(
		Features{Voters: WitnessHost, Preferred: true, StopTime: true, Overlap: true},
		"disk-hang w; wait 26s; pause @web; wait 40s; stop-srrd @db; wait 26s"),
	"a holder whose disk hangs during a change gives its new lease up": written(
		Features{Voters: ThreeServers, Redundant: true, ManagementGateway: true, StopTime: true, Shared: true, Tolerance: 5 * time.Second},
		"after 1.1s disk-hang @db; edit !db db; wait 41s"),
	"a server that has just been replaced renews no lease": written(
		Features{Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true, Preferred: true, ShortLease: true, Shared: true},
		"wait 25s; lose-host @web; wait 26s; bad-edit !web web; wait 26s; repair bad-edit; wait 2.4s; repair lose-host; "+
			"wait 300ms; partial-partition @web; wait 26s"),
}

func TestWrittenLeases(t *testing.T) { playWritten(t, leaseSchedules) }
