package daemontest

import (
	"testing"
	"time"
)

// TestRareVerbs plays the verbs that the seeds of CI are unlikely to draw. After break, status must advise srrctl clear.
func TestRareVerbs(t *testing.T) {
	f := Features{Voters: StorageWitness, Groups: true, Fencing: true, Hooks: true, Tolerance: 3 * time.Second}
	shared := Features{Voters: WitnessHost, Shared: true}
	playNamed(t, map[string]Schedule{
		"faults":  alone(f, "stall", "disk-slow", "disk-full", "storage-hang", "fence-down", "dependency-dies", "break"),
		"changes": alone(shared, "edit", "rename", "bad-edit", "edit-exclusion"),
		"manual":  alone(shared, "patch", "rolling-upgrade", "restart-cluster", "rotate-ca", "renumber", "lose-host"),
		"removal": alone(Features{Voters: ThreeServers, Shared: true}, "shutdown", "remove-node"),
	})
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
