package address

import (
	"net/netip"
	"time"
)

// An early address is ADDRESS/32 with host scope on lo. It stands in for an owned address of a LAN until that is
// announced, for programs that listen only on the addresses that they find on an interface. Package lan decides where
// that is safe. On the interface of the LAN, its scope would sort it before the host's own address, and `hostname -I`
// and netfilter's REDIRECT would take it for that.

// earlyLabel keeps a program that is confined to the interface "lo" from listening on an address that becomes public.
const earlyLabel = "lo:srr"

// earlyPlace returns where an address should be shown now; the zero value: nowhere.
func (d *Driver) earlyPlace(a netip.Addr) Place {
	w := d.want[a]
	there := d.seen.Addresses[a]
	onlyOwned := d.seen.Routes[a] && !there.Ours && there.Foreign == ""
	if !w.Early || w.LAN.Index == 0 || !onlyOwned {
		return Place{}
	}
	return Place{Index: loopbackIndex, Bits: a.BitLen(), Label: earlyLabel}
}

// makeWay inserts the removal of an early address before an announcement on lo, because the kernel would keep its
// scope. Any other is removed after the announcement, so that programs see no gap.
func (d *Driver) makeWay(announcements []Op) []Op {
	ops := make([]Op, 0, len(announcements))
	for _, op := range announcements {
		if there := d.seen.Addresses[op.Addr]; there.isShown() && d.want[op.Addr].LAN.Index == 0 {
			ops = append(ops, there.hiding(op.Addr))
		}
		ops = append(ops, op)
	}
	return ops
}

// stepEarly reconciles the early addresses. With renew, it also extends the lifetime of those that stay.
func (d *Driver) stepEarly(renew bool, now time.Duration) {
	var ops []Op
	for a, there := range d.seen.Addresses {
		if there.isShown() && there.Early != d.earlyPlace(a) {
			ops = append(ops, there.hiding(a))
		}
	}
	d.showsEarly = false
	for a := range d.want {
		at := d.earlyPlace(a)
		if at == (Place{}) {
			continue
		}
		d.showsEarly = true
		if renew || at != d.seen.Addresses[a].Early {
			ops = append(ops, Op{Action: Show, Addr: a, Place: at})
		}
	}
	d.apply(ops, now)
}

func (s Assigned) isShown() bool { return s.Early != Place{} }

// hiding removes the early address.
func (s Assigned) hiding(a netip.Addr) Op { return Op{Action: Hide, Addr: a, Place: s.Early} }
