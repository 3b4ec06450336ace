package services

import (
	"slices"
	"strings"

	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/notify/hooks"
	"srr/internal/service"
)

// hookState tracks the services that have hooks. The loop owns it.
type hookState struct {
	runner   *hooks.Runner
	services []*hookedService
	// verdicts are the last Up or Down of required checks: the core forgets them when a service stops.
	verdicts map[string]service.Health
}

type hookedService struct {
	*config.Service
	hooks.Tracker
	unit []*config.Service // the service and the critical members of its group
}

// configureHooks applies the configuration, and keeps the state of known services.
func (sv *Services) configureHooks() {
	h := &sv.hooks
	old := h.services
	h.services = nil
	for _, s := range sv.host.Config().ByPriority {
		if len(s.Hooks) == 0 {
			continue
		}
		next := &hookedService{Service: s}
		if i := slices.IndexFunc(old, func(o *hookedService) bool { return o.Name == s.Name }); i >= 0 {
			next.Tracker = old[i].Tracker
		} else {
			next.Last = h.runner.LastState(s.Name)
		}
		for _, m := range sv.host.Config().ByPriority {
			if m == s || m.Critical && m.Unit() == s.Unit() {
				next.unit = append(next.unit, m)
			}
		}
		h.services = append(h.services, next)
	}
}

// RunHooks is called in the loop after the core's output was applied, so a hook finds the addresses as its state says.
// Leaving means that srrd is stopping its services in order to exit.
func (sv *Services) RunHooks(leaving bool) {
	for _, s := range sv.hooks.services {
		for _, state := range s.Step(sv.hookFacts(s, leaving)) {
			n := hooks.Notice{Service: s.Name, State: state, Preference: s.Preference, Env: sv.hookEnv()}
			for _, m := range s.unit {
				n.Preference += sv.weights.offsets[m.Name]
			}
			for _, h := range s.Hooks {
				if len(h.On) == 0 || slices.Contains(h.On, string(state)) {
					n.Commands = append(n.Commands, h.Command)
				}
			}
			sv.hooks.runner.Notify(n)
		}
	}
}

// hookEnv omits HOME, like a systemd unit. Programs then look up their user's home directory, and find the same
// credentials as under keepalived.
func (sv *Services) hookEnv() []string {
	env := slices.DeleteFunc(process.BaseEnv(""), func(v string) bool { return strings.HasPrefix(v, "HOME=") })
	return append(env, "SRR_NODE="+sv.host.Config().Name)
}

func (sv *Services) hookFacts(s *hookedService, leaving bool) hooks.Facts {
	f := hooks.Facts{Leaving: leaving, Resuming: sv.host.Core().Resuming(s.Name)}
	f.State, _ = sv.host.Core().State(s.Name)
	f.Serves = f.State == service.Started && sv.addressed(s)
	if s.Anycast > 0 && f.State == service.Started { // a restart in place resets the health, but does not end the fault
		health := sv.host.Core().Health(s.Name)
		f.Unfit = health == service.Down || health == service.Unknown && s.Last == hooks.Fault
	}
	for _, m := range s.unit {
		state, _ := sv.host.Core().State(m.Name)
		failed := state == service.FailedReleased || state == service.FailedHeld || state == service.Refused
		verdict := sv.requiredVerdict(m)
		f.Unfit = f.Unfit || failed || verdict == service.Down || sv.opt.Addresses.RouteOf(m.Name).Path.HasFault()
		f.Unchecked = f.Unchecked || verdict == service.Unknown
		f.Arriving = f.Arriving || slices.ContainsFunc(m.Addresses, sv.opt.Addresses.Arriving)
	}
	return f
}

// addressed reports whether the addresses of a service are announced. One that has none becomes master with
// those of its group: while another host answers for them, that host is the master, as during a switch-over.
func (sv *Services) addressed(s *hookedService) bool {
	announced := func(m *config.Service) bool { return !m.Resource() && sv.opt.Addresses.RouteOf(m.Name).Announced }
	if !s.Resource() {
		return announced(s.Service)
	}
	hasAddresses := slices.ContainsFunc(s.unit, func(m *config.Service) bool { return !m.Resource() })
	return !hasAddresses || s.Last == hooks.Master || slices.ContainsFunc(s.unit, announced)
}

// requiredVerdict is Up for a service without a required check.
func (sv *Services) requiredVerdict(s *config.Service) service.Health {
	if !s.Required {
		return service.Up
	}
	if health := sv.host.Core().Health(s.Name); health != service.Unknown {
		sv.hooks.verdicts[s.Name] = health
	}
	return sv.hooks.verdicts[s.Name]
}

// AssumeMaster records that the hooks of a service have already been run for the state MASTER.
func (sv *Services) AssumeMaster(service string) { sv.hooks.runner.Remember(service, hooks.Master) }
