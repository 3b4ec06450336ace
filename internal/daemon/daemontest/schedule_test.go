package daemontest

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"srr/internal/base/seedtest"
)

const seedsOfCI = 40

var (
	seeds = flag.Uint64("seeds", seedsOfCI, "how many schedules TestSchedules plays")
	from  = flag.Uint64("from", 0, "the first of them")

	untilFailed = flag.Bool("until-failed", false, "begin no schedule after a violation; -failfast ignores parallel tests")
	hasFailed   atomic.Bool
)

// TestSchedules plays seeded faults and commands. Only a known fault may violate a rule.
func TestSchedules(t *testing.T) {
	counted := newTally(seedtest.Count(*seeds))
	t.Cleanup(func() { fmt.Print(counted) }) // make schedules shows it without -v
	for seed := *from; seed < *from+counted.played; seed++ {
		runEachCase(t, fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("repeat it: go test ./internal/daemon/daemontest -run TestSchedules -from %d -seeds 1 -count 5", seed)
			s := Draw(seed)
			s.count = func(rule Rule) { counted.add(rule, seed) }
			expectOnly(t, knownFaults, s)
		})
	}
}

// TestSchedulesOfPatchDays plays planned operations on programs with a long start, for a tenth of the seeds.
func TestSchedulesOfPatchDays(t *testing.T) {
	for seed := *from; seed < *from+seedtest.Count(*seeds); seed++ {
		if seed%10 == 0 {
			runEachCase(t, fmt.Sprint(seed), func(t *testing.T) { expectOnly(t, knownFaults, DrawPatchDay(seed)) })
		}
	}
}

// expectOnly plays a schedule, in which only the accepted faults may violate a rule.
func expectOnly(t *testing.T, accepted []knownFault, s Schedule) {
	if *untilFailed && hasFailed.Load() {
		t.Skip("another schedule has failed")
	}
	met := map[string]bool{}
	s.isKnown = func(j *judge, v *Violation) bool {
		at := slices.IndexFunc(accepted, func(k knownFault) bool { return k.explains(j, v) })
		if at >= 0 && !met[accepted[at].name] {
			met[accepted[at].name] = true
			t.Logf("the schedule has met the known fault %q", accepted[at].name)
		}
		return at >= 0
	}
	if v := Play(t, s); v != nil {
		hasFailed.Store(true)
		t.Errorf("violation: %s\nschedule: %s", v, s)
	}
}

// knownFault is a fault of the product that the rules find. Whoever fixes it deletes the entry.
type knownFault struct {
	name  string
	rules []Rule
	text  string // a part of that of the violation; empty: any
	// cause recognizes the circumstances, as narrowly as the cause allows.
	cause func(*judge, *observed) bool
	shown Schedule
}

func (k *knownFault) explains(j *judge, v *Violation) bool {
	if !slices.Contains(k.rules, v.Rule) || !strings.Contains(v.Text, k.text) {
		return false
	}
	return slices.ContainsFunc(j.site.services, func(svc *service) bool {
		isConcerned := v.Service == "" || v.Service == svc.id
		return isConcerned && k.cause(j, j.services[svc.id])
	})
}

// TestKnownFaults fails when a known fault has been fixed, so that its entry cannot hide another one.
func TestKnownFaults(t *testing.T) {
	for _, k := range knownFaults {
		runCase(t, k.name, func(t *testing.T) {
			s := k.shown
			isShown := false
			s.isKnown = func(j *judge, v *Violation) bool {
				isShown = k.explains(j, v)
				return !isShown && slices.ContainsFunc(knownFaults, func(other knownFault) bool { return other.explains(j, v) })
			}
			if v := Play(t, s); !isShown {
				t.Errorf("violation: %v, want the known fault; if that is fixed, delete its entry\nschedule: %s", v, s)
			}
		})
	}
}
