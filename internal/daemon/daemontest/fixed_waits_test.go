package daemontest

import (
	"testing"
	"time"
)

// TestFixedFaultsOfWaits is TestFixedFaults for the time at which a standby starts a service.
func TestFixedFaultsOfWaits(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"a standby that has just restarted takes over from a dead srrd after dead-after": {
			Features: Features{Preferred: true},
			Steps:    []string{"upgrade n2", "wait 3s", "srrd-dead n1", "wait 26s"},
		},
		"a standby that has waited for a third server takes over after dead-after": {
			Features: Features{Voters: ThreeServers, Preferred: true},
			Steps:    []string{"power-off n3", "wait 30s", "upgrade n2", "wait 3s", "srrd-dead n1", "wait 26s"},
		},
		"a release counts at once although the peers have only just reconnected": {
			Features: Features{Voters: ThreeServers, NoGateway: true, Preferred: true, Shared: true, Tolerance: 3 * time.Second},
			Steps: []string{
				"block-peers @web", "wait 300ms", "switch-reboot !web", "wait 4.9s", "repair block-peers", "wait 700ms", "kill n1", "wait 35s",
			},
		},
		"a failure on an isolated server delays the failback": {
			Features: Features{Routed: true, Preferred: true},
			Steps:    []string{"gateway-down n1", "wait 31s", "break n1 web", "wait 25s", "recover"},
		},
		"a service that is no longer strict starts at once in a partition": {
			Features: Features{Voters: WitnessHost, Preferred: true, StopTime: true, Groups: true, Shared: true},
			Steps:    []string{"after 350ms dead-port @db", "edit-exclusion !db db", "wait 26s"},
		},
		"a standby without a lease waits for a silent server on which the service is still strict": {
			Features: Features{Voters: WitnessHost, Preferred: true, ShortLease: true, Shared: true},
			Steps:    []string{"after 100ms srrd-dead @db", "edit-exclusion !db db", "wait 26s"},
		},
		"the probes of a standby count from the repair of its route": {
			Features: Features{Routed: true, Redundant: true, Preferred: true},
			Steps:    []string{"no-default-route n2", "wait 28s", "session-down n1", "wait 200ms", "repair no-default-route", "wait 26s"},
		},
		"a failover waits for the best standby, whose routing session has just returned": {
			Features: Features{
				Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
				Preferred: true, Groups: true, Shared: true,
			},
			Steps: []string{"link-down n1", "wait 900ms", "short-outage n2", "wait 25s"},
		},
	})
}
