package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
	"srr/lab/trial"
)

// network is a case on a network other than IPv4 with OSPF, with its own timers.
type network struct {
	name      string
	topology  string
	timers    string        // of the routers
	heartbeat time.Duration // of peers; 0: the medium is OSPF
	services  int
	ipv6      bool // the client probes over IPv6; a single service has an address of each family
	move      bool // an operator moves the service; otherwise its node loses power
}

const (
	usualHeartbeat = 250 * time.Millisecond
	quickHeartbeat = 50 * time.Millisecond // as keepalived's quickest usual advert
	bfdHeartbeat   = 20 * time.Millisecond // as bfd20
	leastHeartbeat = 10 * time.Millisecond // then a router gets the new route with the loss of the old one
)

var networks = []network{
	{name: "lan-planned-move", topology: "lan", heartbeat: usualHeartbeat, services: 1, move: true},
	{name: "lan-power-off", topology: "lan", heartbeat: usualHeartbeat, services: 1},
	{name: "lan-power-off", topology: "lan", heartbeat: quickHeartbeat, services: 1},
	{name: "lan-power-off-100", topology: "lan", heartbeat: quickHeartbeat, services: 100},
	{name: "ospf6-power-off", topology: "dual", timers: "bfd20", services: 1, ipv6: true},
	{name: "bgp-planned-move", topology: "bgp", timers: "bfd20", heartbeat: bfdHeartbeat, services: 1, move: true},
	{name: "bgp-power-off", topology: "bgp", timers: "bfd20", heartbeat: bfdHeartbeat, services: 1},
	{name: "bgp-power-off", topology: "bgp", timers: "bfd20", heartbeat: leastHeartbeat, services: 1},
	{name: "bgp-power-off-ipv6", topology: "bgp", timers: "bfd20", heartbeat: bfdHeartbeat, services: 1, ipv6: true},
}

func heartbeatLabel(d time.Duration) string { return fmt.Sprintf("heartbeat %d ms", d.Milliseconds()) }

// label is the entry in the table's column of timers.
func (n *network) label() string {
	switch {
	case n.heartbeat == 0:
		return n.timers
	case n.timers == "":
		return heartbeatLabel(n.heartbeat)
	}
	return n.timers + ", " + heartbeatLabel(n.heartbeat)
}

// addresses returns the addresses of service i as they are configured, and the one that the client probes.
func (n *network) addresses(i int) (written string, asked netip.Addr) {
	v4, v6 := lab.ServiceAddr(i), lab.IPv6(lab.ServiceAddr(i))
	written = fmt.Sprintf(`[%s, "%s"]`, v4, v6)
	if n.topology == "lan" {
		p4, p6 := lab.OnPlain(byte(100 + i))
		written, v4, v6 = fmt.Sprintf(`[%s, "%s"]`, p4, p6), p4.Addr(), p6.Addr()
	}
	if n.services > 1 {
		written = fmt.Sprintf("[%s/24]", v4)
	}
	if n.ipv6 {
		return written, v6
	}
	return written, v4
}

// start runs the services on n2 and n3, and returns the addresses that the client probes.
func (n *network) start(e *env) (asked []netip.Addr, err error) {
	c := cluster.Config{Binary: e.srrd, Restart: restart, Heartbeat: n.heartbeat}
	for i := range n.services {
		written, a := n.addresses(i)
		asked = append(asked, a)
		c.Services = append(c.Services, cluster.Service{Name: fmt.Sprint("vip", i), On: cluster.Equal("n2", "n3"), Settings: []string{"addresses: " + written}})
	}
	if n.heartbeat != 0 {
		// All hosts are peers, so the third one must run srrd too.
		c.Services = append(c.Services, cluster.Service{Name: "idle", On: cluster.Equal("n1"), Settings: []string{"run: [/bin/sleep, infinity]"}})
		c.PKI, err = cluster.Certify(e.lab, "n1", "n2", "n3")
		if err != nil {
			return nil, err
		}
	}
	e.cluster, err = cluster.Start(e.lab, c)
	return asked, err
}

// prepare returns the function that builds one trial.
func (n *network) prepare(asked []netip.Addr) func(context.Context, *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (trial.Trial, error) {
		host, err := e.consolidate(ctx)
		if err == nil && n.topology != "lan" { // BGP and OSPFv3 batch the first routes of a neighbor for a second
			err = poll.Sleep(ctx, 1500*time.Millisecond)
		}
		t := trial.Trial{
			ICMP: asked, Window: 300 * time.Millisecond,
			Fault: func(context.Context) error { return e.lab.Unplug(host) },
			Done:  func(ctx context.Context) error { return e.awaitOn(ctx, "vip0", other(host)) },
		}
		if n.move {
			t.Fault = func(ctx context.Context) error { return e.cluster.Move(ctx, "vip0", other(host)) }
			t.Window = 1500 * time.Millisecond // until the old route has gone
		}
		if n.services > 1 { // polling srrd for all of them would slow it down
			t.Done, t.Window = nil, time.Second
			t.Interval = 10 * time.Millisecond // the last one is found up to this much late
		}
		return t, err
	}
}

// runNetworks measures a case with each of its timers.
func (r *runner) runNetworks(ctx context.Context, c testCase) {
	for _, n := range networks {
		if n.name == c.name && ctx.Err() == nil && !r.measured(c.name, n.label()) {
			r.fail(r.runNetwork(ctx, c, n))
		}
	}
}

func (r *runner) runNetwork(ctx context.Context, c testCase, n network) error {
	l, err := lab.Up(ctx, lab.Options{Topology: n.topology, Timers: cmp.Or(n.timers, "hello"), Measure: true})
	if err != nil {
		return err
	}
	e := &env{lab: l, srrd: r.o.SRRD, limit: time.Minute, timers: n.label(), medium: "peers", gathered: n.services == 1}
	if n.heartbeat == 0 {
		e.medium = medium
	}
	var asked []netip.Addr
	if err = l.WaitReady(ctx); err == nil {
		asked, err = n.start(e)
	}
	if err == nil {
		c.prepare, c.repair = n.prepare(asked), powerOn
		err = r.runCase(ctx, e, &c)
	}
	return errors.Join(err, l.Close())
}
