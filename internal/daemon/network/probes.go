package network

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/health"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

const (
	// maxWitnesses is how many standbys probe a service.
	maxWitnesses = 2
	pingTimeout  = 900 * time.Millisecond
	// addressesShown bounds the length of an alarm.
	addressesShown = 16
)

// placement is where a service runs on the other reachable nodes.
type placement struct {
	holders  int           // that are starting, running or stopping it
	holder   routerid.ID   // one that announces it
	starting bool          // its check has not passed yet
	claim    uint64        // the newest of the holders
	standbys int           // that come before this node as witnesses
	proven   medium.Probes // by the nodes with the same definition
	answered medium.Probes // to the other standbys, by that claim
}

func (n *Network) placements() map[string]placement {
	known, self := n.host.Core().Others(), n.host.Config().RouterID
	all := map[string]placement{}
	for _, r := range known.Counted() {
		i := r.Instance
		if !known.Up(r.Author) {
			continue
		}
		p := all[i.Service]
		if s := n.host.Config().Service(i.Service); s != nil && s.Digest == i.Digest && s.CheckDigest == i.Evidence.CheckDigest {
			p.proven = p.proven.Or(i.ProbeResults.Proven)
		}
		switch {
		case i.State.Held():
			p.holders, p.claim = p.holders+1, max(p.claim, i.Claim)
			if i.State == service.Started && i.Flags.Has(medium.Announced) {
				p.holder = r.Author
				p.starting = i.Evidence.CheckDigest != 0 && i.Health != service.Up
			}
		case i.Flags&(medium.Unreached|medium.Leaving) != 0, i.LAN.Split != 0: // it does not probe
		case witnessOrder(i.Service, r.Author) < witnessOrder(i.Service, self):
			p.standbys++
		}
		all[i.Service] = p
	}
	for _, r := range known.Counted() {
		i := r.Instance
		if p := all[i.Service]; known.Up(r.Author) && i.ProbeResults.Claim == p.claim {
			p.answered = p.answered.Or(i.ProbeResults.Answered)
			all[i.Service] = p
		}
	}
	return all
}

// witnessOrder spreads the services over the standbys.
func witnessOrder(name string, id routerid.ID) uint32 {
	return (medium.NameHash(name) ^ uint32(id)) * 0x9e3779b1
}

// subjects returns the services with addresses, and which of them this node is to probe.
func (n *Network) subjects() map[string]subject {
	// Without its own routes, this host would lose every probe.
	routed := !n.alarms.Has(string(alarm.Zebra)) && !n.host.Core().Others().Alone()
	all, where := map[string]subject{}, n.placements()
	for _, s := range n.host.Config().ByPriority {
		if len(s.Addresses) == 0 || s.Anycast > 0 {
			continue
		}
		p := where[s.Name]
		t := n.targets[s.Name]
		one := subject{definition: t.definition, claim: p.claim, every: probeEvery, rival: n.foreign.rivals[s.Name], starting: p.starting}
		if len(t.checks) > 0 {
			one.every = max(probeEvery, s.Check.Interval)
		}
		state, _ := n.host.Core().State(s.Name)
		canProbe := routed && n.hasPathForProbes(s) && state.Active() && s.OutsideProbes
		switch {
		case !canProbe:
		case p.holder == 0 && state != service.Started: // Only a probe tells a detached holder from a dead one.
			one.presume(n.host.Core().Others().PresumedHolder(s.Name))
		case p.holders == 1 && !state.Held() && p.standbys < maxWitnesses:
			one.holder = p.holder
			one.confirmed = p.answered
		}
		if s.OutsideProbes && (one.holder != 0 || state.Held()) {
			remembered, _ := n.responses.proven(t)
			one.proven = remembered.Or(t.existing(p.proven)) // version 1.1.0 also reports removed addresses
		}
		all[s.Name] = one
	}
	return all
}

// hasPathForProbes is false if the probes of a service may fail because of this node alone.
func (n *Network) hasPathForProbes(s *config.Service) bool {
	here := n.applied.routes[s.Name]
	lacksRoute := !s.OnLAN && n.paths.hostLacksGateway() || here.Path.LacksRoute() && n.doubtsGateway(s)
	return !lacksRoute && !here.Path.HasFault() && here.LAN.Split == 0
}

