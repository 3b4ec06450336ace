package host

import (
	"net/netip"
	"time"

	"srr/internal/alarm"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// apply carries out the core's output, with the same code as srrd.
func (d *daemon) apply() {
	if d.holdUntil != 0 && d.holdUntil <= d.host.now() {
		d.applier.RouteAgain()
	}
	o, settled := d.applier.Apply(d.host.now())
	if !settled {
		d.host.emit(Effect{Kind: Broken, Text: "the routes do not converge"})
		return
	}
	d.applied(&o)
}

// crashed is the panic value that aborts a turn when the process crashes; see guarded.
type crashed struct{}

// effect is called before each side effect. It is the point at which the process may crash.
func (d *daemon) effect() {
	if d.fuse > 0 {
		d.fuse--
		if d.fuse == 0 {
			d.host.end("crashed between two effects")
		}
	}
	if !d.alive() {
		panic(crashed{})
	}
}

// world implements apply.World for one host.
type world struct{ d *daemon }

// Save implements apply.World.
func (w world) Save(saves map[string]node.Saved) (isSettled func() bool) {
	w.d.report()
	if len(saves) == 0 {
		return nil
	}
	w.d.effect()
	w.d.undurable = true
	w.d.host.put(node.Encode(saves))
	return func() bool { return !w.d.undurable }
}

// Wake implements apply.World.
func (w world) Wake(after time.Duration) { w.d.after(after, w.d.turn) }

// Route implements apply.World: withdraw, disown, own, announce.
func (w world) Route(o *node.Output, again bool) (news bool) {
	d, h := w.d, w.d.host
	if !again && d.routed == (levels{o.Shown, h.routeChanges}) {
		return false
	}
	d.holdUntil = 0
	for round := range 3 { // withdrawals, then ownership, then announcements
		for i := range h.services {
			d.applyRoute(o, &h.services[i], round)
		}
	}
	for i := range h.services {
		s := &h.services[i]
		if s.Resource() {
			continue
		}
		r := h.routes[s.Name]
		fact := node.Route{Owned: r.owned, Announced: r.announced}
		if want, wanted := o.Routes[s.Name]; h.refused[s.Name] && wanted && (!r.owned || want.Announce && !r.announced) {
			fact.Err = "the kernel refuses it"
		}
		if last, told := d.known[s.Name]; !told || last != fact {
			d.known[s.Name] = fact
			d.core.Step(d.now(), node.Routed{Service: s.Name, Route: fact})
			news = true
		}
	}
	d.routed = levels{o.Shown, h.routeChanges}
	return news
}

func (d *daemon) applyRoute(o *node.Output, s *service.Spec, round int) {
	h := d.host
	want, owned := o.Routes[s.Name]
	r := h.routes[s.Name]
	if round == 2 && want.Announce && !want.Inherited {
		h.lifetimes[s.Name] = want.Lifetime
	}
	switch {
	case round == 0 && r.announced && !want.Announce:
		d.effect()
		d.withdrawn[s.Name] = h.now()
		h.setRoute(s.Name, r.owned, false)
	case h.refused[s.Name] && (round == 1 && owned && !r.owned || round == 2 && want.Announce && !r.announced):
	case round == 1 && r.owned != owned:
		d.effect()
		h.setRoute(s.Name, owned, r.announced && owned)
	case round == 2 && want.Announce && want.Inherited:
	case round == 2 && want.Announce && r.inherited: // renewed at once
		d.effect()
		h.setRoute(s.Name, true, true)
	case round == 2 && want.Announce && !r.announced:
		if end, held := d.withdrawn[s.Name]; held && end+announceHold > h.now() {
			end += announceHold
			if d.holdUntil == 0 || end < d.holdUntil {
				d.holdUntil = end
			}
			return
		}
		d.effect()
		h.setRoute(s.Name, true, true)
	}
}

// Lease implements apply.World.
func (w world) Lease(wanted map[service.Unit]node.WantLease) { w.d.leases.want(wanted) }

// Flood implements apply.World.
func (w world) Flood(records []medium.Record) {
	w.d.effect()
	w.d.medium.set(records)
}

// Call implements apply.World.
func (w world) Call(calls map[string]node.Call) {
	for i := range w.d.host.services {
		name := w.d.host.services[i].Name
		c, l := calls[name], w.d.runner.lanes[name]
		if l == nil && c.ID == 0 || l != nil && l.want.ID == c.ID {
			continue
		}
		w.d.effect()
		w.d.runner.set(name, c)
	}
}

// Check implements apply.World.
func (w world) Check(o *node.Output) {
	d := w.d
	if o.Shown == d.checked {
		return
	}
	d.checked = o.Shown
	d.runner.watches(o.Watch)
	d.drain(o.Drains)
	for i := range d.host.services {
		s := &d.host.services[i]
		d.probes.set(s.Name, o.Probes[s.Name])
		if want, ok := o.Checks[s.Name]; ok {
			d.checks.set(s, &want)
		} else {
			d.checks.set(s, nil)
		}
	}
}

// connectionsLast is how long connections stay open when a drain has begun.
const connectionsLast = 3 * time.Second

// drain tells the core when the connections of these units have ended.
func (d *daemon) drain(units map[service.Unit][]netip.Addr) {
	was := d.drains
	d.drains = units
	if len(units) == 0 {
		return
	}
	for i := range d.host.services { // The map has no order.
		if u := d.host.services[i].Unit(); units[u] != nil && was[u] == nil {
			d.after(connectionsLast, func() { d.send(node.Connections{Unit: u}) })
		}
	}
}

// report forwards the core's events.
func (d *daemon) report() {
	events := d.core.TakeEvents()
	for i := range events {
		if events[i].Subject == string(alarm.Unsettled) {
			d.host.emit(Effect{Kind: Broken, Text: "the units do not settle"})
		}
		d.host.emit(Effect{Kind: Said, Event: &events[i]})
	}
}

// applied is the end of a turn.
func (d *daemon) applied(o *node.Output) {
	d.report()
	switch {
	case o.Exit:
		d.exit(0, "shut down")
		return
	case d.detaching && d.detachAt == 0:
		d.detachAt = d.host.now()
		d.after(time.Second, d.turn)
	case d.detaching && (d.core.AllHeard() || d.host.now() >= d.detachAt+time.Second):
		d.exit(detachFor, "detached")
		return
	}
	d.schedule()
}

// detachFor is how long the addresses of a detached daemon stay valid.
const detachFor = time.Minute

// exit is a requested shutdown of srrd. Announced addresses stay for a while after a detach, and are withdrawn at once
// otherwise.
func (d *daemon) exit(stay time.Duration, how string) {
	h := d.host
	if stay == 0 {
		for i := range h.services {
			h.setRoute(h.services[i].Name, false, false)
		}
		h.masked = true
	}
	h.expireAfter(h.now(), stay)
	h.gone(d, how)
	if stay > 0 {
		h.comeBack(restartAfter)
	}
}

// unfrozen runs do as soon as the process is not frozen.
func (d *daemon) unfrozen(do func()) {
	if d.frozen {
		d.deferred = append(d.deferred, do)
		return
	}
	do()
}

// durable is called when all pending writes have reached the disk.
func (d *daemon) durable() {
	d.undurable = len(d.host.disk.waiting) > 0
	if d.undurable {
		d.host.write()
		return
	}
	if d.applier.Due(d.host.now()) {
		d.turnSoon()
	}
}
