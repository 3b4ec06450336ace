package services

import (
	"context"
	"errors"
	"slices"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/preflight"
	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/lan"
	"srr/internal/service"
)

// firstPreflight is how long a starting srrd waits for the first results, so that its records are not
// flooded once without them and once with them.
const firstPreflight = 200 * time.Millisecond

// planPreflight schedules the preflights for the current configuration. The unchanged services keep their schedule,
// unless their group mounts other storage now.
func (sv *Services) planPreflight(unchanged map[string]bool) {
	services := make([]preflight.Service, len(sv.host.Config().Services))
	links := &lanInterfaces{kernel: sv.host.Interfaces, index: map[string]int{}}
	for i := range sv.host.Config().Services {
		s := &sv.host.Config().Services[i]
		var needs []agent.Need
		if fault := sv.opt.Facts.KernelFault(s.PlatformNeeds()); fault != nil {
			needs = append(needs, agent.NeedOf("kernel", "", func(context.Context) error { return fault }))
		}
		if s.Check.Kind == config.CheckCommand {
			needs = append(needs, agent.NeedFile("program", s.Check.Command[0], safepath.Program))
		}
		if len(s.Publish) > 0 {
			needs = append(needs, agent.NeedFile("program", s.Publish[0], safepath.Program))
		}
		if len(s.Preflight) > 0 {
			needs = append(needs, sv.preflightCommand(s).Need())
		}
		if r := sv.agents.Load().records[s.Name]; r != nil {
			needs = append(needs, agent.NeedOf("dns-update of "+s.Name, s.DNSUpdate.KeyFile, r.updater.Preflight))
		}
		for _, a := range s.Addresses {
			if _, onLAN := s.LAN[a]; onLAN {
				needs = append(needs, links.need(sv.host.Config().Address(s, a)))
			}
		}
		services[i] = preflight.Service{Name: s.Name, Unit: s.Unit(), Agent: sv.agents.Load().byName[s.Name], Needs: needs}
	}
	mounts := preflight.MountsOf(services)
	kept := map[string]bool{}
	for _, s := range services {
		kept[s.Name] = unchanged[s.Name] && slices.Equal(mounts[s.Unit], sv.mounts[s.Unit])
	}
	sv.mounts = mounts
	sv.preflight.Update(preflight.Plan(services), kept)
}

// preflightCommand returns the command of a service, which runs only while the service is enabled and not held here.
func (sv *Services) preflightCommand(s *config.Service) *preflight.Command {
	name := s.Name
	return &preflight.Command{
		Service: name, Argv: s.Preflight,
		Env: append(process.BaseEnv(sv.opt.Processes.Path), "SRR_SERVICE="+name, "SRR_NODE="+sv.host.Config().Name),
		Standby: func(ctx context.Context) (standby bool, err error) {
			err = sv.host.InLoop(ctx, func() {
				state, known := sv.host.Core().State(name)
				standby = known && !state.Held() && state != service.Disabled
			})
			return standby, err
		},
	}
}

// FirstReport makes the first report, before any record is flooded.
func (sv *Services) FirstReport() {
	sv.preflight.Await(firstPreflight)
	sv.host.Step(append(sv.preflight.Levels(), node.Report{})...)
}

// reportPreflight passes the results to the core. They cause no events, so it schedules a snapshot itself.
func (sv *Services) reportPreflight() {
	sv.host.Step(sv.preflight.Levels()...)
	sv.host.Changed()
}

// preflightOn repeats the preflight of a service that is activated, or whose start or stop has failed. A preflight
// command is also due when the node becomes a standby.
func (sv *Services) preflightOn(e node.Event) {
	switch {
	case e.Kind != node.EventState:
	case e.To == service.Injected, e.To == service.FailedReleased, e.To == service.FailedHeld:
		sv.preflight.Repeat(e.Subject)
	case e.To == service.Stopped && e.From == service.Stopping:
		if s := sv.host.Config().Service(e.Subject); s != nil && len(s.Preflight) > 0 {
			sv.preflight.Repeat(e.Subject)
		}
	}
}

// lanInterfaces examines the interfaces of all LAN addresses with one query to the kernel.
type lanInterfaces struct {
	kernel lan.Kernel
	wants  []routing.Want
	index  map[string]int // into wants, by item
}

func (l *lanInterfaces) need(w routing.Want) agent.Need {
	item := w.Addr.String()
	l.index[item], l.wants = len(l.wants), append(l.wants, w)
	return agent.Need{Source: "network interfaces", Item: item, Validate: l.examine}
}

func (l *lanInterfaces) examine(_ context.Context, items []string) []error {
	found, errs := lan.Check(l.kernel, l.wants), make([]error, len(items))
	for i, item := range items {
		if found == nil {
			errs[i] = &agent.Unvalidated{Why: "the network interfaces cannot be read"}
		} else if _, taken := errors.AsType[subnet.Conflict](found[l.index[item]]); !taken { // the announcer handles conflicts
			errs[i] = found[l.index[item]]
		}
	}
	return errs
}

// RepeatPreflight repeats the preflight of a service at once.
func (sv *Services) RepeatPreflight(service string) { sv.preflight.Repeat(service) }
