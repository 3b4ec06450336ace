package daemontest

import (
	"testing"
	"time"
)

// TestFixedFaultsOfInterruptions plays the schedules that have violated the rule Interrupted.
func TestFixedFaultsOfInterruptions(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"without any gateway, either server may keep the service after a dead port": {
			Features: Features{Voters: ThreeServers},
			Steps:    []string{"gateway-down @web", "wait 26s", "dead-port @web", "wait 26s", "repair dead-port", "wait 10s"},
		},
		"a pause of the only server fails no check": {
			Steps: []string{"power-off !web", "wait 26s", "pause @web", "wait 26s"},
		},
		"a restart in the course of a change does not replace the restart for that change": {
			Features: Features{Voters: ThreeServers, Shared: true, Tolerance: 5 * time.Second},
			Steps:    []string{"after 2.35s restart @web web", "edit !web web", "wait 20s"},
		},
		"a holder without its gateway waits for the bid of a peer that fails meanwhile": {
			Features: Features{
				Voters: StorageWitness, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true,
				ShortLease: true,
			},
			Steps: []string{"management-down @db", "wait 800ms", "reboot !db", "wait 100ms", "repair management-down", "wait 26s"},
		},
		"a new srrd does not adopt a service whose address has long been withdrawn": {
			Features: Features{Voters: ThreeServers, NoGateway: true, Tolerance: 3 * time.Second},
			Steps: []string{
				"block-peers @web", "wait 300ms", "switch-reboot !web", "wait 4.9s", "repair block-peers", "wait 700ms",
				"kill @web", "wait 35s",
			},
		},
		"a holder whose port is briefly dead outranks a standby that has long been isolated": {
			Steps: []string{"dead-port n2", "wait 30s", "dead-port n1", "wait 2s", "repair dead-port", "repair dead-port", "wait 30s"},
		},
		"without a gateway, either server may keep the service after a briefly dead port": {
			Features: Features{ManagementGateway: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port !web", "wait 7.2s", "repair dead-port", "wait 10s"},
		},
	})
}
