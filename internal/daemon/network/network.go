// Package network is the subsystem that connects the core to the network. It runs the medium, which floods the
// records of all nodes, and the chain of announcers, which own and announce the service addresses.
package network

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/sockets"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor/frrcheck"
	"srr/internal/doctor/hostcheck"
	"srr/internal/frr/filter"
	"srr/internal/frr/ospfapi"
	"srr/internal/frr/vty"
	"srr/internal/health"
	"srr/internal/identity"
	"srr/internal/medium"
	"srr/internal/medium/merge"
	ospfmedium "srr/internal/medium/ospf"
	"srr/internal/medium/peers"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/frr"
	"srr/internal/routing/hostroute"
	"srr/internal/routing/lan"
	"srr/internal/routing/tickle"
)

// Options are the dependencies of a Network.
type Options struct {
	Identity *identity.Store
	// PeerHandler serves HTTP on the peer port.
	PeerHandler http.Handler
	// RouteAgain makes the loop call Route again, even if the core wants the same. It is called in the loop.
	RouteAgain func()
	// Confirmed is like Loop.Changed, for probes that have merely succeeded. It is called in the loop.
	Confirmed func()
	// NetworkCheck builds a TCP, HTTP or DNS check for one target.
	NetworkCheck func(sockets.Dialer, *config.CheckSpec, netip.AddrPort) (health.Check, error)
	// Inspect finds out why ospfd is unreachable.
	Inspect hostcheck.Inspector
}

// Network is the subsystem.
type Network struct {
	host subsystem.Host
	opt  Options

	// These do not change while the daemon runs.
	medium     medium.Medium
	opaque     *ospfmedium.Medium // the medium or a part of it; nil if the peers are the medium
	vty        *vty.Client
	lsdb       *lsdbCache
	announcer  routing.Announcer    // the head of the chain; each passes on the addresses that are not its own
	lan        *lan.Announcer       // ARP and NDP
	hostRoutes *hostroute.Announcer // bgpd and ospf6d
	ospf       *frr.Announcer       // ospfd; nil if the peers are the medium
	driver     *address.Driver      // the kernel, at the end of the chain
	filtering  bool                 // srrd has installed the firewall rule for the OSPF API

	pathDoubted chan struct{} // capacity 1; see TestPath
	outages     outages
	isolated    atomic.Bool                 // see medium.Links.LANOnly
	withoutOSPF atomic.Bool                 // the peer links stand in for ospfd
	gateway     atomic.Pointer[lan.Gateway] // nil unless the peers are the medium

	listed chan listing // capacity 1; see noteListed

	// The loop owns these.
	applied    applied
	paths      paths
	remote     remoteRoutes
	records    instanceRecords
	prober     *prober
	targets    map[string]*targets // by service
	responses  *responses
	witnessed  witnessed
	foreign    foreignRoutes
	areaFaults areaFaults
	drains     drains
	forwarders forwarders
	tickler    tickler

	adjacenciesChanged chan struct{} // capacity 1; wakes watchTimers
	routersNeed        atomic.Int64  // the time that it has found; 0: none yet

	aborter     aborter
	listing     listing
	linkIDs     linkIDs
	alarms      subsystem.AlarmSet
	filterFault error       // why the OSPF API could not be closed again
	restored    restoration // the last one
}