// stepProbes processes the results of the last second, begins the probes that are due, and publishes changes.
func (n *Network) stepProbes(now time.Duration) {
	t := n.prober
	hasSucceeded := false
	for len(t.results) > 0 {
		r := <-t.results
		if !n.isOutside(r.service) {
			r.up, r.failed = medium.Probes{}, medium.Probes{}
		}
		if n.mayHaveLostProbes(r.service) {
			r.failed = medium.Probes{}
		}
		hasSucceeded = hasSucceeded || r.up != medium.Probes{}
		t.record(r)
	}
	n.responses.noteRoute(n.paths.gateways[n.paths.hostOrigin()].Test, hasSucceeded)
	for _, name := range t.due(now, n.isOutside) {
		s, r := n.host.Config().Service(name), roundResult{service: name, subject: t.services[name].subject}
		checks := n.targets[name].checks
		doubtful := t.services[name].doubtfulRoutes(s.Addresses)
		go func() {
			n.forgetRedirects(doubtful)
			t.results <- n.probeRound(s, checks, r)
		}()
	}
	n.publishProbes(t.changes())
	n.checkSilent()
	n.responses.saveIfDue(now)
}

// mayHaveLostProbes reports whether this node's own link or default route has a fault that does not count yet, or
// that is older than this srrd.
func (n *Network) mayHaveLostProbes(name string) bool {
	s := n.host.Config().Service(name)
	test := n.paths.gateways[n.paths.hostOrigin()].Test
	mayLackRoute := test == medium.GatewayPending || test == medium.GatewayMissing && n.responses.saved.HadDefaultRoute
	needsRoute := s != nil && isRouted(s)
	return needsRoute && mayLackRoute || n.gateway.Load().Lossy()
}

// isOutside is false while this node owns the addresses, as in a trial, and would answer its own probes.
func (n *Network) isOutside(name string) bool { return !n.applied.routes[name].Owned }

func (n *Network) publishProbes(inputs []node.Input, onlyConfirm bool) {
	if len(inputs) == 0 {
		return
	}
	n.remember(inputs)
	n.host.Step(inputs...)
	if onlyConfirm {
		n.noteConfirmation()
	} else {
		n.host.Changed()
	}
}

// remember keeps the successes among the results that are published.
func (n *Network) remember(changes []node.Input) {
	for _, in := range changes {
		if probed := in.(node.ProbedOutside); n.targets[probed.Service].definition.probed {
			n.responses.note(n.targets[probed.Service], &probed.ProbeResults)
		}
	}
}

// probeRound runs all probes of a service, and adds their results to r.
func (n *Network) probeRound(s *config.Service, targets map[int]netip.AddrPort, r roundResult) roundResult {
	var mu sync.Mutex
	var running sync.WaitGroup
	run := func(k int, c health.Check, timeout time.Duration, up, failed *medium.AddressSet) {
		running.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			result := c.Check(ctx)
			mu.Lock()
			defer mu.Unlock()
			up.Include(k, result.Health == service.Up)
			failed.Include(k, result.Health == service.Down || result.NoRoute)
		})
	}
	began := time.Now()
	for k, a := range s.Addresses {
		if a.IsLinkLocalUnicast() {
			continue
		}
		run(k, n.host.Ping(a), pingTimeout, &r.up.Ping, &r.failed.Ping)
		if !targets[k].IsValid() {
			continue
		}
		if c, err := n.opt.NetworkCheck(n.host.Sockets, &s.Check, targets[k]); err == nil { // the configuration was refused otherwise
			run(k, c, s.Check.Timeout, &r.up.Check, &r.failed.Check)
		}
	}
	running.Wait()
	r.took = time.Since(began)
	return r
}

// checkSilent raises an alarm for the addresses that used to respond to this node. While the holder's own check fails,
// the program is the likelier cause, and has a problem of its own.
func (n *Network) checkSilent() {
	silent := map[routerid.ID][]netip.Addr{}
	for name, o := range n.prober.services {
		if lost := o.current.Lost(); lost != 0 && !o.isPresumed && !o.starting {
			silent[o.holder] = append(silent[o.holder], lost.Select(n.host.Config().Service(name).Addresses)...)
		}
	}
	n.prober.alarms = subsystem.AlarmSet{}
	for _, id := range slices.Sorted(maps.Keys(silent)) {
		a := api.NewAlarm(alarm.NoAnswer, api.Alarm{RouterID: id})
		a.Text = fmt.Sprintf("%s announces %s, which no longer responds to probes from this node", n.host.Core().Others().NameOf(id), listAddresses(silent[id]))
		n.prober.alarms.Set(string(alarm.NoAnswer)+" "+id.String(), a)
	}
}

func listAddresses(all []netip.Addr) string {
	slices.SortFunc(all, netip.Addr.Compare)
	text := strings.Trim(fmt.Sprint(all[:min(len(all), addressesShown)]), "[]")
	if more := len(all) - addressesShown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
