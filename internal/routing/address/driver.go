// Package address owns and announces service addresses by the kernel.
//
// Own is a local route (`ip route add local ADDR dev lo table local proto 222`) that no routing daemon sees. Announce
// is the address on lo, with a lifetime of 5 s or more, which FRR redistributes; a LAN address is on that LAN's interface
// instead. Only addresses and routes with our mark (see Protocol) are touched. [Routes] adds the routes of services.
//
// For IPv6 the kernel delivers to an owned address, but lets a socket bind to it
// before it is announced only with IPV6_FREEBIND or net.ipv6.ip_nonlocal_bind.
package address

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/routing"
)

// Options of a Driver. The zero value is right for the daemon.
type Options struct {
	// Now is a clock that never goes back and runs through a suspend; default CLOCK_BOOTTIME.
	Now func() time.Duration
}

// Driver implements routing.Announcer for any routing daemon that redistributes the addresses of lo.
type Driver struct {
	kernel     Kernel
	now        func() time.Duration
	hold       hold
	want       map[netip.Addr]routing.Want
	seen       Snapshot
	known      bool // seen matches the kernel
	announced  map[netip.Addr]bool
	since      map[netip.Addr]time.Duration // when each was put on lo; 0 for adopted ones
	inherited  map[netip.Addr]bool          // announced by a predecessor, as far as is known
	lost       map[netip.Addr]loss          // addresses that vanished; reported until they are back
	failed     map[netip.Addr]error         // of the last Set
	renewed    time.Duration
	shortest   time.Duration // of the lifetimes in want
	deadline   time.Duration // when Set has something to do because a hold ends; 0: never
	holds      chan time.Duration
	down       time.Duration // when lo was found down; 0: it is up
	showsEarly bool          // an early address needs renewal
	// settled: the last Set left nothing to do or to report, and nothing has changed since.
	settled bool
	renewal []Op // cached operations of Renew while settled; nil: not computed yet
}

var _ routing.Announcer = (*Driver)(nil)

// Open returns a driver for the network namespace of the calling thread.
func Open(opt Options) (*Driver, error) {
	k, err := OpenNetlink()
	if err != nil {
		return nil, err
	}
	return New(k, opt), nil
}

// New returns a driver on the given kernel. The driver closes it.
func New(k Kernel, opt Options) *Driver {
	if opt.Now == nil {
		opt.Now = clock.SinceBoot
	}
	return &Driver{
		kernel: k, now: opt.Now, shortest: shortestLifetime(nil), hold: hold{length: HoldFor(MinLSArrival)},
		seen:      Snapshot{Routes: map[netip.Addr]bool{}, Addresses: map[netip.Addr]Assigned{}},
		announced: map[netip.Addr]bool{}, since: map[netip.Addr]time.Duration{}, inherited: map[netip.Addr]bool{}, lost: map[netip.Addr]loss{},
		holds: make(chan time.Duration, 1),
	}
}

// SetHold changes how long an address stays withdrawn; see HoldFor.
func (d *Driver) SetHold(length time.Duration) { d.hold.length = length }

// rereadDelay is the delay before a retry if the kernel could not be read at the end of a hold, which happens while
// another process makes many changes.
const rereadDelay = 200 * time.Millisecond

// Run implements routing.Announcer: it waits for the ends of holds.
func (d *Driver) Run(ctx context.Context, changed func()) {
	end := time.NewTimer(0)
	defer end.Stop()
	<-end.C
	for {
		select {
		case left := <-d.holds:
			end.Stop()
			if left > 0 {
				end.Reset(left)
			}
		case <-end.C:
			changed()
		case <-ctx.Done():
			return
		}
	}
}

// await passes the new deadline to Run.
func (d *Driver) await(now time.Duration) {
	select {
	case <-d.holds:
	default:
	}
	if d.deadline == 0 {
		d.holds <- 0
	} else {
		d.holds <- max(d.deadline-now, 1)
	}
}

// Set implements routing.Announcer. Everything that carries our mark and is not wanted goes: addresses to be adopted
// must be wanted from the first Set on.
func (d *Driver) Set(want []routing.Want) map[netip.Addr]routing.State {
	before := d.want
	d.want, d.failed = make(map[netip.Addr]routing.Want, len(want)), map[netip.Addr]error{}
	for _, w := range want {
		if w.Prepare {
			continue
		}
		if err := admissible(w); err != nil {
			d.failed[w.Addr] = err
			continue
		}
		d.want[w.Addr] = w
		if w.Inherited && !before[w.Addr].Inherited && (!d.known || d.seen.Addresses[w.Addr].Ours) {
			d.inherited[w.Addr] = true // the caller has seen it in the kernel
		}
	}
	now := d.now()
	late := d.late(now)
	err := d.refresh(now)
	if late {
		clear(d.announced) // the remaining addresses are renewed as if adopted
	}
	d.shortest = shortestLifetime(d.want)
	if err != nil {
		d.withdrawBlind(now)
		if d.deadline != 0 {
			d.deadline = max(d.deadline, now+rereadDelay)
		}
	} else {
		d.step(d.announced, now)
		d.stepEarly(false, now)
	}
	d.await(now)
	all := d.states(err)
	d.settled, d.renewal = d.known && !d.seen.Down && d.deadline == 0 && len(d.failed)+len(d.lost) == 0, nil
	for _, w := range want {
		if _, told := all[w.Addr]; !told { // it is only prepared
			all[w.Addr] = routing.State{}
		}
	}
	return all
}

