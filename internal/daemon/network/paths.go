package network

import (
	"cmp"
	"errors"
	"iter"
	"net/netip"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/medium"
	"srr/internal/routing"
	"srr/internal/routing/lan"
	"srr/internal/routing/uplink"
	"srr/internal/service"
)

// This file collects the evidence on "can clients reach this service on this node?", for all announcers. It runs in the loop.

// paths is the evidence that no announcer has.
type paths struct {
	gateways    map[lan.Origin]uplink.Gateway // immutable; nil before the first test
	noRouter    [2]bool                       // see lacksRouter
	session     uplink.Verdict                // of routing.check
	ospfd       uplink.Verdict                // No while the peer links stand in for it
	ospfdFilter uplink.Filter
}

// noteOSPFd is called outside the loop, when the medium says whether the peer links stand in for ospfd.
func (n *Network) noteOSPFd(lost bool) {
	if n.withoutOSPF.Swap(lost) != lost {
		n.host.Do(func() {
			n.judgeOSPFd(n.host.SinceBoot())
			n.opt.RouteAgain()
		})
	}
}

// judgeOSPFd treats the loss of ospfd like that of a routing session.
func (n *Network) judgeOSPFd(now time.Duration) {
	v := uplink.Verdict{Answer: uplink.Yes}
	if n.withoutOSPF.Load() {
		v = uplink.Verdict{Answer: uplink.No, Reason: "ospfd is not running, or OSPF has not converged since its start"}
	}
	v = n.paths.ospfdFilter.Step(now, n.host.Config().Tolerance, v)
	if v != n.paths.ospfd {
		n.paths.ospfd = v
		n.opt.RouteAgain()
	}
}

// sessionOf judges the routing session of an address, apart from the faults that its announcer reports.
func (n *Network) sessionOf(a netip.Addr, s *routing.State) uplink.Verdict {
	switch {
	case s.By == routing.ARP || s.By == routing.NDP:
	case n.paths.noRouter[lan.OriginOf("", a).Family]:
		return uplink.Verdict{Answer: uplink.No, Reason: "this host has no route to any other network on an interface with a carrier"}
	case s.By == routing.Connected && len(n.host.Config().Routing.Check) > 0 && n.paths.session.Reason == "":
		return uplink.Verdict{Answer: uplink.Pending}
	case s.By == routing.Connected:
		return n.paths.session
	case s.By == routing.OSPF && n.paths.ospfd.Answer >= uplink.Pending:
		return n.paths.ospfd
	case s.By == routing.OSPF, s.Carried:
		return uplink.Verdict{Answer: uplink.Yes}
	}
	return uplink.Verdict{}
}

// hostOrigin is that of the host's own address, of IPv4 unless only IPv6 has a route.
func (p *paths) hostOrigin() lan.Origin {
	v4, v6 := lan.Origin{}, lan.Origin{Family: 1}
	neverHadRoute := func(g uplink.Gateway) bool { return g.Test == medium.GatewayMissing && !g.WasLost }
	if neverHadRoute(p.gateways[v4]) && !neverHadRoute(p.gateways[v6]) {
		return v6
	}
	return v4
}

func (p *paths) hostLacksGateway() bool {
	g := p.gateways[p.hostOrigin()]
	return g.WasLost || g.Test == medium.GatewaySilent
}

// originsOf returns the gateway tests that concern a service. None does where a routing session is tested.
func (n *Network) originsOf(s *config.Service) iter.Seq[lan.Origin] {
	return func(yield func(lan.Origin) bool) {
		if len(s.Addresses) == 0 && s.Primitives[service.Publish] {
			yield(n.paths.hostOrigin())
		}
		for _, a := range s.Addresses {
			state := n.applied.states[a]
			onLAN := (state.By == routing.ARP || state.By == routing.NDP) && !a.IsLinkLocalUnicast()
			isUntested := state.By == routing.Connected && len(n.host.Config().Routing.Check) == 0
			if (onLAN || isUntested) && !yield(lan.OriginOf(state.Link.Name, a)) {
				return
			}
		}
	}
}

