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
	"srr/internal/routing"
)

// metrics tracks the metrics of our addresses that other routers announce too, or did.
type metrics struct {
	byAddr map[netip.Addr]*announcement
	from   time.Duration // ospfd may lose changes made before this time
	seen   *RemoteState  // in the last check; nil: there was a Set since
}

// announcement is the metric state of one of our addresses.
type announcement struct {
	claim  ClaimMetric
	set    uint32 // the metric last sent to ospfd; 0: none, so it has the base
	sure   bool   // ospfd has it
	had    bool   // it is resent only in case it was removed externally
	asking bool
	failed bool // the last attempt failed
	beside int  // consecutive checks in which the previous holder was still handing over
}

// invalidate has all metrics resent from the given time on: ospfd may have restarted, and they are in no configuration
// file.
func (m *metrics) invalidate(from time.Duration) {
	m.from = from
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
	now := clock.SinceBoot()
	if now < a.metrics.from || a.metrics.seen == others && len(a.metrics.byAddr) == 0 {
		return
	}
	a.metrics.seen = others
	due, missed := map[netip.Addr]*announcement{}, true
	for addr, w := range a.wants {
		if an, want := a.wantedMetric(w, others, now); an != nil && an.due(want) {
			missed = missed && an.had && want == an.set
			an.set, an.had, an.asking = want, false, true
			due[addr] = an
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
	if !w.Announce {
		if an != nil && !w.Prepare {
			an.claim = ClaimMetric{} // the metric in ospfd stays, and remains known
		}
		return nil, 0
	}
	seen := a.rivals(others, w.Addr)
	if an == nil {
		if len(seen) == 0 {
			return nil, 0
		}
		an = &announcement{sure: true}
		a.metrics.byAddr[w.Addr] = an
	}
	// A handover is over before the second check, unless the holder cannot withdraw its route.
	if an.beside++; w.Newest || w.Successor != 0 || len(seen) == 0 || !others.handsOver(w.Addr) {
		an.beside = 0
	}
	want, _ := an.claim.Step(now, w.Newest || an.beside > 1, seen)
	return an, want
}

// rivals are the metrics with which others announce an address.
func (a *Announcer) rivals(others *RemoteState, addr netip.Addr) (metrics []uint32) {
	for _, r := range others.Routes[addr] {
		if r.Router != a.RouterID && !r.Stub && others.Up[r.Router] {
			metrics = append(metrics, r.Metric)
		}
	}
	return metrics
}

// handsOver reports whether another node is handing an address over.
func (o *RemoteState) handsOver(addr netip.Addr) bool {
	return slices.ContainsFunc(o.Serving, func(s Serving) bool { return s.HandsOver && s.Addr == addr })
}

// due reports whether the metric must be sent to ospfd.
func (an *announcement) due(want uint32) bool {
	return !an.asking && (!an.sure || want != cmp.Or(an.set, redistribution.BaseMetric))
}

// answered records the result of sending the metric, and reports whether it is a new failure. A stale result predates a
// restart of ospfd and confirms nothing.
func (an *announcement) answered(err error, stale bool) (news bool) {
	if errors.Is(err, redistribution.ErrForeign) && an.set == redistribution.BaseMetric {
		err = nil // the operator's redistribution has no lowered metric to reset
	}
	news = err != nil && !an.failed
	an.asking, an.failed = false, err != nil
	an.sure = !stale && (err == nil || errors.Is(err, redistribution.ErrForeign)) // the redistribution is the operator's
	return news
}

// setMetrics sends the metrics to ospfd in the background, which may take a while. After a failure the whole batch is
// retried at the next check. missed means that ospfd had all of them, so any line entered had been removed externally.
func (a *Announcer) setMetrics(due map[netip.Addr]*announcement, missed bool) {
	metrics, from := map[netip.Prefix]uint32{}, a.metrics.from
	for addr, an := range due {
		metrics[netip.PrefixFrom(addr, addr.BitLen())] = an.set
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		typed, err := a.redist.SetMetrics(ctx, metrics)
		a.jobs.add(func() {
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
