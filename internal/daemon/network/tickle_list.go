package network

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
	"srr/internal/medium/peers"
	"srr/internal/routing/tickle"
)

const (
	// socketsPerTick bounds the CPU time of the scans: each further such number of sockets skips a tick.
	socketsPerTick = 4000
	// scanPause lets the withdrawals of a drain share their scans.
	scanPause = 50 * time.Millisecond
)

// lister keeps the list of this node's client connections. The goroutine of listConnections owns it.
type lister struct {
	host    subsystem.Host
	list    tickle.List
	sockets []tickle.Connection // of the last scan
	version string              // of the sockets
	failing bool
}

// listing has the addresses whose connections are listed. Its maps are immutable.
type listing struct {
	announced map[netip.Addr]bool // or receiving forwarded connections
	settled   map[netip.Addr]bool
	unsettled []netip.Addr // the other announced addresses
}

// noteListed passes the listing to listConnections. It is called in the loop.
func (n *Network) noteListed() {
	l := listing{announced: map[netip.Addr]bool{}, settled: map[netip.Addr]bool{}}
	for a, w := range n.applied.wants {
		if w.Receives && n.hasTickleACKs(w.Service) { // the holder resets these connections if the move fails
			l.announced[a] = true
		}
		if !n.usesTickles(w) {
			continue
		}
		l.announced[a] = true
		if n.hasSettled(a) {
			l.settled[a] = true
		} else {
			l.unsettled = append(l.unsettled, a)
		}
	}
	n.listing = l
	select {
	case <-n.listed:
	default:
	}
	n.listed <- l
}

// noteSettled renews the listing when a move has become final, which changes no route.
func (n *Network) noteSettled() {
	if slices.ContainsFunc(n.listing.unsettled, n.hasSettled) {
		n.noteListed()
	}
}

func (n *Network) hasSettled(a netip.Addr) bool { return n.tickleSchedule(a) != tickle.Schedule{} }

// peerLinks returns nil if OSPF is the only medium.
func (n *Network) peerLinks() *peers.Medium {
	if both, is := n.medium.(*bothMedia); is {
		return both.peers
	}
	links, _ := n.medium.(*peers.Medium)
	return links
}

// listConnections keeps the peers informed. A withdrawal is followed by a scan at once, so that a planned move misses
// no connection.
func (n *Network) listConnections(ctx context.Context) {
	links := n.peerLinks()
	if links == nil {
		return
	}
	l := lister{host: n.host}
	var announced, settled map[netip.Addr]bool
	var tick <-chan time.Time // nil while there is nothing to list
	share := func() { links.SetConnections(l.list.Current().WithSettled(settled)) }
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		case next := <-n.listed:
			announced = next.announced
			if !maps.Equal(settled, next.settled) {
				settled = next.settled
				share()
			}
			if tick != nil && !l.list.Withdraws(announced) {
				l.list.Extend(l.host.SinceBoot(), announced)
				continue
			}
		}
		withdraws := l.list.Withdraws(announced)
		if l.refresh(announced) {
			share()
		}
		if withdraws {
			clock.Pause(ctx, scanPause)
		}
		tick = nil
		if len(announced) > 0 || len(l.list.Current()) > 0 {
			tick = clock.Next(subsystem.TickInterval * time.Duration(1+len(l.sockets)/socketsPerTick))
		}
	}
}

// refresh scans the sockets if necessary, and reports whether the list has changed.
func (l *lister) refresh(announced map[netip.Addr]bool) (changed bool) {
	socketsChanged := false
	if len(announced) > 0 {
		version := l.host.TCP.Version()
		socketsChanged = version == "" || version != l.version || l.failing
		l.version = version
	}
	now := l.host.SinceBoot()
	if !l.list.IsOutdated(now, announced, socketsChanged) {
		return false
	}
	sockets, err := l.host.TCP.Sockets(l.sockets[:0])
	if err != nil && !l.failing {
		l.host.Log.Warn("cannot list connections for tickle ACKs; clients may hang after a failover", "err", err)
	}
	l.failing = err != nil
	l.sockets = sockets
	return l.list.Update(now, announced, sockets)
}
