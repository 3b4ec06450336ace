package demo

import (
	"context"
	"net/netip"
	"slices"

	"srr/internal/api"
	"srr/internal/console"
	"srr/internal/lease"
	"srr/internal/status/diagnosis"
	"srr/internal/status/simulation"
	"srr/sim/whatif"
)

// WhatIf implements apiserver.Simulator.
func (m *member) WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error) {
	if q.Line == "" { // a configuration
		return api.WhatIf{}, console.NotSimulated
	}
	p, err := m.capture()
	if err != nil {
		return api.WhatIf{}, err
	}
	return simulation.InProcess.WhatIf(ctx, simulation.Request{Picture: p, Line: q.Line})
}

// Survives implements apiserver.Simulator.
func (m *member) Survives(ctx context.Context) (api.Survives, error) {
	p, err := m.capture()
	if err != nil {
		return api.Survives{}, err
	}
	v, err := simulation.InProcess.Survives(ctx, p)
	if err == nil {
		diagnosis.Amend(&v, m.snapshot.Load())
	}
	return v, err
}

// capture copies this server's view of the cluster.
func (m *member) capture() (*whatif.Snapshot, error) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	if !m.awake() {
		return nil, errNoAnswer
	}
	w, h := m.cluster.world, m.host
	p := &whatif.Snapshot{
		Cluster: "sim", RouterID: h.ID, Name: h.Name, At: h.Wall(), Timers: w.Timers,
		Database: h.Router.Database().Clone(), DatabaseAt: w.Queue.Now(), Quorum: &whatif.Quorum{Lease: w.Lease()},
	}
	p.ReadCore(h.Core())
	for _, v := range w.Voters() {
		member := lease.Member{Node: v.Name, Address: netip.AddrPortFrom(v.ID.Addr(), voterPort)}
		p.Quorum.Voters = append(p.Quorum.Voters, whatif.Voter{Member: member, Answers: slices.Contains(h.UsableVoters(), v.Name)})
	}
	return p, nil
}
