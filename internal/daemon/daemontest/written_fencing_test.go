package daemontest

import (
	"testing"
	"time"
)

// requiringFencing returns a cluster whose strict service has fencing: required.
func requiringFencing(f Features) Features {
	f.Fencing = true
	f.RequiresFencing = true
	return f
}

// fencingSchedules delay the proof that a service with fencing: required needs, in ways that few seeds draw.
var fencingSchedules = map[string]Schedule{
	"a failover follows the repair of the fence device": written(
		requiringFencing(Features{Voters: WitnessHost}),
		"fence-down @db; dead-port @db; wait 40s; repair fence-down; wait 26s"),
	"a failover waits for a slow fence device": written(
		requiringFencing(Features{Voters: StorageWitness, StopTime: true, Tolerance: 3 * time.Second}),
		"fence-slow @db; srrd-dead @db; wait 40s"),
	"a holder that has lost power with its fence device proves the stop after its boot": written(
		requiringFencing(Features{Voters: ThreeServers, ShortLease: true}),
		"fence-down @db; power-off @db; wait 30s; repair power-off; wait 26s"),
	"a standby that starts anew fences a holder that it has never heard": written(
		requiringFencing(Features{Voters: WitnessHost, Groups: true}),
		"dead-port @db; wait 500ms; kill !db; wait 40s"),
	"a standby fences once its path to the clients is repaired": written(
		requiringFencing(Features{Voters: WitnessHost, Redundant: true}),
		"link-down !db; wait 10s; srrd-dead @db; wait 30s; repair link-down; wait 26s"),
	"a holder that returns before the slow device has confirmed is waited for": written(
		requiringFencing(Features{Voters: WitnessHost}),
		"fence-slow @db; power-off @db; wait 11s; repair power-off; wait 26s"),
	"a paused holder is fenced": written(
		requiringFencing(Features{Voters: StorageWitness, Routed: true}),
		"pause @db; wait 26s"),
}

func TestWrittenFencing(t *testing.T) { playWritten(t, fencingSchedules) }
