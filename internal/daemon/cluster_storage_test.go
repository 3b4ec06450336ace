package daemon_test

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"

	"srr/internal/api"
	"srr/internal/daemon"
	"srr/internal/lease"
	"srr/internal/lease/storagewitness"
)

// newStoragePair configures two servers and a storage witness. It starts neither.
func newStoragePair(t *testing.T) *cluster {
	c := newCluster(t, 2, webService)
	c.device = filepath.Join(t.TempDir(), "witness")
	return c
}

func (c *cluster) awaitAllVoters() {
	c.t.Helper()
	for _, m := range c.members {
		m.await("three healthy voters", func(s *api.Snapshot) bool {
			return s.Quorum != nil && s.Quorum.Reached && s.Quorum.Alone == "" && s.Quorum.Healthy() == 3
		})
	}
}

func (m *member) awaitStorageFault(text string) {
	m.cluster.t.Helper()
	m.await("the fault "+text, func(s *api.Snapshot) bool {
		for _, v := range s.Quorum.Voters {
			if v.Device != "" && strings.Contains(v.Fault, text) {
				return true
			}
		}
		return false
	})
}

// forbidInterruption fails the test if the holder gives up the address of web before the result is called.
func (c *cluster) forbidInterruption(holder *member) (allow func()) {
	c.observeWithdrawals(func(m *member, a netip.Addr) {
		if m == holder {
			c.t.Errorf("%s has withdrawn %s, want no interruption", m.name, a)
		}
	})
	return func() { c.observeWithdrawals(nil) }
}

func (m *member) stopAndWait() {
	m.Signal()
	if err := m.Wait(); err != nil {
		m.cluster.t.Fatal(err)
	}
}

func (m *member) changeVoters(c api.VoterChange, want string) {
	t := m.cluster.t
	t.Helper()
	reply, err := m.ChangeVoters(t.Context(), c)
	if err != nil || reply.Text != "the voters are now: "+want {
		t.Fatalf("%+v: %q, %v", c, reply.Text, err)
	}
}

// TestStorageWitnessOutlivesEitherServer: the quorum forms on a new file. Each server in turn continues alone, and readmits
// the other one.
func TestStorageWitnessOutlivesEitherServer(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		c.start()
		c.awaitAllVoters()
		for _, lost := range c.members {
			c.awaitSettled("web")
			survivor := c.except(lost)[0]
			lost.stopAndWait()
			survivor.await("a quorum of one", func(s *api.Snapshot) bool { return s.Quorum.Reached && s.Quorum.Alone == survivor.name })
			c.awaitHolder(webAddr, survivor)
			lost.start()
			c.awaitAllVoters()
		}
	})
}

// TestHungStorageWitness: the service continues, and srrd exits and starts, while every access hangs.
func TestHungStorageWitness(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		c.start()
		c.awaitAllVoters()
		holder := c.awaitHolder(webAddr, c.members...)
		allow := c.forbidInterruption(holder)
		for _, m := range c.members {
			m.Host.SetStorage(platformtest.Storage{Fault: platformtest.Fault{Hung: true}})
		}
		for _, m := range c.members {
			m.awaitStorageFault("does not respond")
		}
		time.Sleep(c.lease)
		allow()
		standby := c.except(holder)[0]
		standby.stopAndWait()
		standby.start()
		standby.await("a quorum", func(s *api.Snapshot) bool { return s.Quorum != nil && s.Quorum.Reached })
		c.awaitHolder(webAddr, c.members...)
		for _, m := range c.members {
			m.Host.SetStorage(platformtest.Storage{})
		}
		c.awaitAllVoters()
	})
}

// TestWipedStorageWitness: a witness that has vanished is created again only on an operator's command.
func TestWipedStorageWitness(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		c.start()
		c.awaitAllVoters()
		holder := c.awaitHolder(webAddr, c.members...)
		defer c.forbidInterruption(holder)()
		if err := os.Remove(c.device); err != nil {
			t.Fatal(err)
		}
		for _, m := range c.members {
			m.awaitStorageFault("has not been initialised yet")
		}
		c.members[1].changeVoters(api.VoterChange{Old: "lun", New: "lun"}, "lun, n1, n2")
		c.awaitAllVoters()
	})
}

