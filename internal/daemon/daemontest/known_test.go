package daemontest_test

import (
	"slices"
	"testing"
	"time"

	. "srr/internal/daemon/daemontest"
)

// knownFault is a fault of the product that the rules find. Whoever fixes it deletes the entry.
type knownFault struct {
	name  string
	rules []Rule
	// cause recognizes the circumstances, as narrowly as the cause allows.
	cause func(*Violation) bool
	shown Schedule
}

func isOutstanding(s Step) bool { return s.Outstanding }
func isRecent(s Step) bool      { return s.Recent }
func hasJustEnded(s Step) bool  { return s.Recent && !s.Outstanding }
func isOnActive(s Step) bool    { return s.OnActive }
func hitsActive(s Step) bool    { return s.Outstanding && s.OnActive }

func countRecentEdits(v *Violation) (count int) {
	for _, s := range v.Steps {
		isEdit := s.Verb == "edit" || s.Verb == "bad-edit"
		if isEdit && s.Recent {
			count++
		}
	}
	return count
}

var outage = []Rule{Unserved, Green}

var knownFaults = []knownFault{
	{
		name:  "with connected routes and a second link, a lost uplink does not fail over",
		rules: outage,
		cause: func(v *Violation) bool {
			return v.Features.Routed && v.Features.Redundant && v.Has(hitsActive, "link-down", "dead-port")
		},
		shown: Schedule{Features: Features{Routed: true, Redundant: true}, Steps: []string{"link-down @web", "wait 40s"}},
	},
	{
		name:  "with connected routes, a lost routing session does not fail over",
		rules: outage,
		cause: func(v *Violation) bool { return v.Has(hitsActive, "session-down") },
		shown: Schedule{Features: Features{Routed: true}, Steps: []string{"session-down @web", "wait 40s"}},
	},
	{
		name:  "a server without a working default route keeps its services",
		rules: outage,
		cause: func(v *Violation) bool {
			lostGateway := v.Features.ManagementGateway && v.Has(hitsActive, "management-down")
			return lostGateway || v.Has(hitsActive, "no-default-route")
		},
		shown: Schedule{Steps: []string{"no-default-route @web", "wait 40s"}},
	},
	{
		name:  "a server without its uplink wins the race on the storage witness",
		rules: []Rule{Unserved},
		cause: func(v *Violation) bool {
			return v.Features.Voters == StorageWitness && v.Strict && v.Has(hitsActive, "link-down", "dead-port")
		},
		shown: Schedule{
			Features: Features{Voters: StorageWitness, ManagementGateway: true},
			Steps:    []string{"link-down @db", "wait 40s"},
		},
	},
	{
		name:  "a server without its uplink keeps a service that has recently failed on the standbys",
		rules: []Rule{Unserved},
		cause: func(v *Violation) bool {
			return v.Features.Redundant && v.Has(hitsActive, "link-down", "dead-port") && v.Has(isOnActive, "break")
		},
		shown: Schedule{
			Features: Features{Redundant: true},
			Steps:    []string{"break @web web", "wait 30s", "repair break", "dead-port @web", "wait 40s"},
		},
	},
	{
		name:  "a shared server that starts alone waits for join.alone-after",
		rules: outage,
		cause: func(v *Violation) bool {
			hasStarted := v.Has(hasJustEnded, "power-off", "stop-srrd", "reboot", "kill", "upgrade")
			isAlone := v.Has(isOutstanding, "power-off", "stop-srrd", "link-down", "dead-port", "block-peers")
			return v.Features.Shared && hasStarted && isAlone
		},
		shown: Schedule{Features: Features{Shared: true}, Steps: []string{"power-off n2", "wait 5s", "reboot n1", "wait 40s"}},
	},
	{
		name:  "after a split brain, the instance that clients reach is stopped",
		rules: []Rule{Interrupted},
		cause: func(v *Violation) bool {
			return v.RanTwice && v.Has(isRecent, "block-peers", "link-down", "dead-port", "no-default-route")
		},
		shown: Schedule{Steps: []string{"block-peers n1", "wait 25s", "repair block-peers", "wait 10s"}},
	},
	{
		name:  "a change of exclusion stops the service while a standby is in maintenance mode",
		rules: outage,
		cause: func(v *Violation) bool { return v.Has(isOutstanding, "maintenance") && v.Has(isRecent, "make-strict") },
		shown: Schedule{
			Features: Features{Voters: ThreeServers, Shared: true},
			Steps:    []string{"maintenance !web", "wait 5s", "make-strict @web web", "wait 70s"},
		},
	},
	{
		name:  "after two shared changes in quick succession, the standby starts the former definition and restarts",
		rules: []Rule{Interrupted},
		cause: func(v *Violation) bool { return countRecentEdits(v) > 1 },
		shown: Schedule{
			Features: Features{Voters: WitnessHost, Routed: true, Shared: true},
			// The servers race, and about half of the pairs show it.
			Steps: slices.Repeat([]string{"edit !web web", "wait 1.7s", "edit !web web", "wait 26s"}, 25),
		},
	},
	{
		name:  "a reboot within the tolerance leaves the services of that server unknown",
		rules: []Rule{AdviceFails, Interrupted},
		cause: func(v *Violation) bool { return v.Features.Tolerance > 0 && v.Has(isOnActive, "reboot") },
		shown: Schedule{Features: Features{Voters: ThreeServers, Preferred: true, Tolerance: 5 * time.Second}, Steps: []string{"reboot @db", "wait 60s"}},
	},
}

func (k *knownFault) explains(v *Violation) bool {
	return slices.Contains(k.rules, v.Rule) && k.cause(v)
}

func knownFaultOf(v *Violation) *knownFault {
	for i := range knownFaults {
		if knownFaults[i].explains(v) {
			return &knownFaults[i]
		}
	}
	return nil
}

// TestKnownFaults fails when a known fault has been fixed, so that its entry cannot hide another one.
func TestKnownFaults(t *testing.T) {
	for _, k := range knownFaults {
		t.Run(k.name, func(t *testing.T) {
			Run(t, func(t *testing.T) {
				v := Play(t, k.shown)
				if v == nil {
					t.Fatal("the schedule violates no rule, want the known fault; if that is fixed, delete its entry")
				}
				if !k.explains(v) {
					t.Errorf("the violation is %s, want the known fault", v)
				}
			})
		})
	}
}
