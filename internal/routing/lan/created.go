package lan

import (
	"fmt"
	"net/netip"

	"srr/internal/routing"
)

// An interface that a service creates, such as a macvlan, is missing on a standby. Until its address is to be
// announced, only its parent is examined.

// findBeforeStart is find for a service that has not started. For a created interface it returns the parent, or the zero
// link if that is not known.
func (h *host) findBeforeStart(a netip.Addr, on routing.LAN) (link, error) {
	if !on.Created.Is {
		return h.find(a, on)
	}
	_, err := h.interfaceName(placement{netip.PrefixFrom(a, on.Bits), on.Interface, true})
	parent, there := h.links[on.Created.Parent]
	if err == nil && !there && on.Created.Parent != "" {
		err = fmt.Errorf("this host has no Ethernet interface %s, on which %s is created for %s: see ip link", on.Created.Parent, on.Interface, a)
	}
	return parent, err
}

// parentFault prepares the parent of a created interface, and returns why the address could not be announced on top of
// it.
func (a *Announcer) parentFault(w routing.Want) routing.State {
	if err := a.refreshHost(); err != nil {
		return a.unable(w, err, true)
	}
	parent, err := a.host.findBeforeStart(w.Addr, w.LAN)
	if err == nil && parent.name != "" {
		err = a.prepare(w, parent) // the host's replies leave there, and so do its ARP requests
	}
	if err != nil {
		return a.unable(w, err, true)
	}
	return a.carrierFault(w, parent)
}
