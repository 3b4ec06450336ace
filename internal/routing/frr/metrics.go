package frr

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/frr/redistribution"
	"srr/internal/medium"
	"srr/internal/routing"
)

// Each metric change costs ospfd a pass over all its routes, during which it originates no records. Changes are
// therefore sent in batches, one at a time, and each batch is followed by a pause as long as it took. Otherwise a slow
// handover of many addresses causes metric changes, which delay the records that would end it.
const (
	maxMetricChanges = 64 // in one batch
	metricTimeout    = 10 * time.Second
)

// metrics tracks the metrics of our addresses that other routers announce too, or did.
type metrics struct {
	byAddr map[netip.Addr]*announcement
	from   time.Duration // ospfd may lose changes made before this time
	seen   *RemoteState  // in the last check; nil: there was a Set since
	busy   bool          // a batch is in flight
	resume time.Duration // the end of the pause after the last batch

	distances distances
}

// announcement is the metric state of one of our addresses.
type announcement struct {
	claim       ClaimMetric
	guard       guard
	set         uint32        // the metric last sent to ospfd; 0: none, so it has the base
	sure        bool          // ospfd has it
	had         bool          // it is resent only in case it was removed externally
	failed      bool          // the last attempt failed
	beside      int           // consecutive checks in which the previous holder was still handing over
	early       bool          // it was lowered as a precaution or for an earlier claim, and is reset unless the address is announced
	announcedAt time.Duration // the last check in which the address was announced
}

// invalidate has all metrics resent from the given time on: ospfd may have restarted, and they are in no configuration
// file.
func (m *metrics) invalidate(from time.Duration) {
	m.from, m.resume = from, 0
	for _, an := range m.byAddr {
		an.sure, an.had = an.set == 0, false
	}
}

// recheck has the confirmed metrics resent: they may be removed externally at any time, without notification. No line
// is entered if they are intact.
func (m *metrics) recheck() {
	for _, an := range m.byAddr {
		if an.sure && an.set != 0 {
			an.sure, an.had = false, true
		}
	}
}

// adjustMetrics keeps the announcement of the newest claim below all others of
// the same address, so that clients go to it while the others withdraw. An anycast address has the base metric.
func (a *Announcer) adjustMetrics(others *RemoteState) {
	m, now := &a.metrics, clock.SinceBoot()
	m.distances.step(now, others, a.LSDB)
	if m.busy || now < max(m.from, m.resume) || m.seen == others && len(m.byAddr) == 0 {
		return
	}
	m.seen = others
	due, changes, missed := map[netip.Addr]*announcement{}, 0, true
	for addr, w := range a.wants {
		if changes == maxMetricChanges {
			break // the others may need no change by the next batch
		}
		if an, want := a.wantedMetric(w, others, now); an != nil && an.due(want) {
			if want != an.set || !an.had && want != redistribution.BaseMetric { // a resend normally enters no line
				changes++
			}
			missed = missed && an.had && want == an.set
			an.set, an.had, due[addr] = want, false, an
		}
	}
	if len(due) > 0 {
		a.setMetrics(due, missed)
	}
}

// wantedMetric returns the metric state of an address and the metric that it should have; nil if ospfd is to keep the
// current one.
func (a *Announcer) wantedMetric(w routing.Want, others *RemoteState, now time.Duration) (*announcement, uint32) {
	an := a.metrics.byAddr[w.Addr]
	if w.Anycast {
		// ospfd may still have a lower metric from before the service became anycast, even one that the previous srrd
		// set. It would attract all traffic, so it is reset whether or not the address is announced.
		if an == nil {
			an = &announcement{}
			a.metrics.byAddr[w.Addr] = an
		}
		an.claim = ClaimMetric{}
		return an, redistribution.BaseMetric
	}
	if an == nil && w.Announce {
		an = a.adoptMetric(others, w.Addr, now)
	}
	if an != nil && w.Announce {
		an.announcedAt = now
	}
	lingering := others.lingeringRivals(w)
	// A node that announced the address before the silence began is no successor. A lingering route is then that of a
	// standby whose withdrawal is late, and the guard applies.
	isGuarding := w.Announce && w.Newest && an != nil && an.guard.flooded != 0
	mayUndercut := w.Announce || others.leavesRoomToGuard(w.Addr)
	if len(lingering) > 0 && mayUndercut && !isGuarding {
		// The metric is set before the takeover: routers would discard a second LSA within MinLSArrival of the first.
		an = cmp.Or(an, &announcement{sure: true})
		a.metrics.byAddr[w.Addr] = an
		an.early = !w.Announce
		an.guard = guard{}
		if !w.Announce && an.claim.Metric()+1 < slices.Min(lingering) { // The route that it was lowered for no longer lingers.
			an.claim = ClaimMetric{}
		}
		if w.Announce && w.Newest {
			lingering = append(lingering, a.rivals(others, w.Addr)...)
		}
		want, _ := an.claim.Step(now, true, lingering)
		return an, want
	}
	if an != nil && !w.Announce && a.hasSuccessor(w, an, others, now) {
		an.early = true
	}
	if an != nil && an.early && !w.Announce {
		an.early = an.due(redistribution.BaseMetric)
		an.guard = guard{}
		an.claim = ClaimMetric{}
		return an, redistribution.BaseMetric
	}
	if !w.Announce {
		if an != nil && !w.Prepare {
			an.claim = ClaimMetric{} // the metric in ospfd stays, and remains known
		}
		return nil, 0
	}
	seen := append(a.rivalsToUndercut(others, w.Addr), lingering...)
	expected := a.expectedRivals(now, w, others)
	if an == nil {
		if len(seen) == 0 && expected == (rivalry{}) {
			return nil, 0
		}
		an = &announcement{sure: true}
		a.metrics.byAddr[w.Addr] = an
	}
	if others.Side == medium.SmallerSide && len(seen) == 0 && expected == (rivalry{}) {
		an.claim = ClaimMetric{}
		an.guard = guard{}
	}
	if w.Concedes { // If its withdrawal is lost, a low metric would leave the other node no room to rise.
		an.claim = ClaimMetric{}
		an.guard = guard{isRising: a.floodedMetric(others, w.Addr) < redistribution.BaseMetric}
		return an, redistribution.BaseMetric
	}
	// A handover is over before the second check, unless the holder cannot withdraw its route.
	an.beside++
	if w.Newest || w.Successor != 0 || len(seen) == 0 || !others.handsOver(w.Addr) {
		an.beside = 0
	}
	want, _ := an.claim.Step(now, w.Newest || an.beside > 1, seen)
	flooded := a.floodedMetric(others, w.Addr)
	want = min(want, an.guard.step(now, expected, flooded))
	an.guard.isRising = others.HasRollCalls && want > flooded
	an.early = an.guard.metric != 0
	return an, want
}

