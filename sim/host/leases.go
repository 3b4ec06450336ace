package host

import (
	"maps"
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/node"
	"srr/internal/service"
)

// leases runs srrd's lease driver against the simulated voters and enforcer.
type leases struct {
	d       *daemon
	manager *lease.Manager
	driver  *driver.Driver
	wakeAt  time.Duration
	list    uint64 // counts the lists sent to the enforcer
}

// startLeases adopts the leases of the previous srrd.
func (d *daemon) startLeases() {
	h, q := d.host, d.host.env.Quorum
	strict := slices.ContainsFunc(h.services, func(s service.Spec) bool { return s.Strict })
	if q == nil || !strict && !q.hasStorage() { // a server without strict services may have to race
		return
	}
	now := d.now().Boot
	proposer := lease.NewProposer(h.Name, uint64(h.boots)<<48|uint64(d.life)<<32, lease.NewSet(q.Voters))
	timing := lease.Timing{Length: q.Length, StopTime: q.StopTime, Tolerance: h.env.Tolerance}
	l := &leases{d: d, manager: lease.NewManager(now, proposer, q.Voters, timing), wakeAt: -1}
	l.driver, d.leases = driver.New(l.manager, l, d.send), l
	for _, name := range slices.Sorted(maps.Keys(h.enforced)) {
		e := h.enforced[name]
		l.driver.Adopt(now, name, driver.Left{Enforced: e.Enforced, Killed: e.killed})
	}
	var units []service.Unit
	for i := range h.services {
		units = append(units, h.services[i].Unit())
	}
	l.driver.Configure(units)
	d.reportWatchdog()
	l.turn()
}

func (l *leases) want(wanted map[service.Unit]node.WantLease) {
	if l != nil {
		l.driver.SetWants(l.d.now().Boot, driver.Wants(wanted, nil))
		l.turn()
	}
}

// turn is one iteration of the lease goroutine.
func (l *leases) turn() {
	h, now := l.d.host, l.d.now().Boot
	if l.d.core != nil && l.manager.Voters().Storage.IsStorage() {
		units, able := l.d.core.Fitness()
		l.manager.SetFitness(lease.Fitness{Units: units, Able: able})
	}
	l.driver.Tick(now)
	for _, envelope := range l.manager.Envelopes() {
		h.askVoter(l.d, envelope)
	}
	l.accessStorage()
	l.driver.Report(now)
	at := max(h.clock.when(min(l.manager.Deadline(), now+time.Hour)), h.now())
	if l.wakeAt >= h.now() && l.wakeAt <= at {
		return
	}
	l.wakeAt = at
	l.d.after(at-h.now(), func() {
		if l.wakeAt == at {
			l.wakeAt = -1
			l.d.unfrozen(l.turn)
		}
	})
}

// Arm implements driver.Enforcer. Deadlines of known units are in shared memory and apply at once. New units
// travel over a socket, and are lost if srrd dies first.
func (l *leases) Arm(units map[string]driver.Enforced) {
	h, names := l.d.host, slices.Sorted(maps.Keys(units))
	maps.DeleteFunc(h.enforced, func(name string, _ *enforcedUnit) bool { return !slices.Contains(names, name) })
	for _, name := range names {
		l.Renew(name, units[name].At)
	}
	l.list++
	list := l.list
	l.d.after(h.env.between(100*time.Microsecond, 10*time.Millisecond), func() {
		if list != l.list {
			return
		}
		latest := l.driver.Enforced() // with the renewals since
		for _, name := range names {
			h.enforce(name, latest[name])
		}
		h.whenFed(func() {
			l.d.unfrozen(func() {
				if list == l.list && h.daemon == l.d {
					l.driver.Armed()
				}
			})
		})
	})
}

// Renew implements driver.Enforcer.
func (l *leases) Renew(unit string, at lease.Deadlines) {
	if e := l.d.host.enforced[unit]; e != nil {
		l.d.host.enforce(unit, driver.Enforced{Epochs: e.Epochs, At: at})
	}
}

// HasOrphans implements driver.Enforcer. Simulated reloads remove no strict service that runs.
func (*leases) HasOrphans(string) bool { return false }

// enforcedUnit is a unit in the list of the enforcer, which outlives srrd.
type enforcedUnit struct {
	driver.Enforced
	timer  time.Duration // the Kill deadline for which a timer runs; 0: none
	killed bool
}

// enforce adds a unit to the enforcer's list, or updates it.
func (h *Host) enforce(name string, next driver.Enforced) {
	e := h.enforced[name]
	if e == nil {
		e = &enforcedUnit{}
		h.enforced[name] = e
	}
	e.Enforced, e.killed = next, e.killed && next.At.Kill == e.At.Kill
	if !e.killed && (e.timer == 0 || next.At.Kill < e.timer) {
		h.killAtDeadline(name, e)
	}
}

func (h *Host) killAtDeadline(name string, e *enforcedUnit) {
	due := e.At.Kill
	e.timer = due
	h.after(max(h.clock.when(due)-h.now(), 0), func() {
		switch {
		case h.enforced[name] != e || e.timer != due:
		case e.At.Kill > h.Now().Boot:
			h.killAtDeadline(name, e)
		default:
			e.timer, e.killed = 0, true
			for i := range h.services {
				if s := &h.services[i]; s.Unit().String() == name && !h.survivesEnforcer(s.Name) {
					h.setRoute(s.Name, false, false)
					h.Die(s.Name)
				}
			}
			if h.daemon != nil {
				h.daemon.routesDueAtBeat()
			}
		}
	})
}

// Enforces reports whether the enforcer's list has the unit.
func (h *Host) Enforces(u service.Unit) bool { return h.enforced[u.String()] != nil }

// LeaseOutlivesPause is how long after its last pause the host may consider an expired lease valid: a whole
// lease time if its clocks stood still.
func (h *Host) LeaseOutlivesPause() time.Duration { return h.staleLease }

// Killable reports whether a kill by srrd ends a service at once. A resource needs its stop action.
func (h *Host) Killable(name string) bool {
	return !h.spec(name).Resource() && h.behaviour(name, service.Stop) == Works
}
