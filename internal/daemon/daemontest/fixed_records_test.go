package daemontest

import (
	"testing"
	"time"
)

// TestFixedFaultsOfRecords plays the schedules that have violated the rule WrongRecord.
func TestFixedFaultsOfRecords(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"a holder without a gateway records an outage only from the end of its lease": {
			Features: Features{Voters: ThreeServers, NoGateway: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port @db", "wait 13s", "repair dead-port", "wait 15s"},
		},
		"a standby without a gateway records the probes that its dead port has lost": {
			Features: Features{NoGateway: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port !web", "wait 3.4s", "repair dead-port", "wait 15s"},
		},
		"a reboot keeps the last sign of a service whose holder is silent": {
			Features: Features{Voters: StorageWitness, Routed: true, RoutingCheck: true, Groups: true, Tolerance: 5 * time.Second},
			Steps:    []string{"srrd-dead !db", "wait 41s", "reboot @db", "wait 40s"},
		},
		"a standby that was paused dates an outage by its first failed probe": {
			Features: Features{
				Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
				Tolerance: 3 * time.Second,
			},
			Steps: []string{"wait 200ms", "pause n1", "wait 600ms", "dead-port @db", "wait 20s"},
		},
		"a holder that is cut off records no outage if the other side has a working instance": {
			Features: Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true},
			Steps:    []string{"management-down @web", "wait 20s", "break @web web", "wait 20s"},
		},
		"a server that shuts down in a partition records the outage of its own side": {
			Features: Features{Routed: true, RoutingCheck: true, Redundant: true, Shared: true, Tolerance: 5 * time.Second},
			Steps: []string{
				"block-peers @web", "wait 12s", "stop-srrd n2", "wait 41s", "repair block-peers", "wait 900ms",
				"srrd-dead n1", "wait 800ms", "repair stop-srrd", "wait 11.7s",
			},
		},
		"a lost session counts from its detection while a change keeps the standbys from probing": {
			Features: Features{
				Voters: ThreeServers, Routed: true, RoutingCheck: true, Preferred: true, Shared: true, Tolerance: 3 * time.Second,
			},
			Steps: []string{"session-down @db", "wait 200ms", "edit-exclusion @db db", "wait 20s"},
		},
		"a probe dates a power loss that is shorter than the tolerance": {
			Features: Features{Voters: ThreeServers, Redundant: true, Tolerance: 5 * time.Second},
			Steps:    []string{"power-off @db", "wait 2.8s", "repair power-off", "wait 30s"},
		},
		"an outage lasts until a stalled srrd has checked the restarted program": {
			Features: Features{Preferred: true, Tolerance: 3 * time.Second},
			Steps:    []string{"die n1 web", "wait 300ms", "stall n1", "wait 15s"},
		},
		"the side of a partition without quorum keeps its outage through a power failure": {
			Features: Features{Voters: StorageWitness, Routed: true, Preferred: true, Tolerance: 5 * time.Second},
			Steps:    []string{"partial-partition @db", "wait 41s", "power-failure @db", "wait 2s", "repair partial-partition", "wait 40s"},
		},
		"the probes of a standby count during a short outage of its uplink": {
			Features: Features{Voters: WitnessHost, Redundant: true, ManagementGateway: true, Tolerance: 5 * time.Second},
			Steps:    []string{"short-outage !web", "wait 11.5s", "short-outage !web", "wait 11.5s", "short-outage !web", "wait 15s"},
		},
	})
}