// pathOf returns the path to a service, and the fault of a session that no announcer reports.
func (n *Network) pathOf(s *config.Service) (p uplink.Path, fault error) {
	for _, a := range s.Addresses {
		state := n.applied.states[a]
		e := n.evidenceOf(a, &state)
		p.Add(e)
		if e.Session.Answer == uplink.No && !e.Lost {
			fault = errors.New(e.Session.Reason)
		}
	}
	for o := range n.originsOf(s) {
		g := n.paths.gateways[o]
		if n.paths.gateways == nil {
			g.Test = medium.GatewayPending
		}
		if g.Test != medium.GatewayMissing || !setsDefaultRoute(s) {
			p.AddGateway(o.Family, g)
		}
	}
	isOnHost := len(s.Addresses) == 0 && s.Group == "" // Nothing else is known of its clients.
	if isRouted(s) || isOnHost {
		p.AddHint(n.paths.gateways[n.paths.hostOrigin()])
	}
	return p, fault
}

func (n *Network) evidenceOf(a netip.Addr, s *routing.State) uplink.Address {
	// A transient fault does not move a running service, but keeps others from starting here.
	isUnable := s.By != routing.OSPF && s.Unable != nil && (s.Lost || !s.Announced)
	e := uplink.Address{
		Lost:        s.Unrouted || isUnable,
		Session:     n.sessionOf(a, s),
		Carried:     s.Carried,
		Connected:   s.By == routing.Connected,
		Unconfirmed: s.Link.Unconfirmed,
		Unanswered:  s.Link.Doubted,
	}
	if e.Lost || e.Session.Answer == uplink.No {
		e.Link = n.linkIDs.named(cmp.Or(s.Link.Name, string(s.By)))
	}
	return e
}

func isRouted(s *config.Service) bool { return len(s.Addresses) > 0 && !s.OnLAN }

func setsDefaultRoute(s *config.Service) bool {
	return slices.ContainsFunc(s.Routes, func(r routing.Route) bool { return r.To.Bits() == 0 && r.Table == 0 })
}

func (n *Network) doubtsGateway(s *config.Service) bool {
	return n.host.Core().DoubtsGateway(s.Name, 0) || n.host.Core().DoubtsGateway(s.Name, 1)
}

// doubts returns the reasons of the failing gateway tests that are worth a warning.
func (n *Network) doubts() (all reasons) {
	if n.paths.hostLacksGateway() && slices.ContainsFunc(n.host.Config().ByPriority, isRouted) { // whatever their sessions say
		all.add(errors.New(n.paths.gateways[n.paths.hostOrigin()].Reason))
	}
	for _, s := range n.host.Config().ByPriority {
		if !n.doubtsGateway(s) {
			continue
		}
		for o := range n.originsOf(s) {
			if g := n.paths.gateways[o]; g.Test.Fails() && n.host.Core().DoubtsGateway(s.Name, o.Family) {
				all.add(errors.New(g.Reason))
			}
		}
	}
	return all
}

func (n *Network) reportDoubts() {
	a := api.NewAlarm(alarm.Gateway, api.Alarm{RouterID: n.host.Config().RouterID, Text: n.doubts().String()})
	if n.alarms.Set(string(alarm.Gateway), a) {
		n.host.AlarmsChanged()
	}
}

// pathFindings reports each test on which a service depends.
func (n *Network) pathFindings() (all []doctor.Finding) {
	add := func(level doctor.Level, is, want string) {
		f := doctor.Finding{Name: "path", Level: level, Is: is, Want: want}
		if level != doctor.OK {
			f.Gain = "clients reach the services on this node"
		}
		if is != "" && !slices.ContainsFunc(all, func(other doctor.Finding) bool { return other.Is == is }) {
			all = append(all, f)
		}
	}
	for _, doubt := range n.doubts() {
		add(doctor.Warn, doubt.Error(), "a working default route, if clients are behind it")
	}
	c := n.host.Config()
	for _, s := range c.ByPriority {
		for o := range n.originsOf(s) {
			add(doctor.OK, n.paths.gateways[o].Reason, "")
		}
		for _, a := range s.Addresses {
			if v := n.sessionOf(a, new(n.applied.states[a])); v.Answer == uplink.No {
				add(doctor.Fail, v.Reason, "an established routing session")
			} else {
				add(doctor.OK, v.Reason, "")
			}
		}
	}
	if c.Routing.Connected && len(c.Routing.Check) == 0 {
		add(doctor.OK, "the routing session is not tested: routing.check is not set", "")
	}
	return all
}
