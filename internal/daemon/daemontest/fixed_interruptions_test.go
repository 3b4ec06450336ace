package daemontest

import (
	"testing"
	"time"
)

// TestFixedFaultsOfInterruptions plays the schedules that have violated the rule Interrupted.
func TestFixedFaultsOfInterruptions(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"a pause of the only server fails no check": {
			Steps: []string{"power-off !web", "wait 26s", "pause @web", "wait 26s"},
		},
		"a restart in the course of a change does not replace the restart for that change": {
			Features: Features{Voters: ThreeServers, Shared: true, Tolerance: 5 * time.Second},
			Steps:    []string{"after 2.35s restart @web web", "edit !web web", "wait 20s"},
		},
	})
}
