// Package driver connects a lease.Manager to the core of a node and to the enforcer. srrd and the
// simulator both run it.
//
// It keeps two invariants:
//
//   - The core learns of a new lease only after the enforcer has acknowledged it. Otherwise a service
//     could start, srrd could die, and nothing would stop the service when the lease expires.
//   - The enforcer keeps a unit, with its last deadlines, until the core no longer wants the lease,
//     which means that the stop is verified. Losing the lease does not remove the unit.
package driver

import (
	"maps"
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

// Enforcer stops strict services whose lease expires, even if srrd has failed. Units are named by
// service.Unit.String.
type Enforcer interface {
	// Arm replaces the list of enforced units, and does not keep the map. The caller of the Driver
	// calls Armed when the enforcer has acknowledged the latest list.
	Arm(units map[string]Enforced)
	// Renew moves the deadlines of a unit of the latest list, at once.
	Renew(unit string, at lease.Deadlines)
	// HasOrphans reports whether the unit includes services that are no longer configured.
	HasOrphans(unit string) bool
}

// Enforced is a lease as the enforcer stores it.
type Enforced struct {
	Epochs map[string]uint64 // by service; empty if the unit is only being stopped
	At     lease.Deadlines
}

// Left is a unit that the enforcer has from an earlier srrd of this boot.
type Left struct {
	Enforced
	Stopped, Killed bool // the enforcer has reached that deadline
}

// Driver is not safe for concurrent use.
type Driver struct {
	manager  *lease.Manager
	enforcer Enforcer
	notify   func(node.Input)

	units    map[string]service.Unit // every strict unit that was ever configured
	enforced map[string]lease.Status // the enforcer's list, which it may not have acknowledged yet
	unarmed  []lease.Change          // withheld from the core until it has
	noQuorum bool                    // as last reported to the core
}

// New returns a driver that passes events to the core through notify.
func New(m *lease.Manager, e Enforcer, notify func(node.Input)) *Driver {
	return &Driver{manager: m, enforcer: e, notify: notify, units: map[string]service.Unit{}, enforced: map[string]lease.Status{}}
}

// Adopt resumes the lease of a unit, unless it is too late for that. Then the enforcer goes on stopping
// the unit. Call Configure afterwards.
func (d *Driver) Adopt(now time.Duration, unit string, left Left) {
	d.enforced[unit] = lease.Status{Deadlines: left.At}
	if left.Killed || left.At.Kill <= now || len(left.Epochs) == 0 {
		return
	}
	if !left.Stopped {
		left.At.Stop = left.At.Kill // This srrd has not asked the voters yet, and has until then to renew.
	}
	d.enforced[unit] = lease.Status{Held: true, Epochs: left.Epochs, Deadlines: left.At}
	d.manager.Adopt(now, unit, slices.Sorted(maps.Keys(left.Epochs)), lease.Held{Epochs: left.Epochs, At: left.At})
}

// Configure names the strict units and arms the enforcer. It reports the held leases again, because a
// reload may have replaced the core's instances.
func (d *Driver) Configure(strict []service.Unit) {
	statuses := d.manager.Statuses()
	for _, u := range strict {
		name := u.String()
		d.units[name] = u
		if statuses[name].Held {
			d.reportWhenArmed(lease.Change{Unit: name, Status: statuses[name]})
		}
	}
	d.Rearm()
}

// Wants converts the core's output for SetWants. Fast names the units whose lease may be overtaken.
func Wants(wanted map[service.Unit]node.WantLease, fast map[string]bool) map[string]lease.Want {
	wants := make(map[string]lease.Want, len(wanted))
	for u, w := range wanted {
		wants[u.String()] = lease.Want{
			Services: w.Services, Free: w.Free, Unreached: w.Unreached, NoReacquire: w.Kept, Abandoned: w.Abandoned,
			Fast: fast[u.String()], HolderReachable: w.HolderReachable, Disconnected: w.Disconnected,
		}
	}
	return wants
}

// SetWants acquires these leases and releases all others.
func (d *Driver) SetWants(now time.Duration, wants map[string]lease.Want) {
	d.manager.Set(now, wants)
	before := len(d.enforced)
	maps.DeleteFunc(d.enforced, func(unit string, _ lease.Status) bool { return !d.manager.Wants(unit) })
	if len(d.enforced) < before {
		d.Rearm()
	}
}

// Tick renews the leases that are due. The caller then sends the manager's requests, and calls Report.
func (d *Driver) Tick(now time.Duration) {
	for _, unit := range d.manager.Overtaken() {
		d.notify(node.Superseded{Unit: d.units[unit]})
		if s, ok := d.enforced[unit]; ok && d.enforcer.HasOrphans(unit) { // The core has no agent to kill those.
			s.Deadlines.Stop, s.Deadlines.Kill = min(s.Deadlines.Stop, now), min(s.Deadlines.Kill, now)
			d.enforced[unit] = s
			d.Rearm()
		}
	}
	d.manager.Tick(now)
}

// Report passes changed leases to the enforcer and the core. Without calls of Tick, it reports their expiry.
func (d *Driver) Report(now time.Duration) {
	granted := false
	for _, c := range d.manager.Changes(now) {
		switch was := d.enforced[c.Unit]; {
		case c.Status.Held && was.Held && maps.Equal(was.Epochs, c.Status.Epochs):
			d.enforcer.Renew(c.Unit, deadlines(&c.Status))
			d.enforced[c.Unit] = c.Status
			if !c.Renewed {
				d.reportWhenArmed(c)
			}
		case c.Status.Held:
			d.enforced[c.Unit], granted = c.Status, true
			d.unarmed = append(d.unarmedExcept(c.Unit), c)
		default:
			d.unarmed = d.unarmedExcept(c.Unit)
			d.report(c)
		}
	}
	if granted { // One list for all: after the loss of a node there are hundreds.
		d.Rearm()
	}
	// A node that yields must not keep the others waiting either.
	noQuorum := !d.manager.HasQuorum(now) || d.manager.Yields()
	noQuorum = noQuorum && len(d.manager.Voters().Members) > 0 // the voters may have been dissolved
	if noQuorum != d.noQuorum {
		d.noQuorum = noQuorum
		d.notify(node.Quorum{Lost: noQuorum})
	}
}

// Rearm sends the enforcer its list.
func (d *Driver) Rearm() { d.enforcer.Arm(d.Enforced()) }

// Enforced returns the enforcer's list.
func (d *Driver) Enforced() map[string]Enforced {
	units := make(map[string]Enforced, len(d.enforced))
	for unit, s := range d.enforced {
		units[unit] = Enforced{s.Epochs, deadlines(&s)}
	}
	return units
}

// Armed reports that the enforcer has acknowledged the latest list. The core may now use the new leases.
func (d *Driver) Armed() {
	for _, c := range d.unarmed {
		d.report(c)
	}
	d.unarmed = nil
}

// deadlines returns when the enforcer must act. It does not disturb an orderly stop by srrd until Kill.
func deadlines(s *lease.Status) lease.Deadlines {
	at := s.Deadlines
	if s.Ending {
		at.Stop = at.Kill
	}
	return at
}

func (d *Driver) unarmedExcept(unit string) []lease.Change {
	return slices.DeleteFunc(d.unarmed, func(c lease.Change) bool { return c.Unit == unit })
}

// reportWhenArmed reports a change, or replaces the one that still waits for the enforcer.
func (d *Driver) reportWhenArmed(c lease.Change) {
	if i := slices.IndexFunc(d.unarmed, func(w lease.Change) bool { return w.Unit == c.Unit }); i >= 0 {
		d.unarmed[i] = c
		return
	}
	d.report(c)
}

func (d *Driver) report(c lease.Change) {
	s := &c.Status
	l := node.Lease{Held: s.Held, Ending: s.Ending, Yielded: s.Yielded, Epochs: s.Epochs, Holder: s.Holder, Free: s.Free}
	l.Unproven = s.Unproven
	if s.Ending {
		l.Disown = s.Deadlines.Disown()
	}
	d.notify(node.Leased{Unit: d.units[c.Unit], Lease: l})
}
