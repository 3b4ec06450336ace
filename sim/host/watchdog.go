package host

import (
	"time"

	"srr/internal/fencing/watchdog"
	"srr/internal/fencing/watchdog/watchdogtest"
	"srr/internal/lease"
	"srr/internal/node"
)

// watchdogUnit is the watchdog device of a host with watchdog: required, and the enforcer's part in feeding it.
type watchdogUnit struct {
	late   time.Duration // how long after its timeout the device resets the host
	resets int

	lockedOut time.Duration // see LockOut

	device *watchdogtest.Device
	feeder *watchdog.Feeder // nil: the enforcer is dead
	steps  uint64           // only the timer of the latest step counts
	fed    func()           // what waits until the device is being fed
}

// RequireWatchdog gives the host a watchdog that resets it late by the given time.
func (h *Host) RequireWatchdog(late time.Duration) {
	if h.watchdog == nil {
		h.watchdog = &watchdogUnit{}
		h.bootWatchdog()
	}
	h.watchdog.late = late
	if h.daemon != nil {
		h.daemon.reportWatchdog()
	}
}

func (d *daemon) reportWatchdog() {
	if d.host.watchdog != nil {
		d.send(node.Watchdog{Required: true})
	}
}

// Resets returns how often the watchdog has reset the host.
func (h *Host) Resets() int {
	if h.watchdog == nil {
		return 0
	}
	return h.watchdog.resets
}

// LockOut makes the voters ignore the renewals of a host with a watchdog, as after fencing that has failed. The host
// keeps its quorum.
func (h *Host) LockOut(d time.Duration) { h.watchdog.lockedOut = h.now() + d }

func (h *Host) rejected(r *lease.Request) bool {
	return h.watchdog != nil && h.now() < h.watchdog.lockedOut && (r.Kind == lease.Write || r.Kind == lease.Renew)
}

func (h *Host) bootWatchdog() {
	if w := h.watchdog; w != nil {
		w.device = &watchdogtest.Device{Now: func() time.Duration { return h.clock.bootTime(h.now()) }}
		w.feeder, w.fed = watchdog.NewFeeder(w.device), nil
	}
}

// KillEnforcer kills the enforcer of a host with a watchdog. A running srrd starts another one.
func (h *Host) KillEnforcer() {
	w := h.watchdog
	if w == nil || w.feeder == nil || !h.on || h.paused {
		return
	}
	w.feeder = nil
	w.device.ProcessDied()
	h.scheduleReset()
	h.replaceEnforcer()
}

func (h *Host) replaceEnforcer() {
	h.after(h.env.between(20*time.Millisecond, 300*time.Millisecond), func() {
		if !h.Awake() {
			h.replaceEnforcer()
			return
		}
		h.watchdog.feeder = watchdog.NewFeeder(h.watchdog.device)
		h.stepWatchdog()
	})
}

// survivesEnforcer reports whether a service outlasts its kill deadline. Only hosts with a watchdog are that realistic,
// because nothing else would end the service.
func (h *Host) survivesEnforcer(name string) bool {
	return h.watchdog != nil && (h.watchdog.feeder == nil || h.spec(name).Resource())
}

// whenFed calls do as soon as a required watchdog is being fed.
func (h *Host) whenFed(do func()) {
	if h.watchdog == nil {
		do()
		return
	}
	h.watchdog.fed = do // an earlier list is outdated
	h.stepWatchdog()
}

// stepWatchdog is one iteration of the enforcer's loop.
func (h *Host) stepWatchdog() {
	w := h.watchdog
	if w == nil || w.feeder == nil {
		return
	}
	var end time.Duration
	for _, e := range h.enforced {
		if end == 0 || e.At.End < end {
			end = e.At.End
		}
	}
	settings := watchdog.Settings{Mode: watchdog.Required, Timeout: watchdog.TimeoutFor(h.env.Quorum.Length, h.env.Quorum.StopTime)}
	again := w.feeder.Step(w.device.Now(), settings, end)
	h.scheduleReset()
	w.steps++
	step := w.steps
	h.after(max(h.clock.when(again)-h.now(), 0)+h.env.between(0, 20*time.Millisecond), func() {
		if w.steps == step {
			h.stepWatchdog()
		}
	})
	if s := w.feeder.Status(); s.Permits(settings) && w.fed != nil {
		do := w.fed
		w.fed = nil
		do()
	}
}

// scheduleReset runs the device's timer, which goes on while the host is paused: that models a hung kernel.
func (h *Host) scheduleReset() {
	w, boot := h.watchdog, h.boots
	expiry, armed := w.device.Expiry()
	if !armed {
		return
	}
	h.env.Queue.After(max(h.clock.when(expiry)+w.late-h.now(), 0), func() {
		if at, armed := w.device.Expiry(); h.boots == boot && armed && at == expiry {
			w.resets++
			h.PowerOff()
			h.env.Queue.After(h.env.between(3*time.Second, 20*time.Second), h.PowerOn)
		}
	})
}
