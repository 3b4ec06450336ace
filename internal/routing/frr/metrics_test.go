package frr

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
	"srr/internal/routing"
)

func TestMetricIsToldUntilOSPFdHasIt(t *testing.T) {
	an := &announcement{sure: true}
	m := metrics{byAddr: map[netip.Addr]*announcement{netip.MustParseAddr("10.0.0.1"): an}}
	due := func(want uint32, is bool) {
		t.Helper()
		if an.due(want) != is {
			t.Fatalf("metric %d: due %v, %+v", want, !is, an)
		}
	}
	tell := func(metric uint32) { an.set = metric }
	due(redistribution.BaseMetric, false) // it has that
	low := uint32(redistribution.BaseMetric - 1)
	due(low, true)
	tell(low)
	if !an.answered(errors.New("refused"), false) {
		t.Error("a failure is no news")
	}
	due(low, true)
	tell(low)
	if an.answered(errors.New("refused"), false) {
		t.Error("the same failure is news")
	}
	tell(low)
	an.answered(nil, false)
	due(low, false)
	m.invalidate(time.Second) // ospfd has restarted
	due(low, true)
	tell(low)
	m.invalidate(2 * time.Second)
	an.answered(nil, true)
	due(low, true)
	tell(low)
	an.answered(redistribution.ErrForeign, false)
	due(low, false)
	due(redistribution.BaseMetric, true)
}

// TestAnycastHasBaseMetric: a metric that was lowered before the service became anycast is reset at once.
func TestAnycastHasBaseMetric(t *testing.T) {
	a := &Announcer{metrics: metrics{byAddr: map[netip.Addr]*announcement{}}}
	w := routing.Want{Addr: netip.MustParseAddr("10.0.0.1"), Announce: true, Newest: true}
	others := &RemoteState{
		Routes: map[netip.Addr][]HostRoute{w.Addr: {{Router: 2, Metric: redistribution.BaseMetric}}}, Up: map[routerid.ID]bool{2: true},
	}
	if _, metric := a.wantedMetric(w, others, time.Second); metric != redistribution.BaseMetric-1 {
		t.Fatalf("the newest claim has metric %d", metric)
	}
	w.Anycast = true
	if _, metric := a.wantedMetric(w, others, 2*time.Second); metric != redistribution.BaseMetric {
		t.Errorf("the anycast address has metric %d", metric)
	}
	clear(a.metrics.byAddr) // srrd has restarted, and does not know ospfd's metric
	w.Announce = false
	an, metric := a.wantedMetric(w, others, 3*time.Second)
	if an == nil || !an.due(metric) {
		t.Fatalf("the metric is not sent: %+v", an)
	}
	an.set = metric
	if an.answered(redistribution.ErrForeign, false) {
		t.Error("the operator's redistribution is reported as a failure")
	}
}

const redistributes = "router ospf\n redistribute connected metric 1000 route-map SRR\nexit\nip prefix-list SRR seq 5 permit 10.0.0.0/24 ge 32\n"

// counted is an ospfd that counts how often it is read and configured.
type counted struct {
	running    string
	delay      time.Duration // of each configuration session
	shows      int
	configured [][]string
}

func (o *counted) Show(context.Context, string, string) ([]byte, error) {
	o.shows++
	return []byte(o.running), nil
}

func (o *counted) Configure(_ context.Context, _ string, lines ...string) error {
	time.Sleep(o.delay)
	o.configured = append(o.configured, lines)
	return nil
}

func (*counted) Enter(context.Context, string, string) (*vty.Section, error) {
	return nil, errors.ErrUnsupported
}

// All metrics due in one check are sent in one read and one write: separate calls would read before each other's
// writes.
func TestMetricsAreToldTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &counted{running: redistributes}
		a := &Announcer{redist: redistribution.New(o), jobs: newJobs()}
		due := map[netip.Addr]*announcement{}
		for _, a := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
			due[netip.MustParseAddr(a)] = &announcement{set: redistribution.BaseMetric - 1}
		}
		a.setMetrics(due, false)
		<-a.jobs.some
		a.jobs.do()
		synctest.Wait()
		if o.shows != 1 || len(o.configured) != 1 || len(o.configured[0]) != 3 {
			t.Errorf("asked %d times, told %q", o.shows, o.configured)
		}
		for a, an := range due {
			if !an.sure {
				t.Errorf("%s: %+v", a, an)
			}
		}
	})
}

// With many contested addresses, a slow ospfd gets one batch at a time, and then a pause for its other work.
func TestMetricChangesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &counted{running: redistributes, delay: time.Hour}
		a := &Announcer{
			redist: redistribution.New(o), jobs: newJobs(), wants: map[netip.Addr]routing.Want{},
			metrics: metrics{byAddr: map[netip.Addr]*announcement{}},
		}
		others := &RemoteState{Routes: map[netip.Addr][]HostRoute{}, Up: map[routerid.ID]bool{2: true}}
		for i := range byte(maxMetricChanges + 10) {
			addr := netip.AddrFrom4([4]byte{10, 0, 0, i})
			a.wants[addr] = routing.Want{Addr: addr, Announce: true, Newest: true}
			others.Routes[addr] = []HostRoute{{Router: 2, Metric: redistribution.BaseMetric}}
		}
		check := func(want ...int) {
			t.Helper()
			a.adjustMetrics(others)
			a.adjustMetrics(others) // while the batch is in flight
			time.Sleep(3 * o.delay)
			a.jobs.do()
			var got []int
			for _, lines := range o.configured {
				got = append(got, len(lines))
			}
			if !slices.Equal(got, want) {
				t.Fatalf("batches of %v lines, want %v", got, want)
			}
		}
		check(maxMetricChanges)
		check(maxMetricChanges) // the boot clock has not advanced to the end of the pause
		a.metrics.resume -= o.delay
		check(maxMetricChanges, 10)
	})
}
