package address

import (
	"errors"
	"fmt"
	"net/netip"
)

// Adopt gives our mark and a lifetime to addresses that another program has set, without removing them. As with
// leftovers of the previous srrd, the next Set removes the unwanted ones.
func (d *Driver) Adopt(places map[netip.Addr]Place) error {
	var ops []Op
	for a, at := range places {
		ops = append(ops, Op{Action: Own, Addr: a}, Op{Action: Announce, Addr: a, Place: at})
	}
	d.known, d.settled = false, false
	errs := d.kernel.Apply(ops)
	seen, err := d.kernel.Dump()
	if err != nil {
		return fmt.Errorf("read addresses: %w", err)
	}
	ops = nil
	for a, at := range places {
		if !seen.Addresses[a].Ours { // some kernels do not change the IFA_PROTO of an address that has one
			ops = append(ops, Op{Action: Withdraw, Addr: a, Place: at}, Op{Action: Announce, Addr: a, Place: at})
		}
	}
	return errors.Join(append(errs, d.kernel.Apply(ops)...)...)
}
