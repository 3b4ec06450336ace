package network

import (
	"context"
	"sync"

	"srr/internal/doctor"
	"srr/internal/doctor/hostcheck"
	"srr/internal/medium"
	"srr/internal/node"
)

// outages counts the changes of the medium's state, so that a late explanation of an outage is discarded.
type outages struct {
	mu      sync.Mutex
	changes int
}

// sendMediumEvent passes an event to the core. If ospfd is unreachable, it looks for the cause in FRR's build.
func (n *Network) sendMediumEvent(ctx context.Context, e medium.Event) {
	_, up := e.(medium.Up)
	_, down := e.(medium.Down)
	if !up && !down {
		n.host.Send(node.Medium{Event: e})
		return
	}
	n.outages.mu.Lock()
	defer n.outages.mu.Unlock()
	n.outages.changes++
	n.host.Send(node.Medium{Event: e})
	if down && n.ospf != nil {
		go n.explainOutage(ctx, n.outages.changes)
	}
}

// explainOutage replaces the cause in the alarm if FRR has no OSPF API. It queries ospfd, which may hang, so neither
// the failover nor the reconnection waits for it.
func (n *Network) explainOutage(ctx context.Context, change int) {
	cause := n.opt.Inspect.Check(ctx, n.host.Config().PlatformNeeds()).Named(hostcheck.FRR).Err(doctor.Fail)
	n.outages.mu.Lock()
	defer n.outages.mu.Unlock()
	if cause != nil && change == n.outages.changes {
		n.host.Send(node.Medium{Event: medium.Down{Err: cause}})
	}
}
