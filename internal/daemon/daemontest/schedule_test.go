package daemontest_test

import (
	"flag"
	"fmt"
	"testing"

	"srr/internal/base/seedtest"
	"srr/internal/daemon/daemontest"
)

var (
	seeds = flag.Uint64("seeds", 20, "how many schedules TestSchedules plays")
	from  = flag.Uint64("from", 0, "the first of them")
)

// TestSchedules plays seeded faults and commands. Only a known fault may violate a rule.
func TestSchedules(t *testing.T) {
	for seed := *from; seed < *from+seedtest.Count(*seeds); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			daemontest.Run(t, func(t *testing.T) {
				s := daemontest.Draw(seed)
				s.IsKnown = func(v *daemontest.Violation) bool {
					known := knownFaultOf(v)
					if known != nil {
						t.Logf("the schedule has met the known fault %q", known.name)
					}
					return known != nil
				}
				v := daemontest.Play(t, s)
				if v == nil {
					return
				}
				t.Errorf("%s\nschedule: %s\nrepeat it: go test ./internal/daemon/daemontest -run TestSchedules -from %d -seeds 1 -count 5", v, s, seed)
			})
		})
	}
}
