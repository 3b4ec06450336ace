package daemon_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/tolerance"
)

// withStopTime runs a test on settled clusters with a stop time: with a third host or a storage witness, and with
// several tolerances.
func withStopTime(t *testing.T, test func(t *testing.T, c *cluster, holder *member)) {
	for _, tolerance := range []time.Duration{0, 3 * time.Second, 20 * time.Second} {
		for _, servers := range []int{2, 3} {
			runVirtual(t, fmt.Sprintf("tolerance %s with %d servers", tolerance, servers), func(t *testing.T) {
				var c *cluster
				if servers == 2 {
					c = newStoragePair(t)
				} else {
					c = newCluster(t, servers, webService)
				}
				c.stopTime = 5 * time.Second
				c.tolerance = tolerance
				c.start()
				c.awaitAllVoters()
				c.awaitSettled("web")
				test(t, c, c.holder(webAddr))
			})
		}
	}
}

// TestFailoverPaysTheToleranceOnce: the holder loses power.
func TestFailoverPaysTheToleranceOnce(t *testing.T) {
	withStopTime(t, func(t *testing.T, c *cluster, holder *member) {
		const start = 100 * time.Millisecond
		goal := (c.tolerance+c.stopTime+4*time.Second)*105/100 + start
		holder.Host.PowerOff()
		time.Sleep(goal)
		if c.holder(webAddr) == nil {
			t.Errorf("no node announces the address after %s, want a failover", goal)
		}
	})
}

// TestRestartWithStopTime: each srrd in turn is gone for 2 s, in which the peer of a storage witness wins a race.
func TestRestartWithStopTime(t *testing.T) {
	withStopTime(t, func(t *testing.T, c *cluster, holder *member) {
		defer c.forbidInterruption(holder)()
		for _, m := range c.members {
			if err := m.Daemon().Detach(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := m.Wait(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			m.start()
			c.awaitAllVoters()
			time.Sleep(10 * time.Second)
		}
	})
}

// TestProposedToleranceRidesOutPauses: each server pauses for 2.4 s, at all phases of its heartbeats and renewals.
func TestProposedToleranceRidesOutPauses(t *testing.T) {
	const pause = 2400 * time.Millisecond
	bare := netip.MustParseAddr("203.0.113.1") // outside strictSubnet
	for name, build := range map[string]func(*testing.T) *cluster{
		"bare address": func(t *testing.T) *cluster {
			c := newCluster(t, 2, fmt.Sprintf("  web: {addresses: [%s]}\n", bare))
			c.voters = nil
			return c
		},
		"three voters":    func(t *testing.T) *cluster { return newCluster(t, 3, webService) },
		"storage witness": func(t *testing.T) *cluster { return newStoragePair(t) },
	} {
		runVirtual(t, name, func(t *testing.T) {
			c := build(t)
			c.tolerance = tolerance.Proposed
			c.stopTime = tolerance.ProposedStopTime
			c.start()
			c.awaitSettled("web")
			holderOfWeb := func() *member { return cmp.Or(c.holder(bare), c.holder(webAddr)) }
			holder := holderOfWeb()
			defer c.forbidInterruption(holder)()
			for phase := time.Duration(0); phase < 400*time.Millisecond; phase += 35 * time.Millisecond {
				for _, m := range c.members {
					time.Sleep(5*time.Second + phase)
					m.Host.Pause(pause)
					m.Stall(pause)
					if holderOfWeb() != holder {
						t.Fatalf("the address has moved in a pause of %s, want it on %s", m.name, holder.name)
					}
				}
			}
			c.awaitSettled("web")
		})
	}
}
