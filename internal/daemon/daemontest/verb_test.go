package daemontest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// rareVerbs has the verbs that the seeds of CI are unlikely to draw. After break, status must advise srrctl clear.
func rareVerbs() []Schedule {
	f := Features{Voters: StorageWitness, Groups: true, Fencing: true, Hooks: true, Tolerance: 3 * time.Second}
	shared := Features{Voters: WitnessHost, Shared: true}
	return []Schedule{
		alone(Features{Voters: ThreeServers, Shared: true}, "shutdown", "remove-node", "damaged-certificate"),
		alone(f, "stall", "disk-slow", "disk-full", "storage-hang", "fence-down", "dependency-dies", "break"),
		alone(shared, "edit", "rename", "bad-edit", "edit-exclusion"),
		alone(shared, "patch", "rolling-upgrade", "restart-cluster", "rotate-ca", "renumber", "lose-host"),
		alone(Features{Voters: WitnessHost, NoGateway: true}, "temporary-route", "disk-hang", "add-service"),
	}
}

func TestRareVerbs(t *testing.T) {
	all := rareVerbs()
	for i, s := range all {
		runCase(t, fmt.Sprint(i), func(t *testing.T) { expectOnly(t, nil, s) })
	}
}

func TestCIHasEveryVerb(t *testing.T) {
	all := rareVerbs()
	for seed := range uint64(seedsOfCI) {
		all = append(all, Draw(seed))
	}
	var words []string
	for _, s := range all {
		words = append(words, strings.Fields(strings.Join(s.Steps, " "))...)
	}
	for _, v := range verbs {
		if !slices.Contains(words, v.name) {
			t.Errorf("no seed of CI draws %s, want it in rareVerbs", v.name)
		}
	}
}

func TestSeedsOfCIRequireFencing(t *testing.T) {
	if !anySeedOfCI(func(s Schedule) bool { return s.Features.RequiresFencing }) {
		t.Error("no seed of CI has fencing: required, want one")
	}
}

func TestSeedsOfCIDrainForReboot(t *testing.T) {
	isDrain := func(step string) bool { return strings.HasPrefix(step, "drain-for-reboot ") }
	if !anySeedOfCI(func(s Schedule) bool { return slices.ContainsFunc(s.Steps, isDrain) }) {
		t.Error("no seed of CI has drain --for-reboot, want one")
	}
}

func anySeedOfCI(matches func(Schedule) bool) bool {
	for seed := range uint64(seedsOfCI) {
		if matches(Draw(seed)) {
			return true
		}
	}
	return false
}

// alone does the verbs to the server of the strict service, and lets each step and each repair run its course.
func alone(f Features, names ...string) Schedule {
	s := Schedule{Features: f}
	wait := "wait " + (f.SettleTime() + time.Second).String()
	for _, name := range names {
		s.Steps = append(s.Steps, name+" @db db", wait, "repair "+name, wait)
	}
	return s
}
