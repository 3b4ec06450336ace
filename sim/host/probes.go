package host

import (
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// ProbeEvery is the period of the probes on a standby.
const ProbeEvery = 30 * time.Second

// probes runs the probes of one daemon process. A periodic probe that would repeat its last finding is skipped.
type probes struct {
	d    *daemon
	jobs map[string]*probeJob
}

type probeJob struct {
	id      uint64
	planned bool
	found   node.Finding // as last reported
}

// set configures the probes of a service; the zero value disables them.
func (p *probes) set(name string, want node.ProbeWant) {
	switch j := p.jobs[name]; {
	case want.ID == 0:
		delete(p.jobs, name)
	case j != nil && j.id == want.ID:
	case want.First:
		p.jobs[name] = &probeJob{id: want.ID}
		p.plan(name, p.d.host.env.between(time.Millisecond, 200*time.Millisecond), true)
	default:
		p.jobs[name] = &probeJob{id: want.ID}
		p.changed(name)
	}
}

// changed schedules the next periodic probe, if it would find something new.
func (p *probes) changed(name string) {
	if j := p.jobs[name]; j != nil && !j.planned && p.d.host.finding(name) != j.found {
		p.plan(name, p.d.host.env.between(time.Second, ProbeEvery), false)
	}
}

func (p *probes) plan(name string, after time.Duration, first bool) {
	j := p.jobs[name]
	j.planned = true
	p.d.after(after, func() {
		j.planned = false
		if found := p.d.host.finding(name); p.jobs[name] == j && (first || found != j.found) {
			j.found = found
			p.d.send(node.Probed{Service: name, ID: j.id, Finding: found, Text: "processes"})
		}
	})
}

// finding returns the result of a probe at this moment.
func (h *Host) finding(name string) node.Finding {
	switch {
	case h.unprobed[name]:
		return node.ProbeFailed
	case h.exists(name):
		return node.Running
	}
	return node.NotRunning
}

// exists reports whether a service has processes, whoever started them.
func (h *Host) exists(name string) bool { return h.procs[name] || h.strays[name] }

func (h *Host) probeResultChanged(name string) {
	if h.daemon != nil {
		h.daemon.probes.changed(name)
	}
}

// StartOutside starts a service on a standby without srrd, as `systemctl start` does.
func (h *Host) StartOutside(name string) {
	if s := h.spec(name); s == nil || !s.Primitives[service.Start] || !h.Awake() || h.exists(name) {
		return
	}
	if state, _ := h.Core().State(name); !state.Held() {
		h.strays[name] = true
		h.emit(Effect{Kind: StrayBegan, Service: name})
		h.probeResultChanged(name)
	}
}

// EndStray ends the processes that StartOutside has started.
func (h *Host) EndStray(name string) {
	if h.strays[name] {
		delete(h.strays, name)
		h.probeResultChanged(name)
	}
}

// HasStray reports whether a service runs that srrd has not started. Runs does not count it.
func (h *Host) HasStray(name string) bool { return h.on && h.strays[name] }

// FailProbes makes the probes of a service fail, or work again.
func (h *Host) FailProbes(name string, fail bool) {
	h.unprobed[name] = fail
	h.probeResultChanged(name)
}

// ProbesFail reports whether the probes of a service fail.
func (h *Host) ProbesFail(name string) bool { return h.unprobed[name] }
