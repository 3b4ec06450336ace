package lan

import (
	"maps"
	"slices"
)

// A Set costs time for each address. While this host only stands by for all of them, the result depends on nothing but
// its interfaces and their monitors, so Renew examines those instead.

// staysIdle rereads the interfaces of an idle announcer, and reports whether Set would return the same as before.
func (a *Announcer) staysIdle() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.idle {
		return false
	}
	before, prepared := a.host, a.ready
	if a.refreshHost() != nil || !a.host.matches(before) {
		return false
	}
	for name := range prepared {
		if a.prepareLink(name) != nil {
			return false
		}
	}
	for _, m := range a.monitors {
		if m.changed(a.now()) {
			return false
		}
	}
	return true
}

// matches reports whether a snapshot gives the same answers as an earlier one has given.
func (h *host) matches(earlier *host) bool {
	for name, was := range earlier.lacksIPv6 {
		if h.withoutIPv6(name) != was {
			return false
		}
	}
	return maps.Equal(h.links, earlier.links) && slices.Equal(h.subnets, earlier.subnets) &&
		maps.Equal(h.serves, earlier.serves) && maps.Equal(h.wanted, earlier.wanted)
}
