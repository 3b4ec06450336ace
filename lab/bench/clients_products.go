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
	onLAN := cluster.Config{Binary: srrd}
	onOSPF := cluster.Config{Binary: srrd, Peers: true, Signatures: "require", Detection: "heartbeats"}
	route := lab.ServiceAddr(0)
	return []product{
		{"SRR on a LAN", "lan", peerAddr, srrPair(onLAN, peerAddr.String()+"/24")},
		{"keepalived", "lan", peerAddr, startKeepalivedPair},
		{"Pacemaker", "lan", peerAddr, startPacemakerPair},
		{"SRR on OSPF", "star", route, srrPair(onOSPF, route.String())},
	}
}

func srrPair(base cluster.Config, address string) func(context.Context, *lab.Lab) error {
	return func(ctx context.Context, l *lab.Lab) (err error) {
		c := base
		c.Apart = true
		c.Tolerance = initTolerance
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
