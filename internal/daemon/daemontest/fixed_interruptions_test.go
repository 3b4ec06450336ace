package daemontest

import "testing"

// TestFixedFaultsOfInterruptions plays the schedules that have violated the rule Interrupted.
func TestFixedFaultsOfInterruptions(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"a pause of the only server fails no check": {
			Steps: []string{"power-off !web", "wait 26s", "pause @web", "wait 26s"},
		},
	})
}
