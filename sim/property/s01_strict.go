package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// neverTwice is S1: a strict service never runs on two machines at once. Only a machine that was paused is exempt:
// until it learns of the newer epoch, and at most for the rest of its lease.
type neverTwice struct {
	world *script.World
	stale map[process]staleRun // processes on such a machine that run beside their successor
}

// staleRun is a process that has outlived its lease.
type staleRun struct {
	epoch uint64        // of the successor
	heard time.Duration // since when srrd there is awake and has a record with that epoch; 0: it has not
}

// awake bounds how long a resumed machine may take to kill the processes of expired leases.
const awake = time.Second

func (p *neverTwice) see(e *host.Effect) string {
	if text := p.overdue(e.At); text != "" {
		return text
	}
	if e.Kind == host.ProcessEnded {
		delete(p.stale, process{e.Host, e.Service})
	}
	if e.Kind != host.ProcessBegan || p.void() {
		return ""
	}
	if s := e.Host.Spec(e.Service); s == nil || !p.world.Strict(s.Unit()) || !s.Primitives[service.Start] {
		return ""
	}
	for _, o := range p.world.Hosts {
		if o == e.Host || !o.Runs(e.Service) || p.world.Lied(o, e.Service) {
			continue
		}
		if !p.pausedLately(o, e.At) {
			return fmt.Sprintf("%s begins to run %s, which runs on %s", e.Host.Name, e.Service, o.Name)
		}
		if _, known := p.stale[process{o, e.Service}]; !known && e.Host.Core() != nil {
			p.stale[process{o, e.Service}] = staleRun{epoch: e.Host.Core().Epoch(e.Service)}
		}
	}
	return ""
}

// void reports whether the run has broken an assumption that leases rest on.
func (p *neverTwice) void() bool {
	_, lied := p.world.Broken[script.HonestOperator]
	_, drifts := p.world.Broken[script.GoodClocks]
	return lied || drifts
}

// pausedLately reports whether the enforcer of a machine may not have acted yet because of a pause.
func (p *neverTwice) pausedLately(h *host.Host, now time.Duration) bool {
	at, ever := h.StoodStill()
	return h.Paused() || ever && now < at+h.LeaseOutlivesPause()+awake
}

// overdue names a stale process that should have been killed by now.
func (p *neverTwice) overdue(now time.Duration) string {
	if len(p.stale) == 0 {
		return ""
	}
	for _, h := range p.world.Hosts {
		for _, s := range h.Services() {
			key := process{h, s.Name}
			run, is := p.stale[key]
			switch {
			case !is || p.world.Lied(h, s.Name):
				continue
			case !slices.ContainsFunc(p.world.Hosts, func(o *host.Host) bool { return o != h && o.Runs(s.Name) }):
				delete(p.stale, key) // the successor has ended, and this machine may have the lease again (seed 349)
				continue
			case !p.pausedLately(h, now):
				return fmt.Sprintf("%s still runs %s, a whole lease after its pause", h.Name, s.Name)
			case !h.Awake() || !h.Killable(s.Name) || !hears(h, s.Name, run.epoch):
				run.heard = 0
			case run.heard == 0:
				run.heard = now
			case now > run.heard+awake:
				return fmt.Sprintf("%s still runs %s, although it has heard of epoch %d", h.Name, s.Name, run.epoch)
			}
			p.stale[key] = run
		}
	}
	return ""
}

// hears reports whether a reachable node has told a machine that it has a service with at least this epoch.
func hears(h *host.Host, name string, epoch uint64) bool {
	if h.Core() == nil {
		return false
	}
	others := h.Core().Others()
	for _, o := range others.Nodes() {
		if r := o.Of(name).Record; r != nil && others.Up(o.ID) && r.Instance.Epoch >= epoch {
			return true
		}
	}
	return false
}