// startWitnessHost starts a witness at 192.0.2.N, and makes it the one in quorum.voters.
func (c *cluster) startWitnessHost(name string, number byte) *member {
	n1, n2 := c.members[0], c.members[1]
	w := c.newHost(name, number)
	c.witnesses = map[string]netip.AddrPort{name: w.vote}
	text := fmt.Sprintf(`cluster: main
node: {name: %[7]s}
paths: {run: %[1]s/run, state: %[1]s/state, pki: %[2]s}
quorum: {lease: %[3]s, voters: {n1: '%[4]s', n2: '%[5]s', %[7]s: '%[6]s'}}
`, w.Dir, c.pki.Node(name, 0), c.lease, n1.vote, n2.vote, w.vote, name)
	if err := os.WriteFile(w.ConfigPath(), []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	w.startAsConfigured()
	c.t.Cleanup(w.halt)
	return w
}

// TestExchangeStorageWitness: a witness host replaces the storage, and the storage replaces it again, while a strict
// service runs. No daemon restarts.
func TestExchangeStorageWitness(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		n1, n2, device := c.members[0], c.members[1], c.device
		c.start()
		c.awaitAllVoters()
		holder := c.awaitHolder(webAddr, c.members...)
		allow := c.forbidInterruption(holder)

		c.device = ""
		c.startWitnessHost("pi", 9)
		n1.reloadFile()
		n2.reloadFile()
		n1.changeVoters(api.VoterChange{Old: "lun", New: "pi"}, "n1, n2, pi")
		c.awaitAllVoters()
		time.Sleep(c.lease)

		back := api.VoterChange{Voters: []string{"n1", "n2", "lun=" + device}}
		_, err := n2.ChangeVoters(t.Context(), back)
		if r, is := errors.AsType[*api.Refusal](err); !is || !strings.Contains(r.Advice, "lun: {device: "+device+"} as quorum.voters; run srrctl reload-config on both") {
			t.Fatalf("a device that is in no file: %v", err)
		}
		c.device, c.witnesses = device, nil
		n1.reloadFile()
		n2.reloadFile()
		n2.changeVoters(back, "lun, n1, n2")
		c.awaitAllVoters()
		time.Sleep(c.lease)

		allow()
		holder.stopAndWait()
		c.awaitHolder(webAddr, c.except(holder)...)
	})
}

// TestDifferentStorageIsRefused: the same path leads to two copies of one witness, as with a cloned disk.
func TestDifferentStorageIsRefused(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		create := lease.StorageRequest{Device: c.device, Create: true}
		pool := storagewitness.NewPool(storagewitness.PlainFiles)
		defer pool.Close()
		if resp := pool.Perform(t.Context(), storagewitness.Cluster{Name: "main"}, create); resp.Fault != "" {
			t.Fatal(resp.Fault)
		}
		clone := filepath.Join(t.TempDir(), "clone")
		if err := os.CopyFS(clone, os.DirFS(filepath.Dir(c.device))); err != nil {
			t.Fatal(err)
		}
		c.members[1].Host.SetStorage(platformtest.Storage{Redirect: func(string) string { return filepath.Join(clone, "witness") }})
		c.forbid(webAddr)
		c.start()
		for _, m := range c.members {
			m.await("the reason", func(s *api.Snapshot) bool { return hasAlarm(s, "do not see each other's writes") })
		}
		time.Sleep(c.lease)
		daemon.Eventually(t, "no voter set", func() bool {
			q, err := c.members[0].Snapshot(t.Context())
			return err == nil && q.Quorum.Set == 0 && !q.Quorum.Reached
		})
	})
}

// TestSlowStorage: status says protected exactly as long as the holder would win a race in time.
func TestSlowStorage(t *testing.T) {
	t.Run("default lease", func(t *testing.T) { testSlowStorage(t, 0, 1500*time.Millisecond) })
	t.Run("stop time", func(t *testing.T) { testSlowStorage(t, 5*time.Second, 850*time.Millisecond) })
}

func testSlowStorage(t *testing.T, stopTime, limit time.Duration) {
	slowPair := func(t *testing.T, delay time.Duration) (c *cluster, holder, standby *member) {
		c = newStoragePair(t)
		c.stopTime = stopTime
		c.start()
		c.awaitAllVoters()
		c.awaitSettled("web")
		holder = c.holder(webAddr)
		for _, m := range c.members {
			m.Host.SetStorage(platformtest.Storage{Fault: platformtest.Fault{Delay: delay}})
			if m != holder {
				standby = m
			}
		}
		time.Sleep(30 * time.Second)
		return c, holder, standby
	}
	for phase := range 8 {
		runVirtual(t, fmt.Sprint("below the limit ", phase), func(t *testing.T) {
			c, holder, standby := slowPair(t, limit-10*time.Millisecond)
			time.Sleep(time.Duration(phase) * 430 * time.Millisecond)
			c.awaitAllVoters()
			defer c.forbidInterruption(holder)()
			standby.Host.PowerOff()
			time.Sleep(20 * time.Second)
		})
	}
	runVirtual(t, "above the limit", func(t *testing.T) {
		_, holder, _ := slowPair(t, limit+10*time.Millisecond)
		holder.awaitStorageFault("is too slow")
	})
	runVirtual(t, "test results arrive stale", func(t *testing.T) {
		_, holder, _ := slowPair(t, 20*time.Second)
		holder.awaitStorageFault("the storage or this host is too slow")
	})
}

// TestShutdownNeedsNoStorage: the standby hands its vote over.
func TestShutdownNeedsNoStorage(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		c.start()
		c.awaitAllVoters()
		c.awaitSettled("web")
		holder := c.holder(webAddr)
		defer c.forbidInterruption(holder)()
		for _, m := range c.members {
			m.Host.SetStorage(platformtest.Storage{Fault: platformtest.Fault{Hung: true}})
		}
		for _, m := range c.members {
			if m != holder {
				m.stopAndWait()
			}
		}
		time.Sleep(30 * time.Second)
	})
}
