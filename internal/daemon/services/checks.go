package services

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/sockets"
	"srr/internal/config"
	"srr/internal/health"
	"srr/internal/health/dnscheck"
	"srr/internal/node"
	"srr/internal/service"
)

// Check watches the processes, and runs the probes and health checks that the core wants. It is called in the loop.
func (sv *Services) Check(o *node.Output) {
	if o.Shown != sv.applied.shown {
		sv.applied.shown = o.Shown
		sv.probes.set(o.Probes, sv.startedByOthers(o.Probes))
	}
	if !maps.Equal(o.Watch, sv.applied.watch) {
		sv.applied.watch = o.Watch
		sv.runner.Watch(o.Watch)
		sv.order.hold(o.Watch)
	}
	wanted := make(map[string]health.Config, len(o.Checks))
	for name, w := range o.Checks {
		if c := sv.checkers.byName[name]; c != nil {
			s := sv.host.Config().Service(name)
			wanted[name] = health.Config{
				Check: c, Interval: checkEvery(s, w.Every), Timeout: s.Check.Timeout,
				Streaks: streakFiles{runDir: sv.opt.Processes.RunDir}, IsStarting: w.Every != 0,
				Thresholds: service.Thresholds{Fall: s.Check.Fall, Rise: s.Check.Rise, Leader: s.Check.Leader, Tolerance: sv.tolerance},
			}
		}
	}
	sv.checks.Set(wanted)
	requested := map[string]uint64{}
	for name, w := range o.Checks {
		if was, ok := sv.applied.checkNow[name]; ok && was != w.Now {
			sv.checks.Now(name)
		}
		requested[name] = w.Now
	}
	sv.applied.checkNow = requested
}

func checkEvery(s *config.Service, every time.Duration) time.Duration {
	if every != 0 {
		return every
	}
	return s.CheckInterval
}

// checkerSet is the checks of one configuration.
type checkerSet struct {
	byName map[string]health.Check
	specs  map[string]string                 // the definition of each check
	added  map[target]*health.AddressHistory // see health.NewAddress
}

// target is an address and port at which a service is checked.
type target struct {
	service string
	at      netip.AddrPort
}

// prepareCheckers creates the checks of all services without committing them. A check with an unchanged definition is
// reused, because the scheduler identifies checks by pointer.
func (sv *Services) prepareCheckers(services []config.Service, agents agentSet) (checkerSet, error) {
	next := checkerSet{map[string]health.Check{}, map[string]string{}, map[target]*health.AddressHistory{}}
	maps.Copy(next.added, sv.checkers.added)
	maps.DeleteFunc(next.added, func(t target, _ *health.AddressHistory) bool {
		requested := slices.ContainsFunc(services, func(s config.Service) bool { return s.Name == t.service && slices.Contains(s.Check.Targets, t.at) })
		return !requested || sv.host.Inactive(t.service)
	})
	if sv.host.Core() == nil {
		next.added = sv.loadUnverified(services)
	}
	for i := range services {
		s := &services[i]
		spec := fmt.Sprintf("%+v %v %v %s", s.Check, s.Agent, s.Addresses, s.Group)
		if old := sv.checkers.byName[s.Name]; old != nil && sv.checkers.specs[s.Name] == spec {
			next.byName[s.Name], next.specs[s.Name] = old, spec
			continue
		}
		c, err := sv.makeChecker(s, agents.byName[s.Name], next.added)
		if err != nil {
			return next, fmt.Errorf("create the health check of %s: %w", s.Name, err)
		}
		if c != nil {
			next.byName[s.Name], next.specs[s.Name] = c, spec
		}
	}
	return next, nil
}

