package frr

import (
	"context"
	"maps"
	"net/netip"
	"regexp"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/frr/vty"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// withdrawals notices that ospfd withdraws an address that is on lo: somebody took away our
// redistribution, as frr-reload does, or lo was down. What ospfd announces within min-arrival
// after that no router takes, until ospfd repeats it 5 s later or more. The database owns it,
// under its lock.
type withdrawals struct {
	announced map[netip.Addr]time.Duration // by ospfd, since when
	noticed   map[netip.Addr]time.Duration // when ospfd withdrew what the loop has not heard of yet
	some      chan struct{}                // capacity 1
}

func newWithdrawals() withdrawals {
	return withdrawals{announced: map[netip.Addr]time.Duration{}, noticed: map[netip.Addr]time.Duration{}, some: make(chan struct{}, 1)}
}

// update takes an AS-external LSA of this router.
func (w *withdrawals) update(a netip.Addr, maxAge bool, now time.Duration) {
	if maxAge {
		w.withdrawn(a, now)
	} else if _, known := w.announced[a]; !known {
		w.announced[a] = now
	}
}

// withdrawn: ospfd said so at a time. What it has announced since then is there.
func (w *withdrawals) withdrawn(a netip.Addr, at time.Duration) {
	since, announced := w.announced[a]
	if !announced || since >= at {
		return
	}
	delete(w.announced, a)
	w.noticed[a] = at
	signal(w.some)
}

// Before release 10.4 ospfd does not tell its own clients that it withdraws an LSA, but only
// when it announces it again, or forgets it a minute later. So it is asked. An answer takes
// 0.1 ms as a rule; where many LSAs are on their way out, it is asked less often, and each
// second is enough where routers take an address back at once.
const (
	withdrawalsEvery = 100 * time.Millisecond
	withdrawalsRest  = 50 // times what an answer took
	withdrawalsAgain = time.Second
)

// watchWithdrawals has the goroutine of Run look at them.
func (a *Announcer) watchWithdrawals(ctx context.Context) {
	go func() {
		for ctx.Err() == nil {
			if a.LSDB.announcing() {
				_ = a.VTY.Repeat(ctx, vty.OSPFd, "show ip ospf database max-age", func(asked time.Time, out []byte) time.Duration {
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

// flushedLSA is one of `show ip ospf database max-age`.
var flushedLSA = regexp.MustCompile(`Link type: 5\s+Link State ID: (\S+)\s+Advertising Router: (\S+)`)

// flushed takes what ospfd says that it is withdrawing, and returns when to ask again.
func (l *LSDB) flushed(asked time.Time, out []byte) time.Duration {
	took := time.Since(asked)
	at := clock.SinceBoot() - took
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range flushedLSA.FindAllSubmatch(out, -1) {
		a, err := netip.ParseAddr(string(m[1]))
		router, err2 := routerid.Parse(string(m[2]))
		if err != nil || !a.Is4() || err2 != nil || router != l.self {
			continue
		}
		l.withdrawals.withdrawn(a, at)
		h := packet.Header{Type: packet.TypeExternal, ID: packet.QuadFrom(a), AdvRouter: router}
		if _, since := l.withdrawals.announced[a]; !since { // not announced again meanwhile
			l.remove(lsdb.Where{}, h)
		}
	}
	if len(l.withdrawals.announced) == 0 {
		return -1
	}
	return max(withdrawalsEvery, withdrawalsRest*took)
}

// withdrawn has announced anew what ospfd had withdrawn, and puts our redistribution back if
// that is why.
func (a *Announcer) withdrawn(all map[netip.Addr]time.Duration) {
	maps.DeleteFunc(all, func(addr netip.Addr, _ time.Duration) bool { return !a.states[addr].Announced })
	if len(all) == 0 {
		return
	}
	a.mu.Lock()
	maps.Copy(a.undone, all)
	a.mu.Unlock()
	a.changed()
	// Without our redistribution this router says no more that it announces anything, and what
	// it says of that is held like an address. A look under way may have read what was before.
	switch hold := a.holdFor(); {
	case hold > 0:
		time.AfterFunc(hold, func() { a.jobs.add(a.recheck) })
	case a.sync.busy:
		time.AfterFunc(recheckDelay, func() { a.jobs.add(a.recheck) })
	default:
		a.recheck()
	}
}
