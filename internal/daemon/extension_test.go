package daemon_test

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/daemon"
	"srr/internal/daemon/network"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
	"srr/internal/routing"
)

// cloud is an announcer with its own alarm and doctor finding, written outside package daemon. It assigns
// addresses to a node, as the API of a cloud provider would.
type cloud struct {
	subsystem.Base
	host     subsystem.Host
	raised   subsystem.AlarmSet
	outage   atomic.Bool
	assigned atomic.Bool // the provider sends an address to this node
}

// addCloud gives the member's next srrd the extension.
func (m *member) addCloud() *cloud {
	c := &cloud{}
	m.Extensions = append(m.Extensions, func(host subsystem.Host, n *network.Network) subsystem.Subsystem {
		c.host = host
		n.AddAnnouncer(func(next routing.Announcer) routing.Announcer { return cloudAnnouncer{Announcer: next, cloud: c} })
		return c
	})
	return c
}

const outageText = "the API of the cloud does not respond"

func (c *cloud) Alarms() []subsystem.Alarm {
	if !c.outage.Load() {
		return c.raised.List()
	}
	return []subsystem.Alarm{{Key: "cloud", Alarm: api.Alarm{Code: "cloud", Severity: api.Warning, Text: outageText}}}
}

func (c *cloud) Diagnose(_ context.Context, r *subsystem.Report) error {
	if c.outage.Load() {
		r.Add(doctor.Finding{Name: "cloud", Level: doctor.Fail, Is: outageText})
	}
	return nil
}

// cloudAnnouncer takes all addresses, and leaves nothing to the rest of the chain.
type cloudAnnouncer struct {
	routing.Announcer
	cloud *cloud
}

func (a cloudAnnouncer) Set(wants []routing.Want) map[netip.Addr]routing.State {
	states := map[netip.Addr]routing.State{}
	for _, w := range wants {
		states[w.Addr] = routing.State{Owned: !w.Prepare, Announced: w.Announce}
	}
	a.cloud.assigned.Store(slices.ContainsFunc(wants, func(w routing.Want) bool { return w.Announce }))
	return states
}

func TestExtension(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		var clouds []*cloud
		for _, m := range c.members {
			clouds = append(clouds, m.addCloud())
		}
		c.forbid(webAddr) // in the kernel
		c.start()
		c.awaitSettled("web")
		isAssigned := func(provider *cloud) bool { return provider.assigned.Load() }
		holder := slices.IndexFunc(clouds, isAssigned)
		if holder < 0 {
			t.Fatal("no cloud has the address, want one")
		}
		if slices.ContainsFunc(clouds[holder+1:], isAssigned) {
			t.Fatal("two clouds have the address, want one")
		}
		m := c.members[holder]
		for _, outage := range []bool{true, false} {
			clouds[holder].outage.Store(outage)
			m.await("the state of the alarm", func(s *api.Snapshot) bool { return hasAlarm(s, outageText) == outage })
			checks, err := m.Doctor(t.Context())
			if found := slices.ContainsFunc(checks, func(c api.Check) bool { return c.Name == "cloud" && c.Result == api.CheckBad }); err != nil || found != outage {
				t.Errorf("outage %t: doctor finds %+v, %v", outage, checks, err)
			}
		}
		m.awaitJournal("alarm cloud", "alarm cloud is over")
	})
}

// TestBriefAlarmIsLogged: an alarm that begins and ends between two snapshots is in the journal.
func TestBriefAlarmIsLogged(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		m := c.members[0]
		provider := m.addCloud()
		m.start()
		var want []string
		for range 3 {
			provider.host.Raise(&provider.raised, "cloud", api.Alarm{Text: outageText})
			provider.host.Raise(&provider.raised, "cloud", api.Alarm{})
			want = append(want, "alarm cloud", "alarm cloud is over")
		}
		m.awaitJournal(want...)
	})
}

// awaitJournal waits until the journal has exactly these events of the cloud's alarm.
func (m *member) awaitJournal(want ...string) {
	t := m.cluster.t
	t.Helper()
	daemon.Eventually(t, "the alarm in the journal", func() bool {
		var reasons []string
		for e, err := range m.Events(t.Context(), api.EventQuery{}) {
			if err == nil && strings.HasPrefix(e.Reason, "alarm cloud") {
				reasons = append(reasons, e.Reason)
			}
		}
		return slices.Equal(reasons, want)
	})
}
