package daemontest

import (
	"strings"
	"testing"
	"time"
)

// A recorded duration is exact to the interval of the last sign of service; see docs/monitoring.md#interruptions.
const (
	checkMargin = max(checkInterval, heartbeat) + overhead
	probeMargin = probeInterval + overhead
)

// timed returns a schedule of one fault and its repair, whose recorded durations are judged.
func timed(margin time.Duration, f Features, fault string) Schedule {
	s := written(f, fault+"; wait "+f.SettleTime().String())
	s.recordMargin = margin
	return s
}

// durationSchedules are the only ones that the rule WrongRecord judges.
var durationSchedules = map[string]Schedule{
	"a crash": timed(checkMargin,
		Features{LongStart: true},
		"die @web web"),
	"a crash in a group": timed(checkMargin,
		Features{Voters: WitnessHost, Groups: true, LongStart: true},
		"dependency-dies @db db"),
	"a hung program": timed(checkMargin,
		Features{Routed: true},
		"hang @web web"),
	"a program that cannot restart": timed(checkMargin,
		Features{Voters: ThreeServers, Shared: true},
		"break @db db"),
	"wrong responses": timed(checkMargin,
		Features{Proxy: true},
		"wrong @proxy proxy"),
	"wrong responses on all servers": timed(checkMargin+checkInterval,
		Features{},
		"wrong-everywhere @web web"),

	"a power loss": timed(checkMargin,
		Features{Voters: WitnessHost, Preferred: true},
		"power-off @db"),
	"a power loss with a tolerance": timed(checkMargin,
		Features{Voters: StorageWitness, Routed: true, StopTime: true, Tolerance: 5 * time.Second},
		"power-off @db"),
	"a power loss with fencing": timed(checkMargin,
		Features{Voters: ThreeServers, Fencing: true},
		"power-off @db"),
	"a power loss within the tolerance": timed(probeMargin,
		Features{Voters: ThreeServers, Redundant: true, Tolerance: 5 * time.Second},
		"power-off @db; wait 2.8s; repair power-off"),
	"a power failure": timed(checkMargin,
		Features{Voters: WitnessHost, Shared: true},
		"power-failure n1"),
	"a reboot": timed(probeMargin,
		Features{Voters: StorageWitness, Groups: true, Tolerance: 5 * time.Second},
		"reboot @db"),
	"a paused host": timed(checkMargin,
		Features{Voters: WitnessHost},
		"pause @db"),
	"a dead srrd": timed(checkMargin,
		Features{Voters: WitnessHost, Routed: true},
		"srrd-dead @db"),
	"a restart of srrd": timed(checkMargin,
		Features{Voters: ThreeServers},
		"kill @db"),

	"a lost carrier": timed(probeMargin,
		Features{Voters: WitnessHost, Redundant: true, Preferred: true, Tolerance: 5 * time.Second},
		"link-down @db"),
	"a lost carrier of the only link": timed(checkMargin,
		Features{Voters: StorageWitness, StopTime: true, Tolerance: 5 * time.Second},
		"link-down @db"),
	"a lost carrier with connected routes": timed(probeMargin,
		Features{Voters: StorageWitness, Routed: true, Preferred: true, StopTime: true, Shared: true},
		"link-down @db"),
	"a dead port": timed(probeMargin,
		Features{Voters: WitnessHost, Redundant: true, StopTime: true, Tolerance: 3 * time.Second},
		"dead-port @db"),
	"a lost routing session": timed(probeMargin,
		Features{Voters: ThreeServers, Routed: true, RoutingCheck: true},
		"session-down @db"),
	"a trial move": timed(probeMargin,
		Features{Routed: true},
		"session-down @web"),
	"a lost default route of a standby": timed(checkMargin,
		Features{Routed: true, Redundant: true, Tolerance: 3 * time.Second},
		"no-default-route !web"),
	"a partition of a pair": timed(checkMargin,
		Features{Voters: StorageWitness, Preferred: true, Tolerance: 3 * time.Second},
		"partial-partition @db"),

	"a drain": timed(checkMargin,
		Features{Voters: WitnessHost, LongStart: true},
		"drain @db"),
	"a crash in maintenance mode": timed(checkMargin,
		Features{Preferred: true},
		"maintenance @web; wait 7s; die @web web"),
}

func TestWrittenDurations(t *testing.T) { playWritten(t, durationSchedules) }

func TestDurationsAreJudgedWithOneFault(t *testing.T) {
	for name, s := range durationSchedules {
		faults := 0
		for _, step := range s.Steps {
			if v := named(strings.Fields(step)[0]); len(v) > 0 && v[0].countsAsFaultIn(s.Features) {
				faults++
			}
		}
		if faults > 1 {
			t.Errorf("%q has %d faults, want at most one", name, faults)
		}
	}
}
