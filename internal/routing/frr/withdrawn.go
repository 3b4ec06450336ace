package frr

import (
	"context"
	"maps"
	"net/netip"
	"time"

	"srr/internal/base/clock"
	"srr/internal/frr/vty"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// withdrawals detects that ospfd withdraws an address that is on lo: our redistribution was removed, as by frr-reload,
// or lo was down. Routers drop an LSA that follows within MinLSArrival, until ospfd retransmits it 5 s or more later.
// The LSDB owns it, under its lock.
type withdrawals struct {
	announced map[netip.Addr]time.Duration // by ospfd, since when
	noticed   map[netip.Addr]time.Duration // times of the withdrawals that Run has not handled yet
	some      chan struct{}                // capacity 1
}

func newWithdrawals() withdrawals {
	return withdrawals{announced: map[netip.Addr]time.Duration{}, noticed: map[netip.Addr]time.Duration{}, some: make(chan struct{}, 1)}
}

// update handles an AS-external LSA of this router.
func (w *withdrawals) update(a netip.Addr, maxAge bool, now time.Duration) {
	if maxAge {
		w.withdrawn(a, now)
	} else if _, known := w.announced[a]; !known {
		w.announced[a] = now
	}
}

// withdrawn records a withdrawal that ospfd reported at the given time, unless the address was announced since.
func (w *withdrawals) withdrawn(a netip.Addr, at time.Duration) {
	since, announced := w.announced[a]
	if !announced || since >= at {
		return
	}
	delete(w.announced, a)
	w.noticed[a] = at
	signal(w.some)
}

// Before FRR 10.4, ospfd does not notify its clients when it withdraws an LSA, but only when it re-originates it or
// drops it a minute later. So it is polled. A query usually takes 0.1 ms; the interval grows when many LSAs are being
// flushed, and one second suffices if routers need no hold.
const (
	withdrawalsEvery = 100 * time.Millisecond
	withdrawalsRest  = 50 // the interval as a multiple of the query's duration
	withdrawalsAgain = time.Second
)

// watchWithdrawals polls ospfd for withdrawals and passes them to the goroutine of Run.
func (a *Announcer) watchWithdrawals(ctx context.Context) {
	go func() {
		for ctx.Err() == nil {
			if a.LSDB.announcing() {
				_ = a.VTY.Repeat(ctx, vty.OSPFd, showFlushed, func(asked time.Time, out []byte) time.Duration {
					pause := a.LSDB.flushed(asked, out)
					if pause >= 0 && a.holdFor() == 0 {
						pause = max(pause, clock.Until(withdrawalsAgain))
					}
					return pause
				})
			}
			select {
			case <-clock.Next(withdrawalsAgain):
			case <-ctx.Done():
			}
		}
	}()
	for {
		select {
		case <-a.LSDB.withdrawals.some:
			a.jobs.add(func() { a.withdrawn(a.LSDB.takeWithdrawals()) })
		case <-ctx.Done():
			return
		}
	}
}

// flushed handles ospfd's list of MaxAge LSAs, and returns the delay until the next poll.
func (l *LSDB) flushed(asked time.Time, out []byte) time.Duration {
	took := time.Since(asked)
	at := clock.SinceBoot() - took
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range parseFlushed(out) {
		if f.kind != packet.TypeExternal || f.router != l.self {
			continue
		}
		a := f.addr
		l.withdrawals.withdrawn(a, at)
		h := packet.Header{Type: packet.TypeExternal, ID: packet.QuadFrom(a), AdvRouter: l.self}
		if _, since := l.withdrawals.announced[a]; !since { // not announced again meanwhile
			l.remove(lsdb.Where{}, h)
		}
	}
	if len(l.withdrawals.announced) == 0 {
		return -1
	}
	return max(withdrawalsEvery, withdrawalsRest*took)
}

// withdrawn has the addresses that ospfd withdrew announced again, and restores our redistribution if its removal was
// the cause.
func (a *Announcer) withdrawn(all map[netip.Addr]time.Duration) {
	maps.DeleteFunc(all, func(addr netip.Addr, _ time.Duration) bool { return !a.states[addr].Announced })
	if len(all) == 0 {
		return
	}
	a.mu.Lock()
	maps.Copy(a.undone, all)
	a.mu.Unlock()
	a.changed()
	// Without our redistribution this router stops advertising itself as an AS boundary router, and that change needs
	// the same hold as an address. A sync in progress may have read the earlier state.
	switch hold := a.holdFor(); {
	case hold > 0:
		time.AfterFunc(hold, func() { a.jobs.add(a.recheck) })
	case a.sync.busy:
		time.AfterFunc(recheckDelay, func() { a.jobs.add(a.recheck) })
	default:
		a.recheck()
	}
}
