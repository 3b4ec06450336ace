package daemontest

import (
	"testing"
	"time"
)

// TestFixedFaultsOfReports is TestFixedFaults for the status, the notices and the hooks.
func TestFixedFaultsOfReports(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"the end of an outage is reported although the new speaker has held its failure back": {
			Features: Features{
				Voters: StorageWitness, Routed: true, Redundant: true, Preferred: true, Shared: true, Tolerance: 5 * time.Second,
			},
			Steps: []string{"power-off n1", "wait 10s", "reboot n2", "repair power-off", "wait 45s"},
		},
		"a server that returns from a shutdown only warns while it waits for a silent holder": {
			Features: Features{Voters: WitnessHost, Preferred: true, Proxy: true},
			Steps:    []string{"shutdown n1", "wait 26s", "stop-srrd n2", "wait 26s", "repair shutdown", "wait 90s"},
		},
		"hooks follow a rename whose command has lost its connection": {
			Features: Features{
				Voters: StorageWitness, Redundant: true, StopTime: true, Shared: true, Hooks: true, Tolerance: 3 * time.Second,
			},
			Steps: []string{"after 1.2s upgrade n1", "rename n1 web", "wait 10s"},
		},
		"a restart of srrd ends the warning of a route that all servers have lost": {
			Features: Features{Voters: WitnessHost, Redundant: true, NoGateway: true, Proxy: true, Groups: true, Shared: true},
			Steps:    []string{"temporary-route @proxy", "wait 31s", "temporary-route !proxy", "wait 10s"},
		},
		"a failure stands although the other side of a partition resolves its own": {
			Features: Features{Voters: StorageWitness, ManagementGateway: true, Preferred: true, StopTime: true, Groups: true},
			Steps: []string{
				"management-down @web", "wait 600ms", "partial-partition !db", "wait 900ms", "repair partial-partition", "wait 200ms",
				"dead-port @web", "wait 1s", "repair management-down", "wait 800ms", "reboot @web", "wait 80s",
			},
		},
		"a server on which a service has failed is no standby for a shutdown": {
			Features: Features{Voters: WitnessHost, Routed: true, Groups: true, Tolerance: 5 * time.Second},
			Steps:    []string{"break @web web", "wait 20s", "repair break", "stop-srrd @web", "wait 20s"},
		},
		"a lost routing session is detected only once a standby probes": {
			Features: Features{Voters: StorageWitness, Routed: true, Redundant: true, ShortLease: true},
			Steps:    []string{"session-down !web", "wait 1.2s", "power-off @web", "wait 26s", "repair power-off", "wait 26s"},
		},
	})
}
