package platformtest

import (
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/fencing/enforcer"
	"srr/internal/fencing/watchdog"
	"srr/internal/lease"
	"srr/internal/platform"
)

// guard models the enforcer process, which outlives srrd.
type guard struct {
	units    []enforcer.Unit
	timer    *time.Timer
	settings watchdog.Settings
}

// stopGrace is the head start that the enforcer gives srrd.
const stopGrace = 200 * time.Millisecond

func (g *guard) guards(a netip.Addr) bool {
	return slices.ContainsFunc(g.units, func(u enforcer.Unit) bool { return u.At.Kill != 0 && slices.Contains(u.Addresses, a) })
}

// Guards reports whether the enforcer has a lease for an address.
func (h *Host) Guards(a netip.Addr) bool {
	defer h.world.lock()()
	return h.kernel != nil && h.kernel.guard.guards(a)
}

// enforce acts on the deadlines that have passed, and waits for the next one.
func (h *Host) enforce() {
	k := h.kernel
	now := k.sinceBoot()
	next := now + time.Hour
	for i := range k.guard.units {
		u := &k.guard.units[i]
		stopAt := min(u.At.Stop+stopGrace, u.At.Kill)
		switch {
		case u.At.Kill == 0:
		case now < stopAt:
			u.Done = enforcer.Nothing
			next = min(next, stopAt)
		case now < u.At.Kill:
			h.withdrawUnit(u)
			next = min(next, u.At.Kill)
		default:
			h.withdrawUnit(u)
			u.Done = enforcer.Killed
			for _, dir := range u.Groups {
				h.endProgram(filepath.Base(dir), "killed by the enforcer")
			}
		}
	}
	if k.guard.timer == nil {
		k.guard.timer = h.after(next-now, h.enforce)
	}
	k.guard.timer.Reset(next - now)
}

func (h *Host) withdrawUnit(u *enforcer.Unit) {
	if u.Done != enforcer.Nothing {
		return
	}
	u.Done = enforcer.Stopped
	h.kernel.changes++
	for _, a := range u.Addresses {
		h.withdraw(a, "by the enforcer")
		delete(h.kernel.owned, a)
	}
}

// Watchdog is the state of a host's watchdog device, which never resets the host.
type Watchdog struct {
	Fault   string // why it cannot be armed
	Starved bool   // it is not fed
}

// SetWatchdog breaks or repairs the watchdog.
func (h *Host) SetWatchdog(w Watchdog) {
	defer h.world.lock()()
	h.watchdog = w
}

// enforcerClient implements platform.Enforcer.
type enforcerClient struct {
	process       *Process
	expectRestart bool
}

func (p *Process) openEnforcer(enforcer.Options) (platform.Enforcer, []enforcer.Unit, error) {
	defer p.lock()()
	return &enforcerClient{process: p}, slices.Clone(p.kernel.guard.units), nil
}

func (c *enforcerClient) update(change func(*guard)) {
	defer c.process.lock()()
	if c.process.dead {
		return
	}
	g := &c.process.kernel.guard
	before := guard{units: slices.Clone(g.units)}
	change(g)
	for a := range c.process.kernel.assigned {
		if before.guards(a) && !g.guards(a) {
			c.process.host.report(Event{Kind: Unguarded, Addr: a})
		}
	}
	for i := range g.units {
		if at := &g.units[i].At; c.expectRestart {
			at.Stop = at.Kill
		}
	}
	c.process.host.enforce()
}

func (c *enforcerClient) Set(units []enforcer.Unit) <-chan error {
	c.update(func(g *guard) { g.units = slices.Clone(units) })
	acknowledged := make(chan error, 1)
	acknowledged <- nil
	return acknowledged
}

func (c *enforcerClient) Renew(unit string, at lease.Deadlines) {
	c.update(func(g *guard) {
		if u := g.unit(unit); u != nil {
			u.At = at
		}
	})
}

func (g *guard) unit(name string) *enforcer.Unit {
	if at := slices.IndexFunc(g.units, func(u enforcer.Unit) bool { return u.Name == name }); at >= 0 {
		return &g.units[at]
	}
	return nil
}

func (c *enforcerClient) Deadlines(unit string) lease.Deadlines {
	defer c.process.lock()()
	if u := c.process.kernel.guard.unit(unit); u != nil {
		return u.At
	}
	return lease.Deadlines{}
}

func (c *enforcerClient) ExpectRestart() { c.update(func(*guard) { c.expectRestart = true }) }

func (c *enforcerClient) SetWatchdog(s watchdog.Settings) {
	c.update(func(g *guard) { g.settings = s })
}

func (c *enforcerClient) Watchdog() watchdog.Status {
	defer c.process.lock()()
	g := &c.process.kernel.guard
	device := c.process.host.watchdog
	armed := len(g.units) > 0 && device.Fault == ""
	return watchdog.Status{Settings: g.settings, Armed: armed, Feeding: armed && !device.Starved, Fault: device.Fault}
}

func (*enforcerClient) Revive() {}

func (*enforcerClient) Close() error { return nil }
