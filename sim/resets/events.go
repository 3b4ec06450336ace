package resets

import (
	"time"

	"srr/sim/host"
)

// event happens to the host that runs the disk.
type event struct {
	name      string
	harmless  bool // it must not reset a host
	failsOver bool // some host must run the disk afterwards
	do        func(r *run, h *host.Host)
}

var events = []event{
	{"a crash of srrd", true, true, func(r *run, h *host.Host) { r.do("kill %s srrd", h.Name) }},
	{"an upgrade", true, true, func(r *run, h *host.Host) {
		r.do("upgrade %s", h.Name)
		r.wait(2 * time.Second)
		h.KillEnforcer()
	}},
	{"a shutdown of srrd", true, true, func(r *run, h *host.Host) { r.do("do %s shutdown", h.Name) }},
	{"a failed stop", true, false, func(r *run, h *host.Host) {
		r.breakStop(h)
		r.do("do %s stop disk", h.Name)
	}},
	{"a partition", true, true, func(r *run, h *host.Host) { r.do("drop %s lan1", h.Name) }},
	{"a lockout", true, true, func(r *run, h *host.Host) { h.LockOut(r.Lease()) }},
	{"a stall below the tolerance", true, true, func(r *run, _ *host.Host) { r.stall() }},

	{"a hang of the kernel", false, true, func(_ *run, h *host.Host) { h.Pause(false) }},
	{"the death of srrd and the enforcer", false, true, func(r *run, h *host.Host) {
		r.do("kill %s srrd never", h.Name)
		r.wait(r.upTo(r.Lease()))
		h.KillEnforcer()
	}},
	{"a slow restart of srrd", false, false, func(r *run, h *host.Host) {
		r.do("kill %s srrd %s", h.Name, r.upTo(r.Lease()))
	}},
	{"a partition with a busy mount", false, true, func(r *run, h *host.Host) {
		r.breakStop(h)
		r.do("drop %s lan1", h.Name)
	}},
	{"a partition with a busy mount and a crashing enforcer", false, true, func(r *run, h *host.Host) {
		r.breakStop(h)
		r.do("drop %s lan1", h.Name)
		for range 8 {
			r.wait(r.upTo(r.Lease() / 3))
			h.KillEnforcer()
		}
	}},
}

func (r *run) breakStop(h *host.Host) {
	how := []host.Behaviour{host.Fails, host.Hangs, host.Unverified}
	r.do("behave %s disk stop %s", h.Name, how[r.random.IntN(len(how))])
}

// stall stops any hosts, disks and links for up to the tolerance.
func (r *run) stall() {
	if r.Tolerance() == 0 {
		return
	}
	d := min(r.upTo(2*r.Tolerance()), r.Tolerance())
	var ends []func()
	for _, h := range r.Hosts {
		switch r.random.IntN(5) {
		case 0, 1:
			h.Pause(r.random.IntN(2) == 0)
			ends = append(ends, h.Resume)
		case 2:
			r.do("disk %s hangs", h.Name)
			ends = append(ends, func() { r.do("disk %s good", h.Name) })
		case 3:
			r.do("drop %s lan1", h.Name)
			ends = append(ends, func() { r.do("undrop %s lan1", h.Name) })
		}
	}
	r.wait(d)
	for _, end := range ends {
		end()
	}
}
