package network

import (
	"errors"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/uplink"
	"srr/internal/service"
)

// This file gives the one answer to "can clients reach this service on this node?", for all announcers. It runs in the loop.

// paths is the evidence that no announcer has.
type paths struct {
	uplinks     [len(families)]uplinkState
	session     uplink.Verdict // of routing.check
	ospfd       uplink.Verdict // No while the peer links stand in for it
	ospfdFilter uplink.Filter
	// isolatedUntil is a moment after this node has last reached neither a peer nor its gateway.
	isolatedUntil time.Duration
}

// noteIsolation is called each second. An isolated node has nobody to yield to, and its peers return before its next test of
// the gateway, whose former result would then make it yield.
func (n *Network) noteIsolation(now time.Duration) {
	const retestWithin = 3 * time.Second
	if links, _ := n.host.Core().Others().Links(); links.LANOnly {
		n.paths.isolatedUntil = now + retestWithin
	}
	if n.paths.isolatedUntil != 0 { // pathTo depends on the time
		n.opt.RouteAgain()
	}
	if now >= n.paths.isolatedUntil {
		n.paths.isolatedUntil = 0
	}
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

func (p *paths) uplinkFor(a netip.Addr) uplinkState {
	if a.Is4() {
		return p.uplinks[0]
	}
	return p.uplinks[1]
}

// pathTo judges the path to an address, apart from the faults that its announcer reports.
func (n *Network) pathTo(a netip.Addr) uplink.Verdict {
	state := n.applied.states[a]
	up := n.paths.uplinkFor(a)
	onLAN := state.By == routing.ARP || state.By == routing.NDP
	var session uplink.Verdict
	switch {
	case a.IsLinkLocalUnicast(), onLAN && state.Link.Name != up.link: // Its clients are on the link, or have other routes.
		return uplink.Verdict{}
	case onLAN && up.Answer == uplink.No && n.host.SinceBoot() < n.paths.isolatedUntil:
		return uplink.Verdict{Answer: uplink.Pending}
	case onLAN:
		return up.Verdict
	case state.By == routing.Connected:
		session = n.session()
	case state.By == routing.OSPF && n.paths.ospfd.Answer >= uplink.Pending:
		return n.paths.ospfd
	case state.By == routing.OSPF, state.Carried:
		session.Answer = uplink.Yes
	}
	if up.Answer == uplink.Yes || up.bypassed { // A gateway that responds need not have the host route.
		return session.And(uplink.Verdict{Flaps: up.Flaps})
	}
	return session.And(up.Verdict)
}

func (n *Network) session() uplink.Verdict {
	if len(n.host.Config().Routing.Check) > 0 && n.paths.session.Reason == "" {
		return uplink.Verdict{Answer: uplink.Pending}
	}
	return n.paths.session
}

func (p *paths) isOfSession(v uplink.Verdict) bool {
	return v.Reason == p.session.Reason || v.Reason == p.ospfd.Reason
}

// toHost judges the path to the host's own address, by IPv4 if it has that.
func (p *paths) toHost() uplink.Verdict {
	up := p.uplinks[0]
	if up.link == "" {
		up = p.uplinks[1]
	}
	if up.bypassed {
		return uplink.Verdict{}
	}
	return up.Verdict
}

// pathOf judges the path to a service. One that only publishes is reached at an address of the host.
func (n *Network) pathOf(s *config.Service) (v uplink.Verdict) {
	if len(s.Addresses) == 0 && s.Primitives[service.Publish] {
		v = n.paths.toHost()
	}
	for _, a := range s.Addresses {
		v = v.And(n.pathTo(a))
	}
	return v
}

// addPath completes the route of a service, and returns the fault that counts against this node, if the path has one.
// That counts as a further link, so a node that still reaches the hosts of its LAN ranks above one that does not.
func (n *Network) addPath(s *config.Service, r *node.Route) (fault error) {
	v := n.pathOf(s)
	hasLostAll := r.Unreached && r.Lost == medium.AllOf(s.Addresses)
	r.Path = v.Answer
	r.Unconfirmed = r.Unconfirmed || v.Flaps
	isOnHost := len(s.Addresses) == 0 && s.Group == "" // Nothing else is known of its clients.
	r.Doubted = r.Doubted || v.Answer >= uplink.Pending || isOnHost && n.paths.toHost().Answer >= uplink.Pending
	if v.Answer == uplink.No {
		r.NoUplink = !slices.ContainsFunc(s.Addresses, func(a netip.Addr) bool { return n.pathTo(a).Answer != uplink.No })
		r.NoSession = r.NoUplink && n.paths.isOfSession(v)
		attractsInVain := r.NoUplink && !s.OnLAN // An isolated node must withdraw, or routers would keep choosing it.
		r.Carried = r.Carried && !attractsInVain
		r.Unreached = true
		r.LostLinks |= n.linkIDs.named("default route")
		fault = errors.New(v.Reason)
	}
	if hasLostAll { // The announcer knows the cause.
		r.Path = uplink.No
		return nil
	}
	return fault
}

func setsDefaultRoute(s *config.Service) bool {
	return slices.ContainsFunc(s.Routes, func(r routing.Route) bool { return r.To.Bits() == 0 && r.Table == 0 })
}

// maySetRoute reports whether this node holds a service with a hook or a script, which may do anything.
func (n *Network) maySetRoute(s *config.Service) bool {
	if len(s.Hooks) == 0 && !s.Agent.Traits().Scripts {
		return false
	}
	state, _ := n.host.Core().State(s.Name)
	return state.Held()
}

func (n *Network) noteHeld() {
	if slices.ContainsFunc(n.host.Config().ByPriority, n.maySetRoute) {
		n.heldAt.Store(int64(n.host.SinceBoot()))
	}
}

// pathFindings reports each verdict on which a service depends.
func (n *Network) pathFindings() (all []doctor.Finding) {
	c := n.host.Config()
	for _, s := range c.ByPriority {
		v := n.pathOf(s)
		if v.Reason == "" || slices.ContainsFunc(all, func(f doctor.Finding) bool { return f.Is == v.Reason }) {
			continue
		}
		f := doctor.Finding{Name: "path", Level: doctor.OK, Is: v.Reason}
		if v.Answer == uplink.No {
			f.Level = doctor.Fail
			f.Gain = "clients reach the services on this node"
			f.Want = "a working default route; if the host is to have none, delete " + filepath.Join(c.Paths.State, uplinksFile) + " and restart srrd"
			if n.paths.isOfSession(v) {
				f.Want = "an established routing session"
			}
		}
		all = append(all, f)
	}
	if c.Routing.Connected && len(c.Routing.Check) == 0 {
		all = append(all, doctor.Finding{Name: "path", Level: doctor.OK, Is: "the routing session is not tested: routing.check is not set"})
	}
	return all
}