// New closes the OSPF API to other hosts, and opens the drivers. It changes no address. Close must be called
// after an error, too.
func New(ctx context.Context, host subsystem.Host, opt Options) (n *Network, err error) {
	c := host.Config().Config
	n = &Network{host: host, opt: opt, prober: newProber(), linkIDs: linkIDs{}, vty: vty.New(vty.Options{RunDir: c.Routing.VTY})}
	n.responses = openResponses(c.Paths.State, c.Cluster, host.Log)
	n.pathDoubted = make(chan struct{}, 1)
	n.listed = make(chan listing, 1)
	n.adjacenciesChanged = make(chan struct{}, 1)
	n.tickler = tickler{host: host, table: tickle.NewTable()}
	n.forwarders = forwarders{}
	n.endLeftoverForwarding(c)
	if err := n.installFilter(ctx); err != nil {
		return n, err
	}
	kernel, err := host.OpenAddresses()
	if err != nil {
		return n, fmt.Errorf("open the routing driver: %w", err)
	}
	n.driver = address.New(kernel, address.Options{Now: host.SinceBoot})
	n.lsdb = newLSDBCache(c, n.vty, newSigners(opt.Identity), host.Log)
	n.announcer = n.driver
	if c.Direct {
		n.medium = n.newPeers()
	} else {
		n.opaque = ospfmedium.New(ospfmedium.Options{
			Cluster: c.Cluster, RouterID: c.RouterID, Address: c.Medium.OSPFAPI, OpaqueType: c.Medium.OpaqueType, Signatures: n.signatures(c), Log: host.Log,
			Timeout: ospfapi.DefaultTimeout + c.Tolerance,
		})
		n.medium = n.opaque
		if c.Peers != nil {
			n.medium = &bothMedia{n: n, ospf: n.opaque, peers: n.newPeers(), merger: merge.New(c.RouterID)}
		}
		n.ospf = frr.New(frr.Options{
			RouterID: c.RouterID, VTY: n.vty, Addresses: n.driver, LSDB: n.lsdb.LSDB, Log: host.Log, Operator: operator{n},
		}, ospfConfig(c))
		n.announcer = n.ospf
	}
	n.hostRoutes = hostroute.New(n.announcer, n.vty, c.Routing.BGP, host.Log)
	n.hostRoutes.Tolerate(c.Tolerance)
	n.lan = lan.New(n.driver.Routes(n.hostRoutes), host.Interfaces, host.SinceBoot)
	n.lan.Tolerate(c.Tolerance)
	if c.Direct {
		n.lan.SetHeartbeat(c.Heartbeat)
	}
	n.announcer = n.lan
	return n, nil
}

// AddAnnouncer puts an announcer at the head of the chain. It must be called before Run.
func (n *Network) AddAnnouncer(wrap func(next routing.Announcer) routing.Announcer) {
	n.announcer = wrap(n.announcer)
}

func (n *Network) signatures(c *config.Config) ospfmedium.Signatures {
	return ospfmedium.Signatures{Mode: c.Medium.Signatures, Authority: n.opt.Identity}
}

// Prepare implements subsystem.Subsystem.
func (n *Network) Prepare(next *config.Config) (commit func(), err error) {
	previous := n.host.Config().Config
	signs := n.opaque != nil && next.Medium.Signatures != previous.Medium.Signatures
	signatures := n.signatures(next)
	if signs {
		if err := signatures.Check(); err != nil {
			return nil, err
		}
	}
	return func() {
		if signs {
			_ = n.opaque.SetSignatures(signatures) // checked above
		}
		if n.ospf != nil && hasNewAddress(previous, next) { // Nothing may start before ospfd knows of it.
			n.applied.ready = readiness{pending: true}
			n.host.Step(node.Ready{Pending: true})
		}
	}, nil
}

func hasNewAddress(previous, next *config.Config) bool {
	had := map[netip.Addr]bool{}
	for i := range previous.Services {
		for _, a := range previous.Services[i].Addresses {
			had[a] = true
		}
	}
	for i := range next.Services {
		if slices.ContainsFunc(next.Services[i].Addresses, func(a netip.Addr) bool { return !had[a] }) {
			return true
		}
	}
	return false
}

// Reconfigured implements subsystem.Subsystem.
func (n *Network) Reconfigured() {
	switch m := n.medium.(type) {
	case *peers.Medium:
		self, others := n.members()
		m.SetPeers(self.Address, others)
	case *bothMedia:
		m.configure()
	}
	n.configureProbes()
	n.remote.outdate()
	n.ospf.Configure(ospfConfig(n.host.Config().Config))
	n.opt.RouteAgain()
}

