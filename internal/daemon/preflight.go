package daemon

import (
	"context"
	"errors"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/preflight"
	"srr/internal/base/safepath"
	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/lan"
	"srr/internal/routing/subnet"
	"srr/internal/service"
)

// firstPreflight is how long a starting srrd waits for the first results, so that its records are not
// flooded once without them and once with them.
const firstPreflight = 200 * time.Millisecond

// planPreflight schedules the preflights for the current configuration.
func (d *Daemon) planPreflight() {
	services := make([]preflight.Service, len(d.cfg.Services))
	links := &lanInterfaces{index: map[string]int{}}
	for i := range d.cfg.Services {
		s := &d.cfg.Services[i]
		var needs []agent.Need
		if s.Check.Kind == config.CheckCommand {
			needs = append(needs, agent.NeedFile("program", s.Check.Command[0], safepath.Program))
		}
		if len(s.Publish) > 0 {
			needs = append(needs, agent.NeedFile("program", s.Publish[0], safepath.Program))
		}
		for _, a := range s.Addresses {
			if _, onLAN := s.LAN[a]; onLAN {
				needs = append(needs, links.need(d.cfg.Address(s, a)))
			}
		}
		services[i] = preflight.Service{Name: s.Name, Unit: s.Unit(), Agent: d.agents.of(s.Name), Needs: needs}
	}
	d.preflight.Set(preflight.Plan(services))
}

// beginEvidence makes the first report, before any record is flooded.
func (d *Daemon) beginEvidence() {
	d.preflight.Await(firstPreflight)
	d.core.Step(d.now(), append(d.preflight.Levels(), node.Report{})...)
}

// tellPreflight hands the results to the core. They are no events, so it asks for a snapshot itself.
func (d *Daemon) tellPreflight() {
	d.core.Step(d.now(), d.preflight.Levels()...)
	d.view.soon(bootTime())
}

// preflightOn repeats the preflight of a service that is activated, or whose start or stop has failed.
func (d *Daemon) preflightOn(e node.Event) {
	if e.Kind == node.EventState && (e.To == service.Injected || e.To == service.FailedReleased || e.To == service.FailedHeld) {
		d.preflight.Repeat(e.Subject)
	}
}

// lanInterfaces examines the interfaces of all LAN addresses with one query to the kernel.
type lanInterfaces struct {
	wants []routing.Want
	index map[string]int // into wants, by item
}

func (l *lanInterfaces) need(w routing.Want) agent.Need {
	item := w.Addr.String()
	l.index[item], l.wants = len(l.wants), append(l.wants, w)
	return agent.Need{Source: "network interfaces", Item: item, Validate: l.examine}
}

func (l *lanInterfaces) examine(_ context.Context, items []string) []error {
	found, errs := lan.Check(l.wants), make([]error, len(items))
	for i, item := range items {
		if found == nil {
			errs[i] = &agent.Unvalidated{Why: "the network interfaces cannot be read"}
		} else if _, taken := errors.AsType[subnet.Conflict](found[l.index[item]]); !taken { // the announcer judges conflicts
			errs[i] = found[l.index[item]]
		}
	}
	return errs
}
