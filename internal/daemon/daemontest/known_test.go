package daemontest_test

import (
	"slices"
	"testing"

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

var knownFaults []knownFault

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