// adoptMetric takes over a metric that a previous srrd has lowered, so that it recovers. It returns nil if there is none.
func (a *Announcer) adoptMetric(others *RemoteState, addr netip.Addr, now time.Duration) *announcement {
	metric := a.ownMetric(others, addr)
	isLowered := redistribution.LowestMetric <= metric && metric < redistribution.BaseMetric
	if !isLowered || !a.redist.SetsMetrics() {
		return nil
	}
	an := &announcement{set: metric, sure: true}
	an.claim = ClaimMetric{below: redistribution.BaseMetric - metric, rival: now}
	if others.Side == medium.LargerSide { // A further step would end a tie with the other side.
		an.guard = guard{metric: metric, until: now + medium.GuardLasts}
	}
	a.metrics.byAddr[addr] = an
	return an
}

// hasSuccessor reports whether another node has taken over an address with a lowered metric. The withdrawal must be over,
// since routers discard one that follows a new metric too closely.
func (a *Announcer) hasSuccessor(w routing.Want, an *announcement, others *RemoteState, now time.Duration) bool {
	return an.due(redistribution.BaseMetric) && now >= an.announcedAt+metricInterval && len(a.rivals(others, w.Addr)) > 0
}

// rivals are the metrics with which others announce an address.
func (a *Announcer) rivals(others *RemoteState, addr netip.Addr) (metrics []uint32) {
	for _, r := range others.Routes[addr] {
		if a.isRival(others, r) {
			metrics = append(metrics, r.Metric)
		}
	}
	return metrics
}

// rivalsToUndercut leaves a tie in place until heartbeats show that the rival's clients could be served from here.
func (a *Announcer) rivalsToUndercut(others *RemoteState, addr netip.Addr) (metrics []uint32) {
	for _, r := range others.Routes[addr] {
		staysTied := others.LackHeartbeats[r.Router] && r.Metric == a.floodedMetric(others, addr)
		if a.isRival(others, r) && !staysTied {
			metrics = append(metrics, r.Metric)
		}
	}
	return metrics
}

func (a *Announcer) isRival(others *RemoteState, r HostRoute) bool {
	return r.Router != a.RouterID && !r.Stub && others.Up[r.Router]
}

// handsOver reports whether another node is handing an address over.
func (o *RemoteState) handsOver(addr netip.Addr) bool {
	return slices.ContainsFunc(o.Serving, func(s Serving) bool { return s.HandsOver && s.Addr == addr })
}

// due reports whether the metric must be sent to ospfd.
func (an *announcement) due(want uint32) bool {
	return !an.sure || want != cmp.Or(an.set, redistribution.BaseMetric)
}

// answered records the result of sending the metric, and reports whether it is a new failure. A stale result predates a
// restart of ospfd and confirms nothing.
func (an *announcement) answered(err error, stale bool) (news bool) {
	if errors.Is(err, redistribution.ErrForeign) && an.set == redistribution.BaseMetric {
		err = nil // the operator's redistribution has no lowered metric to reset
	}
	news = err != nil && !an.failed
	an.failed = err != nil
	an.sure = !stale && (err == nil || errors.Is(err, redistribution.ErrForeign)) // the redistribution is the operator's
	return news
}

// setMetrics sends the metrics to ospfd in the background, which may take a while. After a failure the whole batch is
// due again. missed means that ospfd had all of them, so any line entered had been removed externally.
func (a *Announcer) setMetrics(due map[netip.Addr]*announcement, missed bool) {
	metrics, from := map[netip.Prefix]uint32{}, a.metrics.from
	isUrgent := false
	for addr, an := range due {
		isUrgent = isUrgent || an.guard.isUrgent()
		metrics[netip.PrefixFrom(addr, addr.BitLen())] = an.set
	}
	a.metrics.busy = true
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), metricTimeout)
		defer cancel()
		began := time.Now()
		typed, err := a.redist.SetMetrics(ctx, metrics)
		if isUrgent && err == nil && len(typed) > 0 {
			err = a.redist.ApplyMetrics(ctx)
		}
		resume := clock.SinceBoot() + time.Since(began)
		a.jobs.add(func() {
			a.metrics.busy, a.metrics.resume = false, resume
			if err != nil && len(typed) > 0 {
				a.sync.had = false // the next sync may complete an interrupted batch; nobody has removed those lines
			}
			news := false
			for _, an := range due {
				news = an.answered(err, from != a.metrics.from) || news
			}
			if news {
				a.Log.Warn("the metrics of announcements were not changed; trying again", "prefixes", len(metrics), "err", err)
			}
			if missed && err == nil && len(typed) > 0 {
				a.Operator.ConfigRestored(len(typed))
			}
		})
	}()
}
