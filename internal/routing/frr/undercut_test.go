package frr

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/medium"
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

func TestSuccessorBeatsAStaleRouteFromTheStart(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	stale := HostRoute{Router: 2, Metric: 997, Stale: true}
	others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {stale}}, Up: map[routerid.ID]bool{2: true}}
	if _, got := a.wantedMetric(routing.Want{Addr: silentAddr}, others, time.Second); got != 996 {
		t.Errorf("metric %d on standby, want 996", got)
	}
	if _, got := a.wantedMetric(routing.Want{Addr: silentAddr, Announce: true, Newest: true}, others, 2*time.Second); got != 996 {
		t.Errorf("metric %d after the takeover, want it unchanged at 996", got)
	}
}

func TestStandbyRecoversItsMetricBesideAStaleRoute(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr}
	others := silentWith(HostRoute{Metric: 997})
	others.Routes[silentAddr] = append(others.Routes[silentAddr], HostRoute{Router: 3, Metric: 1000, Stale: true})
	a.wantedMetric(w, others, time.Second)
	others.Silent = nil
	if _, got := a.wantedMetric(w, others, 2*time.Second); got != 999 {
		t.Errorf("metric %d after the holder's reply, want 999", got)
	}
}

func TestHolderGuardsBesideAStaleRoute(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	others := &RemoteState{
		Routes: map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: 999}, {Router: 2, Metric: 1000, Stale: true}}},
		Up:     map[routerid.ID]bool{2: true},
		Silent: map[routerid.ID]bool{3: true},
	}
	if _, got := a.wantedMetric(routing.Want{Addr: silentAddr, Announce: true, Newest: true}, others, time.Second); got != 997 {
		t.Errorf("metric %d beside a silent standby, want 997", got)
	}
}

func TestStandbyThatConcedesRaisesItsMetricAtOnce(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true}
	others := silentWith(HostRoute{Metric: 998})
	others.HasRollCalls = true
	_, lowered := a.wantedMetric(w, others, time.Second)
	others.Routes[silentAddr] = append(others.Routes[silentAddr], HostRoute{Router: 1, Metric: lowered})
	others.Silent = nil
	others.Up = map[routerid.ID]bool{2: true}
	if _, got := a.wantedMetric(w, others, 2*time.Second); got != lowered {
		t.Errorf("metric %d before the decision, want it unchanged at %d", got, lowered)
	}
	w.Concedes = true
	an, got := a.wantedMetric(w, others, 3*time.Second)
	if got != redistribution.BaseMetric {
		t.Errorf("metric %d after the decision, want the base", got)
	}
	if !an.guard.isUrgent() {
		t.Error("the rise waits for ospfd's timer, want it flooded at once")
	}
}

func TestCanUndercut(t *testing.T) {
	for route, want := range map[HostRoute]bool{
		{Metric: 995}: true,
		{Metric: 994}: false,
		{Metric: redistribution.BaseMetric, Type1: true}: false,
		{Stub: true}: false,
	} {
		if got := New(Options{}, Config{}).WhyNoUndercut(silentWith(route), silentAddr) == ""; got != want {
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
		{1, true, 1000, 998},
		{9, true, 998, 998},
		{25, false, 998, 998},
		{26, false, 998, 1000},
		{29, false, 995, 1000},
		{30, true, 995, 993},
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

func TestHolderGuardsAgainstAStandbyWhoseWithdrawalIsLate(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	others := silentWith(HostRoute{Metric: 999})
	others.Routes[silentAddr] = append(others.Routes[silentAddr], HostRoute{Router: 1, Metric: 998})
	others.Up = map[routerid.ID]bool{2: true}
	answering := *others
	answering.Silent = nil
	a.wantedMetric(w, &answering, time.Second)
	if _, got := a.wantedMetric(w, others, 20*time.Second); got != 996 {
		t.Errorf("metric %d, want 996: the standby will announce 997", got)
	}
}

func TestMetricOfAPreviousSrrdRecovers(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: 994}}}}
	if _, got := a.wantedMetric(w, others, time.Second); got != 994 {
		t.Errorf("metric %d after the start, want 994: a router may still have the rival's route", got)
	}
	an, got := a.wantedMetric(w, others, time.Second+rivalMemory)
	if got != redistribution.BaseMetric {
		t.Fatalf("metric %d after a minute without rivals, want the base", got)
	}
	if !an.due(got) {
		t.Error("the base metric is not due, want it sent to ospfd")
	}
}

func TestGuardKeepsItsDistanceFromARise(t *testing.T) {
	var g guard
	g.step(time.Second, rivalry{}, 998)
	if got := g.step(2*time.Second, rivalry{silent: 1}, 1000); got != 1000 {
		t.Errorf("metric %d within a second of the rise, want 1000: the routers would discard a new LSA", got)
	}
	if got := g.step(3*time.Second, rivalry{silent: 1}, 1000); got != 996 {
		t.Errorf("metric %d a second later, want 996", got)
	}
}

func TestRiseIsFloodedAtOnceOnlyWithRollCalls(t *testing.T) {
	for _, hasRollCalls := range []bool{true, false} {
		a := New(Options{RouterID: 1}, Config{})
		w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
		others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: 998}}}}
		others.HasRollCalls = hasRollCalls
		a.wantedMetric(w, others, time.Second)
		an, _ := a.wantedMetric(w, others, time.Second+rivalMemory)
		if got := an.guard.isUrgent(); got != hasRollCalls {
			t.Errorf("the rise is urgent: %t, want %t", got, hasRollCalls)
		}
	}
}

