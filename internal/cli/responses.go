package cli

import (
	"context"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/status/diagnosis"
)

const (
	// firstResponseWait is how long a change waits for new addresses to respond. A standby gives up after three seconds,
	// but the silence that a witness reports counts only 15 s after the start.
	firstResponseWait = 20 * time.Second
	// startsWithin is how long a new service may take to begin its start, before that wait is given up.
	startsWithin = 3 * time.Second
)

// addressesBefore returns the addresses of the cluster before a change of its definitions; nil after any other change, or
// if there is no operator to tell.
func (a *app) addressesBefore(ctx context.Context, c *api.SharedChange) map[string]bool {
	if len(c.Files) == 0 || a.format == formatJSON {
		return nil
	}
	s, err := a.client.Snapshot(ctx)
	if err != nil {
		return nil
	}
	known := map[string]bool{}
	for i := range s.Services {
		for _, address := range s.Services[i].Addresses {
			known[address] = true
		}
	}
	return known
}

// awaitFirstResponses warns if an address that a change has added does not respond to other hosts.
func (a *app) awaitFirstResponses(ctx context.Context, before map[string]bool) {
	isNew := func(svc *api.Service) bool {
		return slices.ContainsFunc(svc.Addresses, func(address string) bool { return !before[address] })
	}
	for began := time.Now(); before != nil; clock.Pause(ctx, pendingEvery/5) {
		s, err := a.client.Snapshot(ctx)
		if err != nil {
			return
		}
		waited := time.Since(began)
		isOpen := func(svc api.Service) bool { return isNew(&svc) && mayRespondSoon(&svc, waited) }
		if slices.ContainsFunc(s.Services, isOpen) && waited < firstResponseWait {
			continue
		}
		if u := diagnosis.FindUnverified(&s, isNew); u != nil {
			a.print.printUnverified(u)
		}
		return
	}
}

// mayRespondSoon reports whether a service is about to get its first result from another host.
func mayRespondSoon(svc *api.Service, waited time.Duration) bool {
	mayHaveStandby := svc.Anycast == nil && svc.Protected != nil && svc.Protected.Answer != api.AnswerNotApplicable
	switch {
	case svc.Responds != nil && svc.Responds.Answer == api.AnswerNotApplicable:
		// A node without the service cannot tell whether it is probed until a standby has a result.
		return mayHaveStandby && !svc.Local
	case svc.Responds != nil && svc.Responds.Cause == api.CauseNoProber:
		return mayHaveStandby && waited < startsWithin // its record of the new definition may be on the way
	case svc.Responds != nil:
		return svc.Responds.Cause == api.CausePending
	case svc.Runs == api.Running:
		return svc.Served != nil && svc.Served.Cause == api.CausePending
	}
	return svc.Why == api.WhyChanging || waited < startsWithin
}
