package host

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/tolerance"
)

// Timers of internal/daemon and internal/routing/address.
const (
	heartbeat    = time.Second
	announceHold = 1100 * time.Millisecond
)

// route is the kernel state of a service's addresses.
type route struct {
	owned     bool
	announced bool
	expires   time.Duration // true time; 0: a running daemon renews it
	inherited bool          // the running daemon has not renewed it yet
}

// Announces reports whether the kernel of the machine has the addresses of a
// service, so that its ospfd announces them.
func (h *Host) Announces(service string) bool { return h.on && h.routes[service].announced }

// Owns reports whether the machine accepts packets for the addresses of a service.
func (h *Host) Owns(service string) bool { return h.on && h.routes[service].owned }

// RefuseAddress sets whether the kernel rejects the addresses of a service. Addresses that it already has stay.
func (h *Host) RefuseAddress(service string, refuse bool) error {
	if h.spec(service) == nil {
		return fmt.Errorf("address: no service %q on %s", service, h.Name)
	}
	h.refused[service] = refuse
	if h.daemon != nil && !refuse {
		h.daemon.routesDueAtBeat()
	}
	return nil
}

// RefusesAddress reports whether the kernel rejects the addresses of a service.
func (h *Host) RefusesAddress(service string) bool { return h.refused[service] }

// setRoute changes the kernel state and emits the effects.
func (h *Host) setRoute(service string, owned, announced bool) {
	was := h.routes[service]
	h.routes[service] = route{owned: owned, announced: announced}
	h.routeChanges++
	h.tell(was.announced && !announced, AddressWithdrawn, service)
	h.tell(was.owned && !owned, AddressDisowned, service)
	h.tell(!was.owned && owned, AddressOwned, service)
	h.tell(!was.announced && announced, AddressAnnounced, service)
}

func (h *Host) tell(happened bool, kind Kind, service string) {
	if happened {
		h.emit(Effect{Kind: kind, Service: service})
	}
}

// expireAfter makes the announced addresses expire unless they are renewed. Each lasts for its lifetime after the last
// renewal, and at least for the given time.
func (h *Host) expireAfter(renewed, atLeast time.Duration) {
	var times []time.Duration
	for _, s := range h.services {
		r := h.routes[s.Name]
		if !r.announced || r.expires != 0 {
			continue
		}
		lifetime := cmp.Or(h.lifetimes[s.Name], tolerance.MinAddressLifetime)
		r.expires = renewed + max(h.clock.lasts(lifetime), atLeast)
		h.routes[s.Name] = r
		if !slices.Contains(times, r.expires) {
			times = append(times, r.expires)
		}
	}
	for _, at := range times {
		if at <= h.now() {
			h.expire(at)
		} else {
			h.after(at-h.now(), func() { h.expire(at) })
		}
	}
}

func (h *Host) expire(due time.Duration) {
	for _, s := range h.services {
		if r := h.routes[s.Name]; r.announced && r.expires == due {
			h.setRoute(s.Name, r.owned, false)
			if h.daemon != nil {
				h.daemon.routesDueAtBeat()
			}
		}
	}
}

// inheritRoutes is called when a daemon starts: the addresses of its predecessor expire unless it takes them over.
func (h *Host) inheritRoutes() {
	for _, s := range h.services {
		if r := h.routes[s.Name]; r.announced && r.expires != 0 {
			r.inherited = true
			h.routes[s.Name] = r
		}
	}
}

// renew models a heartbeat, which renews every announced address that is not inherited.
func (h *Host) renew() {
	for _, s := range h.services {
		if r := h.routes[s.Name]; r.announced && r.expires != 0 && !r.inherited {
			r.expires = 0
			h.routes[s.Name] = r
		}
	}
}
