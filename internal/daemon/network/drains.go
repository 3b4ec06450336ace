package network

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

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

// drainPoll is the minimum interval between two scans of the connection table. A large table lengthens it, so that
// scanning uses at most 10% of a CPU.
const drainPoll = 20 * time.Millisecond

// Drain sets the units whose connections are watched.
func (n *Network) Drain(wanted map[service.Unit][]netip.Addr) {
	if maps.EqualFunc(wanted, n.drains.addresses, slices.Equal) {
		return
	}
	n.drains.stop()
	if len(wanted) > 0 {
		ctx, cancel := context.WithCancel(context.Background())
		n.drains = drains{wanted, cancel}
		go n.watchDrains(ctx, wanted)
	}
}

// watchDrains reports units without connections to the core. If connections cannot be counted, the units wait for the
// whole drain-for.
func (n *Network) watchDrains(ctx context.Context, units map[service.Unit][]netip.Addr) {
	for pause := drainPoll; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began := time.Now()
		busy, err := n.host.BusyAddresses()
		if err != nil {
			n.host.Log.Warn("cannot count open connections; addresses move when drain-for expires", "err", err)
			return
		}
		pause = max(drainPoll, 9*time.Since(began))
		var idle []node.Input
		for u, addrs := range units {
			if !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return busy[a] }) {
				idle = append(idle, node.Idle{Unit: u})
			}
		}
		if len(idle) > 0 {
			n.host.Do(func() {
				if ctx.Err() == nil {
					n.host.Step(idle...)
				}
			})
		}
	}
}
