package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
)

const (
	activeNode  = "n2"
	standbyNode = "n1"
	// initTolerance is what srrd init writes on a virtual machine.
	initTolerance = 2 * time.Second
)

// product moves a bare address between two nodes, with its default timers.
type product struct {
	name     string
	topology string
	address  netip.Addr
	start    func(context.Context, *lab.Lab) error // returns when the standby is ready
}

func products(srrd string) []product {
	physical := cluster.Config{Binary: srrd}
	virtual := cluster.Config{Binary: srrd, Tolerance: initTolerance}
	onOSPF := cluster.Config{Binary: srrd, Tolerance: initTolerance, Peers: true, Signatures: "require", Detection: "heartbeats"}
	route := lab.ServiceAddr(0)
	return []product{
		{rowPhysical, "lan", peerAddr, srrPair(physical, peerAddr.String()+"/24")},
		{rowVirtual, "lan", peerAddr, srrPair(virtual, peerAddr.String()+"/24")},
		{rowKeepalived, "lan", peerAddr, startKeepalivedPair},
		{rowPacemaker, "lan", peerAddr, startPacemakerPair},
		{rowOSPF, "star", route, srrPair(onOSPF, route.String())},
	}
}

// measureAddresses cuts the power of each product's active node.
func measureAddresses(ctx context.Context, o PageOptions) (string, error) {
	var all []series
	for _, p := range products(o.SRRD) {
		all = append(all, series{rows: []string{p.name}, trials: o.trials(9), parallel: 3, trial: p.trial})
	}
	return measureClients(ctx, o.Log, all)
}

func (p product) trial(ctx context.Context) (_ []waits, err error) {
	l, err := lab.Up(ctx, lab.Options{Topology: p.topology, Timers: "default"})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	if err := errors.Join(serveName(ctx, l, activeNode), serveName(ctx, l, standbyNode), l.WaitReady(ctx)); err != nil {
		return nil, err
	}
	if err := p.start(ctx, l); err != nil {
		return nil, err
	}
	client := tcpClient{nameProtocol, l.NodeNamespace("cl"), netip.AddrPortFrom(p.address, namePort)}
	w, err := client.measure(ctx, fault{
		from: activeNode, to: standbyNode,
		within: 10 * time.Second, // OSPF's hello interval, the longest period of any product
		inject: func() error { return l.Unplug(activeNode) },
	})
	if err != nil {
		return nil, err
	}
	return []waits{w}, nil
}

func srrPair(base cluster.Config, address string) func(context.Context, *lab.Lab) error {
	return func(ctx context.Context, l *lab.Lab) (err error) {
		c := base
		c.Apart = true
		c.Services = []cluster.Service{{
			Name:     "vip",
			On:       cluster.Preferences{activeNode: 150, standbyNode: 100},
			Settings: []string{"addresses: [" + address + "]"},
		}}
		c.PKI, err = cluster.Certify(l, standbyNode, activeNode)
		if err != nil {
			return err
		}
		pair, err := cluster.Start(l, c)
		if err != nil {
			return err
		}
		return pair.Settled(ctx)
	}
}

func startKeepalivedPair(ctx context.Context, l *lab.Lab) error {
	if err := errors.Join(startKeepalived(l, activeNode, 1), startKeepalived(l, standbyNode, 1)); err != nil {
		return err
	}
	if err := poll.Sleep(ctx, 5*time.Second); err != nil { // the first election
		return err
	}
	return waitOwner(ctx, l, activeNode, standbyNode)
}

func startPacemakerPair(ctx context.Context, l *lab.Lab) error {
	p := &pacemakerCluster{lab: l}
	if err := p.start(ctx, fmt.Sprintf(pacemakerAddress, peerAddr)); err != nil {
		return err
	}
	return p.waitFor(ctx, standbyNode, "Started "+activeNode)
}
