// Package addresstest has an address.Kernel in memory.
package addresstest

import (
	"maps"
	"net/netip"
	"sync"

	"srr/internal/routing/address"
)

// Kernel keeps addresses and local routes. They do not expire. The zero value is ready.
type Kernel struct {
	mu        sync.Mutex
	owned     map[netip.Addr]bool
	announced map[netip.Addr]address.Assigned
}

// Dump implements address.Kernel.
func (k *Kernel) Dump() (address.Snapshot, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := address.Snapshot{Routes: map[netip.Addr]bool{}, Addresses: map[netip.Addr]address.Assigned{}}
	maps.Copy(s.Routes, k.owned)
	maps.Copy(s.Addresses, k.announced)
	return s, nil
}

// Apply implements address.Kernel.
func (k *Kernel) Apply(ops []address.Op) []error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.owned == nil {
		k.owned, k.announced = map[netip.Addr]bool{}, map[netip.Addr]address.Assigned{}
	}
	for _, op := range ops {
		switch op.Action {
		case address.Own:
			k.owned[op.Addr] = true
		case address.Disown:
			delete(k.owned, op.Addr)
		case address.Announce:
			k.announced[op.Addr] = address.Assigned{Ours: true}
		case address.Withdraw:
			delete(k.announced, op.Addr)
		}
	}
	return make([]error, len(ops))
}

// Changed implements address.Kernel.
func (*Kernel) Changed() bool { return false }

// Close implements address.Kernel.
func (*Kernel) Close() error { return nil }
