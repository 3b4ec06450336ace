package daemon_test

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon"
	"srr/internal/daemon/network"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
	"srr/internal/routing"
)

// cloud is an announcer with its own alarm and doctor finding, written outside package daemon. It assigns
// addresses to a node in the cluster's table, as the API of a cloud provider would.
type cloud struct {
	subsystem.Base
	host   subsystem.Host
	member *member
	raised subsystem.AlarmSet
	outage atomic.Bool
}

func (m *member) newCloud(host subsystem.Host, n *network.Network) subsystem.Subsystem {
	c := &cloud{host: host, member: m}
	n.AddAnnouncer(func(next routing.Announcer) routing.Announcer { return cloudAnnouncer{next, m} })
	m.announcer = c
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
	member *member
}

// strictSubnet has the addresses of the strict services of these tests.
var strictSubnet = netip.MustParsePrefix("198.51.100.0/24")

// Set also checks the safety of strict services.
func (a cloudAnnouncer) Set(wants []routing.Want) map[netip.Addr]routing.State {
	m, c := a.member, a.member.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.holders, func(_ netip.Addr, holder *member) bool { return holder == m })
	if c.onSet != nil {
		c.onSet(m, wants)
	}
	states := map[netip.Addr]routing.State{}
	for _, w := range wants {
		states[w.Addr] = (routing.State{Owned: !w.Prepare, Announced: w.Announce})
		if !w.Announce {
			continue
		}
		if w.Addr == c.forbidden {
			c.t.Errorf("%s announces %s", m.name, w.Addr)
		}
		if !strictSubnet.Contains(w.Addr) {
			c.holders[w.Addr] = m
			continue
		}
		if other := c.holders[w.Addr]; other != nil {
			c.t.Errorf("split brain: %s and %s announce %s", m.name, other.name, w.Addr)
		}
		if !m.enforcer.enforces(w.Addr) {
			c.t.Errorf("%s announces %s, and its enforcer is not armed", m.name, w.Addr)
		}
		c.holders[w.Addr] = m
	}
	return states
}

func (a cloudAnnouncer) Close(leave time.Duration) error {
	a.Set(nil)
	return a.Announcer.Close(leave)
}

func TestExtension(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, webService)
	c.start()
	c.awaitSettled("web")
	m := c.awaitHolder(webAddr, c.members...)
	for _, outage := range []bool{true, false} {
		m.announcer.outage.Store(outage)
		m.await("the state of the alarm", func(s *api.Snapshot) bool { return hasAlarm(s, outageText) == outage })
		checks, err := m.Doctor(t.Context())
		if found := slices.ContainsFunc(checks, func(c api.Check) bool { return c.Name == "cloud" && c.Result == api.CheckBad }); err != nil || found != outage {
			t.Errorf("outage %t: doctor finds %+v, %v", outage, checks, err)
		}
	}
	m.awaitJournal("alarm cloud", "alarm cloud is over")
}

// TestBriefAlarmIsLogged: an alarm that begins and ends between two snapshots is in the journal.
func TestBriefAlarmIsLogged(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, webService)
	m := c.members[0]
	m.start()
	var want []string
	for range 3 {
		m.announcer.host.Raise(&m.announcer.raised, "cloud", api.Alarm{Text: outageText})
		m.announcer.host.Raise(&m.announcer.raised, "cloud", api.Alarm{})
		want = append(want, "alarm cloud", "alarm cloud is over")
	}
	m.awaitJournal(want...)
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
