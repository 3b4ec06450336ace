package address

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
)

// Remove withdraws and disowns addresses, as far as they carry our mark. It is for processes that act in place of the
// daemon, and needs no Driver.
func Remove(all []netip.Addr) error {
	if len(all) == 0 {
		return nil
	}
	k, err := OpenNetlink()
	if err != nil {
		return err
	}
	defer k.Close()
	return errors.Join(remove(k, all), removeOrphans(k))
}

func remove(k Kernel, all []netip.Addr) error {
	seen, err := k.Dump()
	if err != nil {
		return fmt.Errorf("read addresses: %w", err)
	}
	var ops []Op
	for _, a := range all {
		if seen.Addresses[a].Ours {
			ops = append(ops, seen.Addresses[a].withdrawal(a))
		}
		if seen.Addresses[a].isShown() {
			ops = append(ops, seen.Addresses[a].hiding(a))
		}
		if seen.Routes[a] {
			ops = append(ops, Op{Action: Disown, Addr: a})
		}
	}
	slices.SortFunc(ops, compareOps) // withdrawals first
	var errs []error
	for i, err := range k.Apply(ops) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s %s: %w", ops[i].Action, ops[i].Addr, err))
		}
	}
	return errors.Join(errs...)
}
