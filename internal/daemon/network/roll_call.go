package network

import (
	"context"
	"fmt"
	"maps"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/medium"
	"srr/internal/medium/merge"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/routing/lan"
)

// watchRouters probes this node's routers whenever a roll call needs that. Otherwise it has no timer and no socket.
func (b *bothMedia) watchRouters(ctx context.Context, sink func(medium.Event)) {
	for {
		select {
		case <-b.calling:
			if err := b.probeRouters(ctx, sink); err != nil {
				b.n.host.Log.Warn("the routers cannot be probed, so their timers decide about a silent member", "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// probeRouters returns when no call is pending.
func (b *bothMedia) probeRouters(ctx context.Context, sink func(medium.Event)) error {
	responded := make(chan struct{}, 1)
	probe, err := lan.OpenNeighborProbe(b.n.host.Interfaces, func() { wake(responded) })
	if err != nil {
		return err
	}
	defer probe.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go frr.WatchFlooding(ctx, b.n.vty, merge.RouterProbeInterval, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.merger.RouterAcknowledged(b.n.host.SinceBoot())
	})
	next := time.NewTimer(0)
	defer next.Stop()
	for {
		select {
		case <-next.C:
			b.mu.Lock()
			routers := b.merger.RoutersToProbe()
			b.mu.Unlock()
			if len(routers) == 0 {
				return nil
			}
			for _, r := range routers {
				probe.Ask(r.Local, r.Addr)
			}
			next.Reset(merge.RouterProbeInterval)
		case <-responded:
			b.deliver(sink, func() []medium.Event { return b.merger.RouterResponded(b.n.host.SinceBoot()) })
		case <-ctx.Done():
			return nil
		}
	}
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// silentMembers returns the members whose routes must be undercut for a takeover.
func (n *Network) silentMembers() map[routerid.ID]bool {
	silent := map[routerid.ID]bool{}
	others := n.host.Core().Others()
	for id := range others.Reachable() {
		if others.IsSilent(id) {
			silent[id] = true
		}
	}
	return silent
}

// membersWithoutOSPF returns the members that have lost ospfd and take part in roll calls, which may have left their
// routes with a lowered metric.
func (n *Network) membersWithoutOSPF() map[routerid.ID]bool {
	known := n.host.Core().Others()
	members := map[routerid.ID]bool{}
	for _, p := range known.Nodes() {
		takesPart := p.Record != nil && p.Record.Node.RollCall.Number != 0
		if takesPart && p.Flags.Has(medium.WithoutOSPF) && known.Up(p.ID) {
			members[p.ID] = true
		}
	}
	return members
}

// reportDivertible tells the core whose clients this node could draw away from the silent members.
func (n *Network) reportDivertible(others *frr.RemoteState) {
	c := n.host.Config()
	divertible := node.Divertible{}
	for _, s := range c.ByPriority {
		if len(others.Silent) > 0 && n.whyStaysRouted(others, s) == "" {
			divertible[s.Name] = true
		}
	}
	if !maps.Equal(divertible, n.remote.divertible) {
		n.remote.divertible = divertible
		n.host.Step(divertible)
	}
}

// whyStaysRouted returns why the clients of a service would not follow it away from the silent members; "": they would.
func (n *Network) whyStaysRouted(others *frr.RemoteState, s *config.Service) string {
	for _, a := range s.Addresses {
		switch by := n.host.Config().Address(s, a).By(); by {
		case routing.ARP, routing.NDP:
		case routing.OSPF:
			if why := n.ospf.WhyNoUndercut(others, a); why != "" {
				return why
			}
		case routing.OSPF6:
			return a.String() + " is an IPv6 route"
		default:
			return fmt.Sprintf("ospfd does not announce %s with a metric of srrd", a)
		}
	}
	return ""
}

// reportOtherAreas lets the core compare the sides of a partition between areas.
func (n *Network) reportOtherAreas() {
	if !n.host.Config().Medium.Heartbeats {
		return
	}
	if areas := n.lsdb.OtherAreas(n.host.Core().Others().Routed); areas != n.remote.otherAreas {
		n.remote.otherAreas = areas
		n.host.Step(node.OtherAreas(areas))
	}
}
