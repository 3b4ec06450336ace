package frr

import (
	"context"
	"net/netip"
	"regexp"
	"strconv"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/frr/vty"
	"srr/internal/ospf/packet"
)

// An ospfd removes all its flushed LSAs by one timer, up to a minute after a flush. If the originator is first, an address
// that returns starts with the initial sequence number, and another router's flushed copy displaces it. So the
// originator's timer is restarted after a flush (docs/internals/decisions/ospf.md).
const (
	flushedFor = time.Minute // the length of that timer
	// maxPostponed bounds a series of restarts, during which flushed opaque LSAs accumulate.
	maxPostponed = 5 * time.Minute
	// flushChecks is the number of checks after a change. A flush may follow it without a notification.
	flushChecks = 3
)

const showFlushed = "show ip ospf database max-age"

var flushedEntry = regexp.MustCompile(`Link type: ([1-7])\s+Link State ID: (\S+)\s+Advertising Router: (\S+)`)

// flushedLSA is an entry of showFlushed.
type flushedLSA struct {
	hostRoute
	kind packet.Type
}

// parseFlushed returns the entries other than opaque LSAs.
func parseFlushed(out []byte) (all []flushedLSA) {
	for _, m := range flushedEntry.FindAllSubmatch(out, -1) {
		kind, _ := strconv.ParseUint(string(m[1]), 10, 8) // one digit
		addr, addrErr := netip.ParseAddr(string(m[2]))
		router, routerErr := routerid.Parse(string(m[3]))
		if addrErr == nil && addr.Is4() && routerErr == nil {
			all = append(all, flushedLSA{hostRoute{router, addr}, packet.Type(kind)})
		}
	}
	return all
}

// retention is the state of keepSequenceNumbers.
type retention struct {
	seen    *RemoteState
	checks  int // that remain
	busy    bool
	flushed map[flushedLSA]bool // in the last check

	since, until time.Duration // of the current series of restarts
}

// keepSequenceNumbers is called once a second.
func (a *Announcer) keepSequenceNumbers(others *RemoteState) {
	r := &a.retention
	if r.seen != others {
		r.seen = others
		r.checks = flushChecks
	}
	if r.busy || r.checks == 0 || len(a.wants) == 0 || a.holdFor() == 0 {
		return
	}
	r.checks--
	r.busy = true
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		defer cancel()
		out, err := a.VTY.Show(ctx, vty.OSPFd, showFlushed)
		flushed := parseFlushed(out)
		a.jobs.add(func() {
			r.busy = false
			if err == nil && a.postponesRemoval(clock.SinceBoot(), flushed) {
				go a.postponeRemoval()
			}
		})
	}()
}

// postponesRemoval decides whether to restart the timer. It follows another node's flush, too, because that node's restart
// also keeps its copies of this node's LSAs. It never prolongs a route from outside the cluster.
func (a *Announcer) postponesRemoval(now time.Duration, flushed []flushedLSA) bool {
	r := &a.retention
	before := r.flushed
	r.flushed = map[flushedLSA]bool{}
	var hasOwn, hasNew, hasForeign bool
	for _, l := range flushed {
		_, isService := a.wants[l.addr]
		isNew := before != nil && !before[l] // otherwise each start of srrd would begin another series
		r.flushed[l] = true
		hasOwn = hasOwn || l.router == a.RouterID
		hasNew = hasNew || isNew
		hasForeign = hasForeign || !isService
	}
	if now >= r.until {
		r.since = now
	}
	if !hasOwn || !hasNew || hasForeign || now > r.since+maxPostponed {
		return false
	}
	r.until = now + flushedFor + commandTimeout
	return true
}

func (a *Announcer) postponeRemoval() {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	if err := a.redist.KeepFlushed(ctx); err != nil {
		a.Log.Warn("ospfd may forget a withdrawn route early, and interrupt the address if it returns soon", "err", err)
	}
}
