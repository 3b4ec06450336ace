package daemontest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// singleFaults lists the loss of each link and part, on the active server and on the standby.
func singleFaults(f Features) (steps []string) {
	isPart := func(v *verb) bool {
		return v.name == "power-off" || v.name == "stop-srrd" || v.name == "disk-hang" || v.name == "storage-hang"
	}
	for _, v := range verbs {
		isLink := slices.Contains(networkFaults, v) || slices.Contains(harmlessEvents, v)
		isSingle := (isPart(v) || isLink) && !v.is("filter-pings", "management-off", "switch-reboot", "short-outage")
		if v.appliesTo(f) && isSingle {
			steps = append(steps, v.name+" @db", v.name+" !db")
		}
	}
	return steps
}

// TestSingleFaultsOfAPair: two servers with a storage witness satisfy the rules under which a witness host is judged.
func TestSingleFaultsOfAPair(t *testing.T) {
	var all []Schedule
	for i, f := range []Features{
		{},
		{ManagementGateway: true},
		{Redundant: true},
		{Routed: true, RoutingCheck: true},
		{ManagementGateway: true, Fencing: true},
		{Fencing: true},
	} {
		f.Voters = StorageWitness
		for k, step := range singleFaults(f) {
			timing := (i + k/2) % 4
			f.ShortLease = timing == 1
			f.StopTime = timing >= 2
			f.Tolerance = time.Duration(timing/3) * 3 * time.Second
			all = append(all, Schedule{Features: f, Steps: []string{step, "wait " + (f.SettleTime() + time.Second).String()}})
		}
	}
	stride := len(all) / int(seedtest.Count(uint64(len(all))))
	for i := 0; i < len(all); i += stride {
		runCase(t, fmt.Sprint(i), func(t *testing.T) { expectOnly(t, nil, all[i]) })
	}
}
