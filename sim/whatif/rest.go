package whatif

import (
	"fmt"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// throttled calls stop only occasionally.
func throttled(stop func() bool) func() bool {
	const every = 1024
	n, stopped := 0, false
	return func() bool {
		n++
		if n%every == 1 {
			stopped = stopped || stop()
		}
		return stopped
	}
}

// begin brings up the network, then srrd on all machines at once, which adopts the running services, and waits until
// the cluster is at rest.
func (w *world) begin() error {
	for _, r := range w.Network().Routers() {
		if x := w.model.byName[r.Name]; x == nil || !x.down {
			r.Start()
		}
	}
	if err := w.converge(); err != nil {
		return err
	}
	for _, h := range w.Hosts {
		if x := w.hosts[h]; !x.down {
			w.put(h, x)
		}
	}
	w.seen.last = w.Queue.Now() // the effects of this start show only later
	return w.rest()
}

// converge runs the network until every host reaches its whole partition, and a little longer. It gives up after some
// minutes, since some topologies never converge.
func (w *world) converge() error {
	t := w.Timers
	pause := 2*t.Hello + t.LSInterval + time.Second
	if err := w.run(t.Dead + pause); err != nil {
		return err
	}
	for range 60 {
		if w.converged() {
			break
		}
		if err := w.run(t.Hello + time.Second); err != nil {
			return err
		}
	}
	return w.run(pause)
}

func (w *world) converged() bool {
	joined, parts := w.joined()
	if parts > 1 {
		return false
	}
	for h := range w.hosts {
		for r := range joined {
			if joined[h.Router] && r != h.Router && !h.Router.Reaches(r.ID) {
				return false
			}
		}
	}
	return true
}

// put restores a machine to its state in the snapshot. Failed services fail again, and srrd does not run on a silent
// machine.
func (w *world) put(h *host.Host, x *machine) {
	for k := range x.instances {
		in := &x.instances[k]
		if h.Spec(in.spec.Name) == nil {
			continue
		}
		if in.down {
			_ = h.Behave(in.spec.Name, service.Check, host.Down)
		}
		switch in.state { // errors could only concern undefined services
		case service.FailedHeld:
			_ = h.Behave(in.spec.Name, service.Stop, host.Unverified)
		case service.FailedReleased:
			_ = h.Behave(in.spec.Name, service.Start, host.Fails)
		}
	}
	if x.silent {
		return
	}
	h.Continue(x.runs(w.only), func(boot medium.BootID) map[string]node.Saved {
		past := x.saved(w.only, w.model.snapshot.At, boot)
		for _, other := range w.model.machines {
			for _, name := range other.unknown {
				if h.Spec(name) != nil {
					past.Member(name, other.id, node.Saved{Held: true})
				}
			}
		}
		return past
	})
	w.grantLeases(h, x)
}

// run lets time pass.
func (w *world) run(d time.Duration) error {
	if err := w.Run(nil, w.Queue.Now()+d, w.stop); err != nil {
		return err
	}
	if w.stop() {
		return ErrStopped
	}
	return nil
}

// restless bounds how long a world may keep changing.
const restless = 10 * time.Minute

// errRestless means that the world did not come to rest.
var errRestless = fmt.Errorf("it has not settled within %s", restless)

// rest runs until the world has been unchanged for so long that no timer can change it.
func (w *world) rest() error {
	end := w.Queue.Now() + restless
	for {
		now := w.Queue.Now()
		next := w.seen.last + w.still()
		if w.seen.busy() || w.joining() {
			next = max(next, now+time.Second)
		}
		switch {
		case now >= next:
			return nil
		case now >= end:
			return errRestless
		}
		if err := w.run(min(next, end) - now); err != nil {
			return err
		}
	}
}

// joining reports whether any node still waits to join the others, or to begin alone.
func (w *world) joining() bool {
	for _, h := range w.Hosts {
		if !h.On() || h.Paused() || h.Core() == nil {
			continue
		}
		if s := h.Core().Self(); s.Medium && !s.GateOpen && !s.CutOff {
			return true
		}
	}
	return false
}

// still returns the quiet time after which the world is at rest. It covers failure detection, the release of silent
// nodes' services or the expiry of their leases, and the delays before a start.
func (w *world) still() time.Duration {
	silence := time.Duration(0)
	for h := range w.hosts {
		for _, s := range h.Services() {
			silence = max(silence, min(s.DeadAfter, time.Minute))
		}
	}
	return w.Timers.Dead + max(silence, w.Lease()) + w.Tolerance() + 10*time.Second
}
