package network

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// drains are the units whose addresses move as soon as no connection to them is open.
type drains struct {
	addresses map[service.Unit][]netip.Addr
	cancel    context.CancelFunc // stops watchDrains
}

func (w *drains) stop() {
	if w.cancel != nil {
		w.cancel()
	}
	*w = drains{}
}

const (
	// drainPoll is the minimum interval between two scans of the connection table. A large table lengthens it, so that
	// scanning uses at most 10% of a CPU.
	drainPoll = 20 * time.Millisecond
	// countEvery limits how often a number other than 0 is reported, since each one is flooded.
	countEvery = time.Second
)

// CheckSupport refuses the first overlap of a virtual IP unless all servers support it. An older one could not load the
// configuration. It is called in the loop.
func (n *Network) CheckSupport(next *config.Config) error {
	overlaps := func(s config.Service) bool { return s.OnLAN && s.Overlap }
	if !slices.ContainsFunc(next.Services, overlaps) || slices.ContainsFunc(n.host.Config().Services, overlaps) {
		return nil
	}
	if older := n.host.OlderServer(medium.LevelOfLANOverlap); older != "" {
		return &api.Refusal{
			Rule: "overlap", Advice: "upgrade or start it first",
			Text: "overlap for a virtual IP needs version 1.3.0 or later on all servers, but " + older +
				" runs an older one or has not been heard",
		}
	}
	return nil
}

// Drain sets the units whose connections are counted, and those whose new ones are forwarded.
func (n *Network) Drain(o *node.Output) {
	n.forward(o.Forwards)
	if maps.EqualFunc(o.Drains, n.drains.addresses, slices.Equal) {
		return
	}
	n.drains.stop()
	if len(o.Drains) == 0 {
		return
	}
	successors := map[netip.Addr]netip.Addr{} // their clients now reach the instance there, and would never close
	for _, f := range o.Forwards {
		for a, hop := range f.NextHops {
			successors[a] = hop.Addr
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.drains = drains{o.Drains, cancel}
	go n.watchDrains(ctx, o.Drains, successors)
}

// watchDrains reports the connections of units to the core. If they cannot be counted, the units wait for the whole
// drain-for.
func (n *Network) watchDrains(ctx context.Context, units map[service.Unit][]netip.Addr, except map[netip.Addr]netip.Addr) {
	var reportedAt time.Time
	for pause := drainPoll; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began := time.Now()
		open, err := n.host.TCP.Count(except)
		if err != nil {
			n.host.Log.Warn("cannot count open connections; addresses move when drain-for expires", "err", err)
			return
		}
		pause = max(drainPoll, 9*time.Since(began))
		isDue := began.Sub(reportedAt) >= countEvery
		if isDue {
			reportedAt = began
		}
		var counts []node.Input
		for u, addrs := range units {
			sum := 0
			for _, a := range addrs {
				sum += open[a]
			}
			if sum == 0 || isDue {
				counts = append(counts, node.Connections{Unit: u, Open: sum})
			}
		}
		if len(counts) > 0 {
			n.stepUnlessDone(ctx, counts...)
		}
	}
}

// stepUnlessDone passes the results of a job to the core, unless the loop has canceled the job meanwhile.
func (n *Network) stepUnlessDone(ctx context.Context, results ...node.Input) {
	n.host.Do(func() {
		if ctx.Err() == nil {
			n.host.Step(results...)
			n.host.Changed()
		}
	})
}
