package daemon

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/notify/hooks"
	"srr/internal/service"
)

// hooked follows the services that have hooks. The loop owns it.
type hooked struct {
	runner   *hooks.Runner
	services []*hookedService
	// verdicts are the last Up or Down of required checks: the core forgets them when a service stops.
	verdicts map[string]service.Health
}

type hookedService struct {
	*config.Service
	hooks.Tracker
	unit []*config.Service // it, and the critical members of its group
}

func (d *Daemon) openHooks() {
	d.hooked.verdicts = map[string]service.Health{}
	d.hooked.runner = &hooks.Runner{
		Dir: filepath.Join(d.cfg.Paths.Run, "hooks"), Boot: fmt.Sprintf("%x", d.boot), Groups: d.agents.host.Groups, Log: d.log,
	}
	d.closers.addContext("hooks", d.hooked.runner.Close)
	d.adoptHooks()
}

// adoptHooks follows the configuration.
func (d *Daemon) adoptHooks() {
	h := &d.hooked
	old := h.services
	h.services = nil
	for _, s := range d.inOrder {
		if len(s.Hooks) == 0 {
			continue
		}
		next := &hookedService{Service: s}
		if i := slices.IndexFunc(old, func(o *hookedService) bool { return o.Name == s.Name }); i >= 0 {
			next.Tracker = old[i].Tracker
		} else {
			next.Told = h.runner.LastState(s.Name)
		}
		for _, m := range d.inOrder {
			if m == s || m.Critical && m.Unit() == s.Unit() {
				next.unit = append(next.unit, m)
			}
		}
		h.services = append(h.services, next)
	}
}

// runHooks is called when the world is as the core wants it, so a hook finds the addresses as its state says.
func (d *Daemon) runHooks() {
	for _, s := range d.hooked.services {
		for _, state := range s.Step(d.hookFacts(s)) {
			n := hooks.Notice{Service: s.Name, State: state, Preference: s.Preference, Env: d.hookEnv()}
			for _, m := range s.unit {
				n.Preference += d.weighing.offsets[m.Name]
			}
			for _, h := range s.Hooks {
				if len(h.On) == 0 || slices.Contains(h.On, string(state)) {
					n.Commands = append(n.Commands, h.Command)
				}
			}
			d.hooked.runner.Notify(n)
		}
	}
}

// hookEnv has no HOME, as a unit of systemd has none: programs then look the home directory of their user up,
// and find the credentials that they found under keepalived.
func (d *Daemon) hookEnv() []string {
	env := slices.DeleteFunc(process.BaseEnv(""), func(v string) bool { return strings.HasPrefix(v, "HOME=") })
	return append(env, "SRR_NODE="+d.cfg.Name)
}

func (d *Daemon) hookFacts(s *hookedService) hooks.Facts {
	f := hooks.Facts{Leaving: (d.stopping || d.shutdown) && !d.detaching}
	f.State, _ = d.core.State(s.Name)
	f.Serves = f.State == service.Started && d.addressed(s)
	for _, m := range s.unit {
		state, _ := d.core.State(m.Name)
		failed := state == service.FailedReleased || state == service.FailedHeld || state == service.Refused
		verdict := d.requiredVerdict(m)
		f.Unfit = f.Unfit || failed || verdict == service.Down || d.applied.facts[m.Name].Unreached
		f.Unchecked = f.Unchecked || verdict == service.Unknown
		f.Arriving = f.Arriving || d.arriving(m)
	}
	return f
}

// addressed reports whether the addresses of a service are announced. One that has none becomes master with
// those of its group: while another host answers for them, that host is the master, as during a switch-over.
func (d *Daemon) addressed(s *hookedService) bool {
	announced := func(m *config.Service) bool { return !m.Resource() && d.applied.facts[m.Name].Announced }
	if !s.Resource() {
		return announced(s.Service)
	}
	hasAddresses := slices.ContainsFunc(s.unit, func(m *config.Service) bool { return !m.Resource() })
	return !hasAddresses || s.Told == hooks.Master || slices.ContainsFunc(s.unit, announced)
}

// requiredVerdict is Up for a service without a required check.
func (d *Daemon) requiredVerdict(s *config.Service) service.Health {
	if !s.Required {
		return service.Up
	}
	if health := d.core.Health(s.Name); health != service.Unknown {
		d.hooked.verdicts[s.Name] = health
	}
	return d.hooked.verdicts[s.Name]
}

// arriving reports whether an address is to be announced, is not yet, and nothing is known to prevent it.
func (d *Daemon) arriving(s *config.Service) bool {
	for _, a := range s.Addresses {
		if state := d.applied.states[a]; d.applied.routes[a].Announce && !state.Announced && state.Err == nil {
			return true
		}
	}
	return false
}
