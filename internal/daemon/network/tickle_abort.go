package network

import (
	"net/netip"
	"time"
)

// aborter is the state of abortLost. The loop owns it.
type aborter struct {
	running bool // its end wakes the loop
	failing bool
}

// abortLost closes this host's connections on the addresses that have settled on another node.
func (n *Network) abortLost() {
	if n.aborter.running {
		return
	}
	lost := n.withTickles(n.tickler.table.TakeLost(func(a netip.Addr) bool { return n.applied.states[a].Owned }))
	if len(lost) == 0 {
		return
	}
	n.aborter.running = true
	go func() {
		err := n.host.TCP.Abort(lost)
		time.AfterFunc(scanPause, func() { n.host.Do(func() { n.noteAborted(err) }) })
	}()
}

func (n *Network) noteAborted(err error) {
	if err != nil && !n.aborter.failing {
		n.host.Log.Warn("cannot close the connections of a moved address; clients may hang after a failback", "err", err)
	}
	n.aborter = aborter{failing: err != nil}
}

// withTickles returns those of the addresses for which this node's own configuration enables tickle ACKs.
func (n *Network) withTickles(addresses []netip.Addr) map[netip.Addr]bool {
	if len(addresses) == 0 {
		return nil
	}
	enabled := map[netip.Addr]bool{}
	for _, s := range n.host.Config().ByPriority {
		for _, a := range s.Addresses {
			enabled[a] = s.TickleACKs && s.Anycast == 0
		}
	}
	kept := map[netip.Addr]bool{}
	for _, a := range addresses {
		if enabled[a] {
			kept[a] = true
		}
	}
	return kept
}
