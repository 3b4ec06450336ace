package address

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/routing"
)

// ErrDown is the state of lo. The addresses are announced again when it is up.
var ErrDown = errors.New("the interface lo is down")

// ErrForeign means that another program has configured the address. Nothing is changed.
var ErrForeign = errors.New("address is configured by another program")

// plan holds the operations to perform, and the errors of addresses for which none is possible.
type plan struct {
	ops      []Op // in the order of Action
	errs     map[netip.Addr]error
	deadline time.Duration // when the first hold ends; zero: none
}

// difference compares the wanted state with the kernel's. An announced address that is neither in fresh nor inherited
// is announced again to renew its lifetime. While lo is down all its addresses are withdrawn: routers have seen the
// withdrawal, and would drop a new LSA within the hold. Pure.
func difference(want map[netip.Addr]routing.Want, seen Snapshot, fresh map[netip.Addr]bool, h *hold, now time.Duration) plan {
	p := plan{errs: map[netip.Addr]error{}}
	for a, s := range seen.Addresses {
		if w := want[a]; s.Ours && (!w.Announce || !w.Inherited && (seen.Down || s.misplaced(w))) {
			p.ops = append(p.ops, Op{Action: Withdraw, Addr: a})
		}
	}
	for a := range seen.Routes {
		if _, ok := want[a]; !ok {
			p.ops = append(p.ops, Op{Action: Disown, Addr: a})
		}
	}
	for a, w := range want {
		if seen.Down {
			p.errs[a] = fmt.Errorf("own %s: %w", a, ErrDown)
			continue
		}
		if there := seen.Addresses[a]; there.Foreign != "" {
			p.errs[a] = fmt.Errorf("own %s: %w on %s", a, ErrForeign, there.Foreign)
			if !there.Ours {
				continue
			}
		}
		if !seen.Routes[a] {
			p.ops = append(p.ops, Op{Action: Own, Addr: a})
		}
		there := seen.Addresses[a]
		switch moves := there.misplaced(w); {
		case !w.Announce || w.Inherited || fresh[a] && !moves:
		case w.By() != routing.OSPF: // only OSPF routers drop an announcement that closely follows a withdrawal
			p.announce(a, there.Ours, 0)
		default:
			p.announce(a, there.Ours, h.until(a, now))
		}
	}
	slices.SortFunc(p.ops, compareOps)
	return p
}

func compareOps(x, y Op) int {
	return cmp.Or(cmp.Compare(x.Action, y.Action), x.Addr.Compare(y.Addr))
}

// announce respects the hold, which does not apply to renewals.
func (p *plan) announce(a netip.Addr, there bool, end time.Duration) {
	if there || end == 0 {
		p.ops = append(p.ops, Op{Action: Announce, Addr: a})
		return
	}
	if p.deadline == 0 || end < p.deadline {
		p.deadline = end
	}
}

// admissible rejects addresses that must never be service addresses.
func admissible(w routing.Want) error {
	switch a := w.Addr; {
	case !a.IsValid() || a.Zone() != "" || a.Is4In6():
		return fmt.Errorf("own %s: not a plain IPv4 or IPv6 address", a)
	case a.IsLoopback() || a.IsMulticast() || a.IsUnspecified() || a.IsLinkLocalUnicast() && w.By() != routing.NDP:
		return fmt.Errorf("own %s: not a routable unicast address", a)
	case a == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
		return fmt.Errorf("own %s: not a routable unicast address", a)
	}
	return nil
}
