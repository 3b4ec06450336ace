package services

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/service"
)

// How long the start of srrd waits for all probes together.
const (
	// adoptionWait applies if the previous srrd has left services. Only the loop renews their addresses, which may have
	// less than four seconds left.
	adoptionWait = time.Second
	// startupProbeTimeout, plus the tolerance, applies otherwise.
	startupProbeTimeout = 3 * time.Second
)

// Probe finds the services that run, and the addresses that are announced, when srrd starts. Incomplete names the
// services whose unit or program is missing.
func (sv *Services) Probe(ctx context.Context, saved map[string]node.Saved, incomplete map[string]bool) map[string]node.Found {
	present, err := sv.opt.Addresses.Present()
	if err != nil {
		sv.host.Log.Error("addresses could not be read, so none are adopted", "err", err)
	}
	wait := startupProbeTimeout + sv.tolerance
	if node.HeldAny(saved, sv.host.Boot) {
		wait = adoptionWait
	}
	ctx, cancel := clock.WithTimeout(ctx, wait)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	found := map[string]node.Found{}
	for i := range sv.host.Config().Services {
		s := &sv.host.Config().Services[i]
		wg.Go(func() {
			defer sv.probes.urgent.take(ctx)()
			nf := sv.probeOne(ctx, s, node.WasStarted(saved, s.Name, sv.host.Boot), incomplete[s.Name])
			nf.Announced = common(s.Addresses, present)
			if nf.Running || nf.Pending || len(nf.Announced) > 0 {
				mu.Lock()
				defer mu.Unlock()
				found[s.Name] = nf
			}
		})
	}
	wg.Wait()
	return found
}

// probeOne probes the agent. For a started service without processes, such as a mount, it falls back to the check
// action.
func (sv *Services) probeOne(ctx context.Context, s *config.Service, started, incomplete bool) node.Found {
	limit := startupProbeTimeout + sv.tolerance
	a := sv.agents.Load().byName[s.Name]
	f, err := sv.probes.probe(ctx, s.Name, a, limit)
	isUnanswered := errors.Is(err, errNoResponse) || err != nil && ctx.Err() != nil
	assume := func(why string) node.Found {
		byCheck := s.Check.Kind == config.CheckPrimitive
		return node.Found{Running: true, Assumed: true, ByCheck: byCheck, Text: "it is assumed to be running: " + why}
	}
	switch {
	case isUnanswered && started: // Its watch and its regular check decide.
		return assume("its probe has not responded yet")
	case isUnanswered: // The regular probe has more time.
		return node.Found{Pending: true}
	case err != nil:
		sv.host.Log.Error("service could not be probed and is assumed to be running", "service", s.Name, "err", err)
		return node.Found{Running: true, Assumed: true, Text: err.Error()}
	}
	if f.Running || !started || !s.Primitives[service.Check] {
		return node.Found{Running: f.Running, Text: f.Text}
	}
	req := sv.checkRequest(s)()
	req.Timeout = limit
	switch r := a.Call(ctx, req); {
	case r.Outcome == service.OK:
		return node.Found{Running: true, Text: "its health check reports that it is running"}
	case r.Outcome == service.TimedOut, ctx.Err() != nil: // Its regular check decides.
		return assume("its health check is slow")
	case r.Outcome == service.CannotRun && s.Agent.Traits().Scripts && incomplete: // nor could it be stopped
		return node.Found{Running: true, Text: "it is assumed to be running: " + r.Text}
	}
	return node.Found{Running: f.Running, Text: f.Text}
}

func common(addrs, present []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return !slices.Contains(present, a) })
}