func TestHolderStaysBelowTheOtherSideOfAPartition(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	if _, got := a.wantedMetric(w, &RemoteState{Side: medium.LargerSide}, time.Hour); got != 998 {
		t.Errorf("metric %d, want 998", got)
	}
}

func TestTieEndsOnlyWithHeartbeats(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	a.wantedMetric(w, &RemoteState{Side: medium.LargerSide}, time.Hour)
	healed := &RemoteState{
		Routes:         map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: 998}, {Router: 2, Metric: 998}}},
		Up:             map[routerid.ID]bool{2: true},
		LackHeartbeats: map[routerid.ID]bool{2: true},
	}
	if _, got := a.wantedMetric(w, healed, time.Hour+time.Second); got != 998 {
		t.Errorf("metric %d without heartbeats, want 998", got)
	}
	healed.LackHeartbeats = nil
	if _, got := a.wantedMetric(w, healed, time.Hour+2*time.Second); got != 997 {
		t.Errorf("metric %d with heartbeats, want 997", got)
	}
}

// guardedHolder is router 1, whose LSAs are flooded at once.
type guardedHolder struct {
	*Announcer
	now    time.Duration
	metric uint32
	silent map[routerid.ID]bool
}

func (h *guardedHolder) run(seconds int, rivals []HostRoute) {
	for range seconds {
		h.now += time.Second
		routes := append([]HostRoute{{Router: 1, Metric: h.metric}}, rivals...)
		others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: routes}, Silent: h.silent}
		if an, want := h.wantedMetric(routing.Want{Addr: silentAddr, Announce: true, Newest: true}, others, h.now); an != nil {
			h.metric = want
		}
	}
}

// cutOffMetric returns the metric that a standby prepares beside a silent holder's route.
func cutOffMetric(holder uint32) uint32 {
	an, want := New(Options{}, Config{}).wantedMetric(routing.Want{Addr: silentAddr}, silentWith(HostRoute{Metric: holder}), 0)
	if an == nil {
		return redistribution.BaseMetric
	}
	return want
}

func TestRepeatedCutsNeverFavorTheStandby(t *testing.T) {
	for name, c := range map[string]struct {
		maxPause           int
		overlap, lateFlush bool
	}{
		"in quick succession":           {maxPause: 3},
		"while the metric rises":        {maxPause: 60},
		"of one standby after another":  {maxPause: 60, overlap: true},
		"before the withdrawal arrives": {maxPause: 3, lateFlush: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(50) {
				random := rand.New(rand.NewPCG(seed, 0))
				h := guardedHolder{Announcer: New(Options{RouterID: 1}, Config{}), metric: redistribution.BaseMetric}
				h.silent = map[routerid.ID]bool{}
				var lingering []HostRoute
				for cut := range 6 {
					standby := HostRoute{Router: 2 + routerid.ID(len(h.silent)), Metric: cutOffMetric(h.metric)}
					h.run(3+random.IntN(4), lingering) // until the holder notices
					h.silent[standby.Router] = true
					h.run(3+random.IntN(20), lingering)
					if h.metric >= standby.Metric {
						t.Fatalf("seed %d, cut %d: the holder has metric %d, want less than %d", seed, cut+1, h.metric, standby.Metric)
					}
					if !c.overlap {
						clear(h.silent)
					}
					if c.lateFlush {
						lingering = []HostRoute{standby}
					}
					h.run(random.IntN(c.maxPause), lingering)
				}
			}
		})
	}
}

func TestFirstLSAUndercutsAHolderWithoutOSPFd(t *testing.T) {
	for metric := uint32(lowestGuard); metric <= redistribution.BaseMetric; metric++ {
		others := silentWith(HostRoute{Metric: metric})
		others.WithoutOSPF = others.Silent
		others.Silent = nil
		if _, got := New(Options{}, Config{}).wantedMetric(routing.Want{Addr: silentAddr}, others, time.Second); got != metric-1 {
			t.Errorf("the standby prepares metric %d, want %d", got, metric-1)
		}
	}
}

func TestStandbyForgetsItsMetric(t *testing.T) {
	a := New(Options{}, Config{})
	others := silentWith(HostRoute{Metric: 995})
	holder := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	an, lowered := a.wantedMetric(holder, others, time.Second)
	an.set = lowered
	a.wantedMetric(holder, others, time.Minute)
	others.Silent = nil
	others.Up = map[routerid.ID]bool{2: true}
	standby := routing.Want{Addr: silentAddr, Prepare: true}
	if an, got := a.wantedMetric(standby, others, time.Minute+time.Second); an != nil {
		t.Errorf("metric %d just after the withdrawal, want no change yet", got)
	}
	if _, got := a.wantedMetric(standby, others, time.Minute+metricInterval); got != redistribution.BaseMetric {
		t.Errorf("metric %d on the standby, want the base", got)
	}
}

func TestRestartInAPartitionKeepsTheMetric(t *testing.T) {
	a := New(Options{RouterID: 1}, Config{})
	w := routing.Want{Addr: silentAddr, Announce: true, Newest: true}
	others := &RemoteState{Routes: map[netip.Addr][]HostRoute{silentAddr: {{Router: 1, Metric: 998}}}, Side: medium.LargerSide}
	for now := time.Second; now < 2*rivalMemory; now += time.Second {
		if _, got := a.wantedMetric(w, others, now); got != 998 {
			t.Fatalf("metric %d after %v, want 998: the other side may tie with it", got, now)
		}
	}
}
