package address

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/routing"
)

// Routes implements routing.Announcer in front of another one: it keeps the routes of a service in the kernel
// while that one announces any of the service's addresses.
//
// Adding a route that is there changes nothing, so Routes repairs by adding, and reads the routing tables
// only once: on a router they are long. An IPv6 route has the lifetime of an address. An IPv4 route cannot have
// one; the next srrd or `srrd cleanup` removes it.
type Routes struct {
	routing.Announcer
	kernel *Netlink
	held   map[route]bool // in the kernel, as far as is known
	begun  bool           // Set was called
	read   bool           // held includes the leftovers of the previous srrd
	wanted []*wantedRoute // of the last Set, in the order in which they are added
}

// wantedRoute is a route with its last result.
type wantedRoute struct {
	routing.Route
	life    time.Duration // that of its service's addresses
	index   int           // of the interface, if Dev does not name it
	owners  []netip.Addr  // the addresses whose states get its error
	failure string        // that Set has last reported
}

// Routes returns next with the routes of services. It uses the driver's sockets, so next must end in this
// driver. A driver that is not on the real kernel sets no routes.
func (d *Driver) Routes(next routing.Announcer) routing.Announcer {
	k, ok := d.kernel.(*Netlink)
	if !ok {
		return next
	}
	return &Routes{Announcer: next, kernel: k, held: map[route]bool{}}
}

// Set implements routing.Announcer. Routes follow the addresses, because they may need them.
func (r *Routes) Set(want []routing.Want) map[netip.Addr]routing.State {
	states := r.Announcer.Set(want)
	r.wanted, r.begun = wantedRoutes(want, states), true
	errs, _ := r.apply(0) // Renew retries the removal of leftovers and reports its error
	for i, w := range r.wanted {
		w.failure = fmt.Sprint(errs[i])
		for _, a := range w.owners {
			s := states[a]
			s.Err = errors.Join(s.Err, errs[i])
			states[a] = s
		}
	}
	return states
}

// wantedRoutes returns the routes, those without a gateway first: the others may lead through them. While a service
// lacks an address, a route that cannot be added is not reported as an error. Pure.
func wantedRoutes(want []routing.Want, states map[netip.Addr]routing.State) (all []*wantedRoute) {
	var services []routing.Want
	incomplete := map[*[]routing.Route]bool{}
	for _, w := range want {
		if w.Routes == nil && !w.LAN.Subnet.IsValid() {
			continue
		}
		if !w.Announce || !states[w.Addr].Announced {
			incomplete[w.Routes] = true
			continue
		}
		if w.LAN.Subnet.IsValid() {
			all = append(all, &wantedRoute{Route: routing.Route{To: w.LAN.Subnet, Metric: subnetMetric}, life: w.EffectiveLifetime(), index: w.LAN.Index, owners: []netip.Addr{w.Addr}})
		}
		if w.Routes != nil && !slices.ContainsFunc(services, func(s routing.Want) bool { return s.Routes == w.Routes }) {
			services = append(services, w)
		}
	}
	for _, s := range services {
		for _, r := range *s.Routes {
			w := &wantedRoute{Route: r, life: s.EffectiveLifetime()}
			if !incomplete[s.Routes] {
				w.owners = []netip.Addr{s.Addr}
			}
			all = append(all, w)
		}
	}
	slices.SortStableFunc(all, func(x, y *wantedRoute) int { return cmp.Compare(x.Via.BitLen(), y.Via.BitLen()) })
	return all
}

// apply removes unwanted routes and adds or renews the rest, with a lifetime of at least leave. It returns an error for
// each wanted route, and one for failed removals.
func (r *Routes) apply(leave time.Duration) (errs []error, left error) {
	errs, routes := make([]error, len(r.wanted)), make([]route, len(r.wanted))
	for i, w := range r.wanted {
		routes[i], errs[i] = r.kernel.resolve(w.Route, w.index)
	}
	if !r.read {
		left = r.adopt(routes)
	}
	for _, old := range slices.Collect(maps.Keys(r.held)) {
		if slices.Contains(routes, old) {
			continue
		}
		if err := r.kernel.removeRoute(old); err != nil {
			left = errors.Join(left, err)
		} else {
			delete(r.held, old)
		}
	}
	for i, w := range r.wanted {
		if errs[i] == nil {
			errs[i] = r.add(routes[i], max(w.life, leave))
		}
		if errs[i] != nil {
			errs[i] = fmt.Errorf("add the route %s: %w", w.Route, errs[i])
		}
	}
	return errs, left
}

