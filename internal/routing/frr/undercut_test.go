package frr

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/routing"
)

var silentAddr = netip.MustParseAddr("10.0.0.1")

func silentWith(r HostRoute) *RemoteState {
	r.Router = 2
	return &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {r}}, Silent: map[routerid.ID]bool{2: true}}
}

func TestStandbyLowersItsMetricOnlyWhileTheHolderIsSilent(t *testing.T) {
	a := New(Options{}, Config{})
	w := routing.Want{Addr: silentAddr}
	others := silentWith(HostRoute{Metric: 998})
	if _, got := a.wantedMetric(w, others, time.Second); got != 997 {
		t.Errorf("metric %d beside a silent holder, want 997", got)
	}
	others.Silent = nil
	if _, got := a.wantedMetric(w, others, 2*time.Second); got != redistribution.BaseMetric {
		t.Errorf("metric %d after its reply, want the base", got)
	}
}

func TestCanUndercut(t *testing.T) {
	for route, want := range map[HostRoute]bool{
		{Metric: redistribution.LowestMetric + 1}:        true,
		{Metric: redistribution.LowestMetric}:            false,
		{Metric: redistribution.BaseMetric, Type1: true}: false,
		{Stub: true}: false,
	} {
		if got := New(Options{}, Config{}).CanUndercut(silentWith(route), silentAddr); got != want {
			t.Errorf("%+v: got %t, want %t", route, got, want)
		}
	}
}

func TestHolderStaysBelowASilentStandby(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	for _, c := range []struct {
		now           time.Duration
		silent        bool
		flooded, want uint32
	}{
		{1, true, 1000, 998}, {9, true, 998, 998}, {20, false, 998, 998}, {21, false, 998, 1000}, {30, true, 995, 994},
	} {
		others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: c.flooded}}}}
		if c.silent {
			others.Silent = map[routerid.ID]bool{2: true}
		}
		if _, got := a.wantedMetric(w, others, c.now*time.Second); got != c.want {
			t.Errorf("metric %d after %d s, want %d", got, c.now, c.want)
		}
	}
}

func TestHolderStaysBelowTheOtherSideOfAPartition(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	if _, got := a.wantedMetric(w, &RemoteState{Partitioned: true}, time.Hour); got != 998 {
		t.Errorf("metric %d, want 998", got)
	}
}
