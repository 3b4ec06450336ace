package daemon_test

import (
	"fmt"
	"testing"
	"time"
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
