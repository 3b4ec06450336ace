package daemontest_test

import (
	"slices"
	"strings"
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

func isRecent(s Step) bool     { return s.Recent }
func hasJustEnded(s Step) bool { return s.Recent && !s.Outstanding }
func hitsActive(s Step) bool   { return s.Outstanding && s.OnActive }

// hasRebootedUnnoticed reports whether an active server was back before its peers had missed it.
func hasRebootedUnnoticed(v *Violation) bool {
	isBrief := func(s Step) bool {
		return s.WasActive && !s.Outstanding && s.Lasted <= v.Features.Tolerance+time.Second
	}
	return v.Has(isBrief, "reboot", "power-off")
}

var outage = []Rule{Unserved, Green}

var knownFaults = []knownFault{
	{
		name:  "a shared server that starts alone waits for join.alone-after",
		rules: outage,
		cause: func(v *Violation) bool { return v.Features.Shared && v.StartedAlone },
		shown: Schedule{Features: Features{Shared: true}, Steps: []string{"power-off n2", "wait 5s", "reboot n1", "wait 40s"}},
	},
	{
		name:  "after a split brain, the instance that clients reach is stopped",
		rules: []Rule{Interrupted},
		cause: func(v *Violation) bool {
			return v.RanTwice && v.Has(isRecent, "block-peers", "partial-partition", "link-down", "dead-port", "no-default-route", "gateway-down", "rack-uplink-down")
		},
		shown: Schedule{Steps: []string{"block-peers n1", "wait 25s", "repair block-peers", "wait 10s"}},
	},
	{
		name:  "a change of exclusion stops the service while a standby is in maintenance mode",
		rules: outage,
		cause: func(v *Violation) bool {
			began := slices.IndexFunc(v.Steps, func(s Step) bool { return s.Verb == "maintenance" && s.Outstanding })
			return began >= 0 && slices.ContainsFunc(v.Steps[began:], func(s Step) bool { return s.Verb == "edit-exclusion" && s.OfService })
		},
		shown: Schedule{
			Features: Features{Voters: ThreeServers, Shared: true},
			Steps:    []string{"maintenance !web", "wait 5s", "edit-exclusion @web web", "wait 70s"},
		},
	},
	{
		name:  "a shared change moves a service away from the server that ranks first, and back",
		rules: []Rule{Interrupted},
		cause: func(v *Violation) bool {
			isMoved := v.Has(func(s Step) bool { return s.Outstanding && s.OfService }, "move")
			isChanged := v.Has(func(s Step) bool { return s.Recent && s.OfService }, "edit", "bad-edit", "edit-exclusion", "rename")
			return isChanged && (v.Features.Preferred || isMoved)
		},
		shown: Schedule{Features: Features{Shared: true, Preferred: true}, Steps: []string{"edit @web web", "wait 26s"}},
	},
	{
		name:  "renumbering a server ends a short lease",
		rules: []Rule{Interrupted},
		cause: func(v *Violation) bool { return v.Features.ShortLease && v.Strict && v.Has(hasJustEnded, "renumber") },
		shown: Schedule{Features: Features{Voters: ThreeServers, Shared: true, ShortLease: true}, Steps: []string{"renumber @db", "wait 10s"}},
	},
	{
		name:  "a group stays down after its server has rebooted within the tolerance",
		rules: []Rule{Unserved, AdviceFails},
		cause: func(v *Violation) bool {
			staysDown := v.Rule == Unserved || strings.Contains(v.Text, "not running: starting on")
			return staysDown && v.Features.Groups && !v.Strict && hasRebootedUnnoticed(v)
		},
		shown: Schedule{Features: Features{Groups: true, Tolerance: 5 * time.Second}, Steps: []string{"reboot @web", "wait 60s"}},
	},
	{
		name:  "a reboot within the tolerance leaves the services of that server unknown",
		rules: []Rule{AdviceFails, Interrupted},
		cause: func(v *Violation) bool {
			isUnknown := strings.Contains(v.Advice+v.Text, "confirm-stopped") || strings.Contains(v.Text, "it is not known whether it is running")
			return hasRebootedUnnoticed(v) && isUnknown
		},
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
