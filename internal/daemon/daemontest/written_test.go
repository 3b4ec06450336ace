package daemontest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

// written returns a schedule whose steps are separated by semicolons.
func written(f Features, steps string) Schedule {
	return Schedule{Features: f, Steps: strings.Split(steps, "; ")}
}

// playWritten plays named schedules, in which no rule may be violated. With -short, it plays a tenth of them.
func playWritten(t *testing.T, schedules map[string]Schedule) {
	names := slices.Sorted(maps.Keys(schedules))
	for _, name := range names[:seedtest.Count(len(names))] {
		runCase(t, name, func(t *testing.T) { expectOnly(t, nil, schedules[name]) })
	}
}
