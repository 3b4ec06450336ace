package daemontest

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// written returns a schedule whose steps are separated by semicolons.
func written(f Features, steps string) Schedule {
	return Schedule{Features: f, Steps: strings.Split(steps, "; ")}
}

// playWritten plays named schedules, in which no rule may be violated.
func playWritten(t *testing.T, schedules map[string]Schedule) {
	for _, name := range slices.Sorted(maps.Keys(schedules)) {
		runCase(t, name, func(t *testing.T) { expectOnly(t, nil, schedules[name]) })
	}
}