// adopt takes over the routes of a predecessor.
func (r *Routes) adopt(wanted []route) error {
	found, err := r.kernel.dumpRoutes()
	for _, f := range found {
		anywhere := f
		anywhere.index = 0
		if slices.Contains(wanted, anywhere) { // the kernel has chosen the interface
			f = anywhere
		}
		r.held[f] = true
	}
	r.read = err == nil
	return err
}

// add keeps the host's routes. An IPv4 route goes ahead of those with the same metric. An IPv6 route would be
// merged with them into a multipath route, so there must be none.
func (r *Routes) add(rt route, life time.Duration) error {
	var flags uint16
	if rt.to.Addr().Is6() {
		flags = unix.NLM_F_EXCL
		if r.held[rt] {
			if there, err := r.renew(rt, life); there || err != nil {
				return err
			}
		}
	}
	switch err := r.kernel.addRoute(rt, flags, life); {
	case errors.Is(err, unix.EEXIST) && flags == unix.NLM_F_EXCL:
		return fmt.Errorf("the host has a route to %s with metric %d: give this one another metric", rt.to, rt.metric)
	case errors.Is(err, unix.ENETUNREACH), errors.Is(err, unix.EHOSTUNREACH):
		return fmt.Errorf("%w: the gateway must be in a subnet of the host or of the service", err)
	case errors.Is(err, unix.EINVAL) && rt.src.IsValid():
		return fmt.Errorf("%w: the source must be an address of the host or of the service", err)
	case err != nil && !errors.Is(err, unix.EEXIST):
		return err
	}
	r.held[rt] = true
	return nil
}

// renew extends the life of an IPv6 route, and reports whether it was still there. If not, the host may have put its
// own in that place, so the route that the attempt added is removed again.
func (r *Routes) renew(rt route, life time.Duration) (there bool, err error) {
	switch err := r.kernel.addRoute(rt, 0, life); {
	case !errors.Is(err, unix.EEXIST):
		if err = r.kernel.removeRoute(rt); err == nil {
			delete(r.held, rt)
		}
		return false, err
	case rt.src.IsValid(): // the kernel clears it when that address is removed, and a renewal does not restore it
		return true, r.kernel.addRoute(rt, unix.NLM_F_REPLACE, life)
	}
	return true, nil
}

// Renew implements routing.Announcer, and restores routes that another program has removed.
func (r *Routes) Renew() (news bool, err error) {
	news, err = r.Announcer.Renew()
	if !r.begun || errors.Is(err, ErrExpired) { // only a Set can determine which addresses are still announced
		return news, err
	}
	errs, left := r.apply(0)
	for i, w := range r.wanted {
		news = news || w.failure != fmt.Sprint(errs[i])
	}
	return news, errors.Join(err, left)
}

// Close implements routing.Announcer.
func (r *Routes) Close(leave time.Duration) error {
	var left error
	if leave == 0 {
		r.wanted = nil
	}
	if r.begun || leave == 0 {
		_, left = r.apply(leave)
	}
	return errors.Join(left, r.Announcer.Close(leave))
}

// removeOrphans removes the routes of services from a host that has no address of any. The kernel does not record a
// route's service, so while an address remains, removal is left to the next Set.
func removeOrphans(kernel Kernel) error {
	k, ok := kernel.(*Netlink)
	if !ok {
		return nil
	}
	seen, err := k.Dump()
	if err != nil {
		return fmt.Errorf("read addresses: %w", err)
	}
	for _, s := range seen.Addresses {
		if s.Ours {
			return nil
		}
	}
	found, err := k.dumpRoutes()
	for _, rt := range found {
		err = errors.Join(err, k.removeRoute(rt))
	}
	return err
}
