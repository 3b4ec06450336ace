package daemontest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/platform/platformtest"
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
		runEachCase(t, fmt.Sprint(i), func(t *testing.T) { expectOnly(t, nil, all[i]) })
	}
}

// TestUnpluggedHolderLosesToASlowPeer: the storage of the standby has become slow, which the holder has yet to learn.
func TestUnpluggedHolderLosesToASlowPeer(t *testing.T) {
	for seed := range uint64(6) {
		runCase(t, fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			p := operate(t, Features{Voters: StorageWitness, ManagementGateway: true})
			time.Sleep(upTo(r, 3*time.Second))
			slow := platformtest.Fault{Delay: 400*time.Millisecond + upTo(r, 200*time.Millisecond)}
			p.member("n2").Host.SetStorage(platformtest.Storage{Fault: slow})
			p.do("link-down n1")
			p.expectTakeover(p.SettleTime(), true)
		})
	}
}
