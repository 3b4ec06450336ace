package network

import (
	"math/bits"
	"net/netip"
)

// A router on the nodes' LAN redirects a standby to the holder of a host route. The kernel follows that redirect for
// minutes, also when the address has moved, whereas the clients follow the router.

// doubtfulRoutes returns the addresses whose next probe must follow no cached redirect: those without a verdict for this
// holder, and those with 1, 2, 4, … failures in a row. It backs off because a filtered probe fails for ever.
func (o *observed) doubtfulRoutes(addresses []netip.Addr) (doubtful []netip.Addr) {
	judged := o.current.Answered.Or(o.current.Silent)
	for k, a := range addresses {
		isNew := !judged.Ping.Has(k) && !judged.Check.Has(k)
		if isNew || isPowerOfTwo(o.failures[0][k]) || isPowerOfTwo(o.failures[1][k]) {
			doubtful = append(doubtful, a)
		}
	}
	return doubtful
}

func isPowerOfTwo(n int) bool { return bits.OnesCount(uint(n)) == 1 }

func (n *Network) forgetRedirects(addresses []netip.Addr) {
	for _, a := range addresses {
		if err := n.host.ForgetRedirect(a); err != nil {
			n.host.Log.Debug("cannot remove a cached ICMP redirect", "address", a, "err", err)
		}
	}
}
