package daemontest_test

import (
	"testing"

	"srr/internal/daemon/daemontest"
)

// TestFixedFaults plays the schedules of faults that have been fixed, and that the seeds of CI may not draw.
func TestFixedFaults(t *testing.T) {
	for name, s := range map[string]daemontest.Schedule{
		"no hook runs for an address that returns after a stall": {
			Features: daemontest.Features{Hooks: true},
			Steps:    []string{"stall-all n1", "wait 26s"},
		},
		"leases are renewed while a new srrd probes its services": {
			Features: daemontest.Features{Voters: daemontest.WitnessHost, ShortLease: true},
			Steps:    []string{"kill-under-load @db", "wait 10s"},
		},
		"a command knows a service directly after the reload that adds it": {
			Steps: []string{"add-service n1"},
		},
		"config apply reports a service that its nodes retry in turn": {
			Features: daemontest.Features{Voters: daemontest.ThreeServers, Shared: true},
			Steps:    []string{"bad-edit n1 web"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			daemontest.Run(t, func(t *testing.T) {
				if v := daemontest.Play(t, s); v != nil {
					t.Error(v)
				}
			})
		})
	}
}
