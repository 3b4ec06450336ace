package address

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/routing"
)

// Faults that a State's Err wraps from the first Set on after an address was found gone,
// until it is back. The Set, or the hold's end, restores it.
var (
	// ErrRemoved: it was gone although it had been renewed in time.
	ErrRemoved = errors.New("address was removed by another program")
	// ErrUnowned: the local route was gone, by which this host takes packets for it.
	ErrUnowned = errors.New("its local route was removed by another program, or lo was down")
	// ErrWithdrawn: it was on lo all the time, but was not announced all the time.
	ErrWithdrawn = errors.New("ospfd had withdrawn it; it is announced again as soon as all routers would accept the new LSA")
	// ErrExpired: it was not renewed in time, and the kernel removed it.
	ErrExpired = errors.New("address was not renewed within its lifetime")
)

// Renew implements routing.Announcer, and restores addresses that another program removed. When it comes later than the
// lifetime it does nothing but return ErrExpired: another node may serve by now, so only a new Set may announce again.
func (d *Driver) Renew() (news bool, err error) {
	now := d.now()
	if d.late(now) {
		return true, fmt.Errorf("renew addresses: %w: %v", ErrExpired, (now - d.renewed).Round(time.Millisecond))
	}
	d.failed = map[netip.Addr]error{}
	err = d.refresh(now)
	switch {
	case err != nil:
		d.renewBlind(now)
	case d.settled && !d.showsEarly && d.renewAgain():
		d.renewed = now
		return false, nil
	default:
		d.step(nil, now)
		d.stepEarly(true, now)
	}
	d.settled = false
	d.renewed = now
	errs := []error{err}
	for _, a := range slices.SortedFunc(maps.Keys(d.failed), netip.Addr.Compare) {
		errs = append(errs, d.failed[a])
	}
	return true, errors.Join(errs...)
}

// renewAgain repeats the cached renewal without comparing states, and reports whether it succeeded.
func (d *Driver) renewAgain() bool {
	if d.renewal == nil {
		d.renewal = d.placed(difference(d.want, d.seen, nil, &d.hold, d.now()).ops)
	}
	return !slices.ContainsFunc(d.kernel.Apply(d.renewal), func(err error) bool { return err != nil })
}

// Reannounce handles an address that ospfd withdrew at the given time although it was on lo, and may have announced
// again since: routers drop an LSA that follows so soon, leaving the address unreachable until a retransmission. The
// address is withdrawn, and the next Set announces it again after the hold. Nothing is done if no hold is needed or the
// address was added later.
func (d *Driver) Reannounce(a netip.Addr, at time.Duration) {
	now := d.now()
	err := d.refresh(now) // its removal may have caused the withdrawal
	since, announced := d.since[a]
	if err != nil || d.hold.length == 0 || !announced || since >= at {
		return
	}
	d.apply([]Op{{Action: Withdraw, Addr: a}}, now)
	d.lost[a] = loss{err: fmt.Errorf("announce %s: %w", a, ErrWithdrawn)}
}

// Repeat makes the kernel notify routing daemons again of whether an address is on lo. The kernel notifies only
// changes, so an absent address is added and removed at once, and a present one is removed until the next Set after the
// hold.
func (d *Driver) Repeat(a netip.Addr) {
	now := d.now()
	switch err := d.refresh(now); {
	case err != nil || d.seen.Down:
	case d.announced[a]:
		d.apply([]Op{{Action: Withdraw, Addr: a}}, now)
	case d.seen.Addresses[a] == Assigned{}:
		d.apply([]Op{{Action: Announce, Addr: a}, {Action: Withdraw, Addr: a}}, now)
	}
}

// raiseAfter is how long lo may be down before it is set up: srrd reaches ospfd through it, and without it cannot ask
// another node to take over. A network restart is over by then.
const raiseAfter = time.Second

// raise sets lo up once it has been down for raiseAfter.
func (d *Driver) raise(now time.Duration) {
	if d.down == 0 || now-d.down < raiseAfter {
		return
	}
	d.down = now // and again, if that does not help
	if d.kernel.Apply([]Op{{Action: Raise}})[0] == nil {
		d.known = false
	}
}

// late reports that the announced addresses may have expired.
func (d *Driver) late(now time.Duration) bool {
	return len(d.announced) > 0 && now-d.renewed >= d.shortest
}

// shortestLifetime returns the lifetime of the announcement that expires first.
func shortestLifetime(want map[netip.Addr]routing.Want) (shortest time.Duration) {
	for _, w := range want {
		if w.Announce && (shortest == 0 || w.EffectiveLifetime() < shortest) {
			shortest = w.EffectiveLifetime()
		}
	}
	return cmp.Or(shortest, tolerance.MinAddressLifetime)
}

// refresh reads the kernel if it may have changed, and records vanished addresses and routes.
func (d *Driver) refresh(now time.Duration) error {
	d.raise(now)
	if changed := d.kernel.Changed(); !changed && d.known {
		return nil
	}
	d.known, d.settled = false, false
	seen, err := d.kernel.Dump()
	if err != nil {
		return fmt.Errorf("read addresses: %w", err)
	}
	why := ErrRemoved
	if d.late(now) {
		why = ErrExpired
	}
	for a := range d.want {
		if d.seen.Routes[a] && !seen.Routes[a] {
			d.lost[a] = loss{err: fmt.Errorf("own %s: %w", a, ErrUnowned)}
		}
	}
	d.seen, d.known = seen, true
	if !seen.Down {
		d.down = 0
	} else if d.down == 0 {
		d.down = now
	}
	for a := range d.announced {
		if !seen.Addresses[a].Ours {
			delete(d.announced, a)
			delete(d.since, a)
			d.hold.note(a, now)
			d.lost[a] = loss{err: fmt.Errorf("announce %s: %w", a, why)}
		}
	}
	for a := range d.inherited {
		if !seen.Addresses[a].Ours {
			delete(d.inherited, a)
			d.hold.note(a, now)
			d.lost[a] = loss{err: fmt.Errorf("announce %s: %w", a, ErrExpired)}
		}
	}
	return nil
}

// renewBlind renews this driver's announcements when the kernel's state cannot be read: they existed less than a
// lifetime ago.
func (d *Driver) renewBlind(now time.Duration) {
	var ops []Op
	for a := range d.announced {
		ops = append(ops, Op{Action: Announce, Addr: a})
	}
	d.apply(ops, now)
}
