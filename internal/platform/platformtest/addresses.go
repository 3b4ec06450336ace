package platformtest

import (
	"cmp"
	"maps"
	"net/netip"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/routing/address"
)

// assignment is an address that srrd has put on an interface.
type assignment struct {
	place  address.Place
	expiry *time.Timer
}

// Announces reports whether an interface has a service address.
func (h *Host) Announces(a netip.Addr) bool {
	defer h.world.lock()()
	return h.kernel != nil && h.kernel.assigned[a] != nil
}

// CleanUp removes the local routes that a dead srrd has left, as srrd cleanup does.
func (h *Host) CleanUp() {
	defer h.world.lock()()
	if h.kernel != nil {
		clear(h.kernel.owned)
	}
}

func (h *Host) announce(op address.Op) {
	k := h.kernel
	life := cmp.Or(op.Life, tolerance.MinAddressLifetime)
	if a := k.assigned[op.Addr]; a != nil {
		a.place = op.Place
		a.expiry.Reset(life)
		return
	}
	k.assigned[op.Addr] = &assignment{place: op.Place, expiry: h.after(life, func() {
		k.changes++
		h.withdraw(op.Addr, ByExpiry)
	})}
	h.report(Event{Kind: Announced, Addr: op.Addr, Guarded: k.guard.guards(op.Addr)})
}

func (h *Host) withdraw(addr netip.Addr, cause string) {
	a := h.kernel.assigned[addr]
	if a == nil {
		return
	}
	a.expiry.Stop()
	delete(h.kernel.assigned, addr)
	h.report(Event{Kind: Withdrawn, Addr: addr, Detail: cause})
}

// addressKernel implements address.Kernel.
type addressKernel struct {
	process *Process
	changes int // as of the last call of Changed
}

func (p *Process) openAddresses() (address.Kernel, error) { return &addressKernel{process: p}, nil }

func (a *addressKernel) Dump() (address.Snapshot, error) {
	defer a.process.lock()()
	k := a.process.kernel
	s := address.Snapshot{Routes: map[netip.Addr]bool{}, Addresses: map[netip.Addr]address.Assigned{}}
	maps.Copy(s.Routes, k.owned)
	for addr, assigned := range k.assigned {
		s.Addresses[addr] = address.Assigned{Ours: true, Place: assigned.place}
	}
	for _, l := range a.process.host.links {
		for _, own := range l.addresses {
			s.Addresses[own.Addr()] = address.Assigned{Foreign: l.Name}
		}
	}
	return s, nil
}

func (a *addressKernel) Apply(ops []address.Op) []error {
	defer a.process.lock()()
	h := a.process.host
	for _, op := range ops {
		switch {
		case a.process.dead:
		case op.Action == address.Own:
			h.kernel.owned[op.Addr] = true
		case op.Action == address.Disown:
			delete(h.kernel.owned, op.Addr)
		case op.Action == address.Announce:
			h.announce(op)
		case op.Action == address.Withdraw:
			h.withdraw(op.Addr, "by srrd")
		}
	}
	return make([]error, len(ops))
}

func (a *addressKernel) Changed() bool {
	defer a.process.lock()()
	seen := a.changes
	a.changes = a.process.kernel.changes
	return a.changes != seen
}

func (*addressKernel) Close() error { return nil }