// Run implements subsystem.Subsystem. It returns when the medium has sent its last records.
func (n *Network) Run(ctx context.Context) {
	c := n.host.Config()
	if n.ospf != nil {
		go n.lsdb.run(ctx)
	}
	if !c.Direct {
		go n.watchTimers(ctx)
	}
	go n.announcer.Run(ctx, func() { n.host.Do(n.opt.RouteAgain) })
	go n.keepFilter(ctx, c.Medium)
	go n.testLinks(ctx)
	go n.watchUplinks(ctx)
	go n.watchSession(ctx)
	go n.listConnections(ctx)
	if err := n.medium.Run(ctx, func(e medium.Event) { n.handleMediumEvent(ctx, e) }); err != nil && ctx.Err() == nil {
		n.host.Log.Error("the medium failed permanently", "err", err)
		n.host.Send(node.Medium{Event: medium.Refused{Err: err}})
	}
}

// Flood publishes the records of this node. It is called in the loop.
func (n *Network) Flood(records []medium.Record) { n.medium.Set(records) }

// handleMediumEvent passes an event to the core and the announcers.
func (n *Network) handleMediumEvent(ctx context.Context, e medium.Event) {
	traceEvent(n.host.Log, e)
	n.sendMediumEvent(ctx, e)
	if _, merged := n.medium.(*bothMedia); !merged {
		n.followOSPFd(e)
	}
	switch e := e.(type) {
	case medium.Polled:
		n.lsdb.polling.Store(e.Err != nil)
	case medium.Links:
		n.noteOSPFd(e.WithoutOSPF != "")
		wake(n.adjacenciesChanged)
		if wasIsolated := n.isolated.Swap(e.LANOnly); wasIsolated && !e.LANOnly {
			n.lan.Repeat()
		}
	case medium.Down:
		n.noteOSPFd(false)
	case medium.Reachable:
		if !n.isolated.Load() { // otherwise it cannot know yet whether another node has taken over
			n.lan.Repeat()
		}
		if frrcheck.Closed(n.ospf.Areas()) { // see followAreas
			n.host.Do(n.opt.RouteAgain)
		}
	case medium.Seen:
		switch i := e.Record.Instance; {
		case i == nil || !i.Flags.Has(medium.OnLAN):
		case (i.LAN.CoAnnounces || i.Flags.Has(medium.Announced)) && e.Record.Author != n.host.Config().RouterID:
			n.lan.CoAnnounced(i.Addresses)
		case i.Flags.Has(medium.Announced):
		default:
			n.lan.Reclaim(i.Addresses)
		}
	}
}

// followOSPFd passes the start and the end of ospfd to its announcer.
func (n *Network) followOSPFd(e medium.Event) {
	switch e.(type) {
	case medium.Up: // A restarted ospfd must be told again to announce our addresses.
		n.ospf.OSPFdStarted()
		n.host.Do(n.opt.RouteAgain)
	case medium.Down:
		n.ospf.OSPFdStopped()
	}
}

// Tick implements subsystem.Subsystem.
func (n *Network) Tick(now time.Duration) {
	n.Renew()
	n.reportDoubts()
	n.judgeOSPFd(now)
	n.lsdb.poll()
	n.checkRemoteRoutes(now)
	n.stepProbes(now)
}

// raise sets the alarm of a subject from outside the loop. An empty text clears it.
func (n *Network) raise(code alarm.Code, subject, text string) {
	n.host.Raise(&n.alarms, string(code)+" "+subject, api.NewAlarm(code, api.Alarm{Text: text}))
}

// Alarms implements subsystem.Subsystem.
func (n *Network) Alarms() []subsystem.Alarm {
	return slices.Concat(n.filterAlarms(), n.restored.alarms(time.Now()), n.alarms.List(), n.prober.alarms.List(), n.foreign.alarms.List())
}

// VTY is the connection to FRR's daemons.
func (n *Network) VTY() *vty.Client { return n.vty }

// Release ends the announcers. With leave > 0, announced addresses stay for that long, for the next srrd.
func (n *Network) Release(leave time.Duration) error { return n.announcer.Close(leave) }

// Close removes the firewall rule, unless the daemon detaches.
func (n *Network) Close(ctx context.Context, detach bool) error {
	n.drains.stop()
	n.forwarders.close(ctx)
	n.responses.save()
	if !detach { // Leases run out while a restart waits for the disk.
		_ = n.responses.file.Wait(ctx) // a failure is logged
	}
	if n.filtering && !detach {
		return filter.Remove(ctx)
	}
	return nil
}
