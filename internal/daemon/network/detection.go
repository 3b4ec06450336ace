package network

import (
	"cmp"
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/doctor/frrcheck"
	"srr/internal/medium/merge"
	"srr/internal/routing/frr"
	"srr/internal/service"
)

// This file predicts who would detect the loss of a node in an OSPF cluster, and when.

const (
	// readTimersEvery applies while the adjacencies do not change.
	readTimersEvery = time.Minute
	// bfdSettlesIn is how long after an adjacency its BFD session has its timers.
	bfdSettlesIn = 5 * time.Second
)

// watchTimers keeps the time after which the routers notice a silent neighbor.
func (n *Network) watchTimers(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-n.adjacenciesChanged:
			n.readTimers(ctx)
			clock.Pause(ctx, bfdSettlesIn)
		case <-time.After(readTimersEvery):
		case <-ctx.Done():
		}
		n.readTimers(ctx)
	}
}

func (n *Network) readTimers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, bfdSettlesIn)
	defer cancel()
	if t, err := frrcheck.ReadDetection(ctx, n.vty); err == nil { // Without a neighbor, the last ones still apply.
		n.routersNeed.Store(int64(cmp.Or(t.BFD, t.Dead)))
	}
}

// Detections returns a function that predicts the detection for a unit of this node; nil without OSPF. Both are for the loop.
func (n *Network) Detections() func(service.Unit) *api.Detection {
	c := n.host.Config()
	if c.Direct || n.remote.state == nil {
		return nil
	}
	allSilent := &frr.RemoteState{Routes: n.remote.state.Routes, Silent: map[routerid.ID]bool{c.RouterID: true}}
	for _, p := range n.host.Core().Others().Nodes() {
		allSilent.Silent[p.ID] = true
	}
	whyStaysRouted := func(name string) string {
		if s := c.Service(name); s != nil {
			return n.whyStaysRouted(allSilent, s)
		}
		return ""
	}
	byRouters := time.Duration(n.routersNeed.Load())
	byHeartbeats := n.RollCallTime()
	known := map[service.Unit]*api.Detection{}
	return func(u service.Unit) *api.Detection {
		if known[u] != nil {
			return known[u]
		}
		holder, why := n.host.Core().PredictVerdict(u, whyStaysRouted)
		why = cmp.Or(n.whyNoRollCall(holder), why)
		if why == "" && byRouters != 0 && byRouters < byHeartbeats {
			why = "they are faster than the heartbeats"
		}
		known[u] = &api.Detection{By: api.ByHeartbeats, Seconds: byHeartbeats.Seconds()}
		if why != "" {
			known[u] = &api.Detection{By: api.ByRouters, Seconds: byRouters.Seconds(), Reason: why}
		}
		return known[u]
	}
}

// RollCallTime is how long after its last heartbeat a member misses a roll call.
func (n *Network) RollCallTime() time.Duration {
	c := n.host.Config()
	return 3*c.Heartbeat + c.Tolerance + merge.CallTime(c.Tolerance)
}

func (n *Network) whyNoRollCall(holder routerid.ID) string {
	b, hasPeerLinks := n.medium.(*bothMedia)
	if !hasPeerLinks {
		return "the cluster has no peer links"
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.merger.WhyNoRollCall(holder)
}