func (sv *Services) makeChecker(s *config.Service, own agent.Agent, added map[target]*health.AddressHistory) (health.Check, error) {
	c := &s.Check
	switch c.Kind {
	case config.CheckNone:
		return nil, nil
	case config.CheckPrimitive:
		return &health.Primitive{Caller: own, Request: sv.checkRequest(s)}, nil
	case config.CheckCommand:
		command, err := sv.host.OpenCommand(sv.opt.Processes, s.Name, process.Command{Argv: c.Command, Recall75: true})
		if err != nil {
			return nil, err
		}
		return &health.Primitive{Caller: command, Request: sv.checkRequest(s)}, nil
	}
	all := &health.All{}
	for _, t := range c.Targets {
		one, err := sv.networkCheck(c, t)
		if err != nil {
			return nil, err
		}
		key := target{s.Name, t}
		if sv.addedWhileActive(s, t.Addr()) {
			added[key] = new(health.AddressHistory)
		}
		if history := added[key]; history != nil {
			all.Checks = slices.Insert(all.Checks, 0, health.Check(&health.NewAddress{Of: one, History: history})) // its text is shown first
			continue
		}
		all.Checks = append(all.Checks, one)
	}
	if len(all.Checks) == 1 {
		return all.Checks[0], nil
	}
	return all, nil
}

// addedWhileActive reports whether a reload adds the address to a service that is not inactive.
func (sv *Services) addedWhileActive(s *config.Service, a netip.Addr) bool {
	was := sv.host.Config().Service(s.Name)
	return was != nil && slices.Contains(s.Addresses, a) && !slices.Contains(was.Addresses, a) && !sv.host.Inactive(s.Name)
}

// checkRequest returns the request builder for a check that runs a program. The builder runs on the scheduler's
// goroutines and uses only immutable data.
func (sv *Services) checkRequest(s *config.Service) func() agent.Request {
	env := agent.Env{Addresses: s.Addresses, Node: sv.host.Config().Name, RouterID: sv.host.Config().RouterID.String(), Group: s.Group, Reason: "check"}
	name, interval := s.Name, s.Check.Interval
	return func() agent.Request {
		return agent.Request{Service: name, Primitive: service.Check, Interval: interval, Env: env}
	}
}

func (sv *Services) networkCheck(c *config.CheckSpec, t netip.AddrPort) (health.Check, error) {
	if c.Kind == config.CheckICMP {
		return sv.host.Ping(t.Addr()), nil
	}
	return NetworkCheck(sv.host.Sockets, c, t)
}

// NetworkCheck builds a TCP, HTTP or DNS check for one target.
func NetworkCheck(network sockets.Dialer, c *config.CheckSpec, t netip.AddrPort) (health.Check, error) {
	switch c.Kind {
	case config.CheckTCP:
		return &health.TCP{Network: network, Target: t.String()}, nil
	case config.CheckDNS:
		return &dnscheck.Check{Network: network, Server: t.String(), Name: c.DNS.Name, Type: c.DNS.Type, Expect: c.DNS.Expect}, nil
	case config.CheckHTTP:
		return httpCheck(network, &c.HTTP, t)
	}
	return nil, fmt.Errorf("unknown kind %q", c.Kind)
}

func httpCheck(network sockets.Dialer, h *config.HTTPSpec, t netip.AddrPort) (health.Check, error) {
	scheme := "http"
	if h.TLS {
		scheme = "https"
	}
	c := &health.HTTP{
		Network: network,
		URL:     scheme + "://" + net.JoinHostPort(t.Addr().String(), strconv.Itoa(int(t.Port()))) + h.Path,
		Host:    h.Host, Insecure: h.SkipVerify, Follow: h.Follow,
	}
	if h.StatusMin != 0 {
		c.Status = []health.StatusRange{{From: h.StatusMin, To: h.StatusMax}}
	}
	if h.Body != "" {
		re, err := regexp.Compile(h.Body)
		if err != nil {
			return nil, err
		}
		c.Body = re
	}
	return c, nil
}

// handleCheckReport passes the result of a check to the loop.
func (sv *Services) handleCheckReport(r health.Report) {
	sv.history.keep(r)
	sv.queues.checked.Store(true)
	if r.Tolerated {
		return
	}
	sv.host.Send(node.Checked{
		Service: r.Service, Health: r.Health, Last: r.Last.Health, Took: r.Took, Text: r.Text,
		TimedOut: r.Last.TimedOut && r.Last.Health == service.Down, Slow: r.Slow, HTTPError: r.Last.HTTPError,
	})
}