// step reconciles the kernel with the wanted state. An address that could not be owned is not announced.
func (d *Driver) step(fresh map[netip.Addr]bool, now time.Duration) {
	if len(d.announced) == 0 {
		d.renewed = now // no announcement is older than this step
	}
	d.hold.forget(now)
	p := difference(d.want, d.seen, fresh, &d.hold, now)
	d.deadline = p.deadline
	maps.Copy(d.failed, p.errs)
	at := slices.IndexFunc(p.ops, func(op Op) bool { return op.Action == Announce })
	if at < 0 {
		at = len(p.ops)
	}
	d.apply(p.ops[:at], now)
	d.apply(d.makeWay(slices.DeleteFunc(p.ops[at:], func(op Op) bool { return !d.seen.Routes[op.Addr] })), now)
}

func (d *Driver) apply(ops []Op, now time.Duration) {
	for i, err := range d.kernel.Apply(d.placed(ops)) {
		d.record(ops[i], err, now)
	}
}

// placed fills in the Place and the lifetime of each operation.
func (d *Driver) placed(ops []Op) []Op {
	for i := range ops {
		switch op := &ops[i]; op.Action {
		case Withdraw:
			*op = d.seen.Addresses[op.Addr].withdrawal(op.Addr)
		case Announce:
			op.Place = placeOf(d.want[op.Addr])
			op.Life = max(op.Life, d.want[op.Addr].Lifetime)
		}
	}
	return ops
}

// record brings the cache in line with one result.
func (d *Driver) record(op Op, err error, now time.Duration) {
	d.settled = false
	if err != nil && op.Action == Show { // most programs start without it
		return
	}
	if err != nil {
		d.failed[op.Addr] = errors.Join(d.failed[op.Addr], fmt.Errorf("%s %s: %w", op.Action, op.Addr, err))
		d.known = false
		return
	}
	there := d.seen.Addresses[op.Addr]
	switch op.Action {
	case Withdraw:
		d.seen.Addresses[op.Addr] = Assigned{Foreign: there.Foreign, Early: there.Early}
		delete(d.announced, op.Addr)
		delete(d.since, op.Addr)
		delete(d.inherited, op.Addr)
		d.hold.note(op.Addr, now)
	case Hide:
		there.Early = Place{}
		d.seen.Addresses[op.Addr] = there
	case Show:
		there.Early = op.Place
		d.seen.Addresses[op.Addr] = there
	case Disown:
		delete(d.seen.Routes, op.Addr)
	case Own:
		d.seen.Routes[op.Addr] = true
	case Announce:
		if !there.Ours {
			d.since[op.Addr] = now
		} else if _, known := d.since[op.Addr]; !known {
			d.since[op.Addr] = 0
		}
		there.Ours, there.Place = true, op.Place
		d.seen.Addresses[op.Addr] = there
		d.announced[op.Addr] = true
		delete(d.inherited, op.Addr)
	}
}

// withdrawBlind withdraws the unwanted addresses that this driver announced or inherited, when the kernel's state
// cannot be read.
func (d *Driver) withdrawBlind(now time.Duration) {
	var ops []Op
	for _, there := range []map[netip.Addr]bool{d.announced, d.inherited} {
		for a := range there {
			if !d.want[a].Announce {
				ops = append(ops, Op{Action: Withdraw, Addr: a})
			}
		}
	}
	d.apply(ops, now)
}

// states returns the result of a Set. unknown is the error from reading the kernel.
func (d *Driver) states(unknown error) map[netip.Addr]routing.State {
	all := make(map[netip.Addr]routing.State, len(d.want))
	state := func(a netip.Addr) routing.State {
		s := routing.State{
			Owned:     d.known && d.seen.Routes[a],
			Announced: d.announced[a] || d.inherited[a] || d.known && d.seen.Addresses[a].Ours,
		}
		s.Err = errors.Join(d.reportLoss(a, s.Announced), d.failed[a], unknown)
		return s
	}
	for a := range d.want {
		all[a] = state(a)
	}
	for a := range d.failed { // not admissible, or still there although it should not be
		all[a] = state(a)
	}
	if unknown != nil {
		for _, there := range []map[netip.Addr]bool{d.announced, d.inherited} {
			for a := range there {
				all[a] = state(a)
			}
		}
	}
	maps.DeleteFunc(d.lost, func(a netip.Addr, _ loss) bool { _, wanted := d.want[a]; return !wanted })
	return all
}

// loss is why an address was gone.
type loss struct {
	err      error
	reported bool
}

// reportLoss returns why an address vanished: at least once, and until it is back.
func (d *Driver) reportLoss(a netip.Addr, announced bool) error {
	l := d.lost[a]
	if w := d.want[a]; l.reported && (announced || !w.Announce || w.Inherited) {
		delete(d.lost, a)
		return nil
	}
	if l.err != nil {
		d.lost[a] = loss{l.err, true}
	}
	return l.err
}
