package lan

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/subnet"
	"srr/internal/routing"
	"srr/internal/routing/uplink"
)

// Gateway probes the host's default gateway, so that a node that reaches no peer can tell their failure from its own
// isolation. It uses ARP or neighbor discovery, which no firewall drops.
type Gateway struct {
	kernel    Kernel
	own       func() netip.Addr
	routed    bool
	isService func(netip.Addr) bool
	answered  func(netip.Addr)
	conn      *packetConn

	mu     sync.Mutex
	hop    nextHop
	readAt time.Time
	probes gatewayProbes // of hop
}

// gatewayProbes is the recent history of the probes.
type gatewayProbes struct {
	responded   bool
	unanswered  int       // since the last response
	since       time.Time // of the first of those
	missedAt    time.Time // when a probe was last found to be lost
	overheardAt time.Time // of the last reply to a probe of the link watch
	missed      int       // each within lossyFor of the one before
}

const (
	// silentProbes go unanswered, over silentFor at least, before the gateway counts as silent.
	silentProbes = 4
	silentFor    = 750 * time.Millisecond
	// replyWithin is how long a probe must have been unanswered to count as lost.
	replyWithin = 200 * time.Millisecond
	// A lost probe casts doubt on the link for doubtFor, and lossyProbes of them for lossyFor.
	doubtFor    = 3 * time.Second
	lossyProbes = 3
	lossyFor    = 20 * time.Second
	// deadAfter is the silence from which the gateway is at fault, and not the link.
	deadAfter = 10 * time.Second
)

func (g *Gateway) noteProbe() {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := &g.probes
	if p.unanswered == 0 {
		p.since = time.Now()
	} else if p.responded && time.Since(p.since) >= replyWithin {
		if time.Since(p.missedAt) > lossyFor {
			p.missed = 0
		}
		p.missed++
		p.missedAt = time.Now()
	}
	p.unanswered++
}

// responds returns Unknown unless a next hop is the one that is probed. g may be nil.
func (g *Gateway) responds(index int, gateway netip.Addr) uplink.Answer {
	if g == nil || !gateway.IsValid() || g.isService(gateway) {
		return uplink.Unknown
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch p := &g.probes; {
	case g.hop.index != index || g.hop.gateway != gateway:
		return uplink.Unknown
	case !p.responded && (!g.hop.sender.IsValid() || p.unanswered == 0): // some routers ignore a probe without a sender
		return uplink.Unknown
	case p.unanswered >= silentProbes && time.Since(p.since) >= silentFor:
		return uplink.No
	case p.responded:
		return uplink.Yes
	}
	return uplink.Pending
}

// Lossy reports whether the gateway has recently missed probes, but is not dead. g may be nil.
func (g *Gateway) Lossy() bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	p := &g.probes
	isDead := p.unanswered > 0 && time.Since(p.since) > deadAfter
	limit := doubtFor
	if p.missed >= lossyProbes {
		limit = lossyFor
	}
	return time.Since(p.missedAt) < limit && !isDead
}

// nextHop is the host's default gateway and the interface to it.
type nextHop struct {
	index           int        // of the interface
	gateway, sender netip.Addr // invalid: there is none
}

// routeRefresh is how often the routing table is read.
const routeRefresh = 5 * time.Second

// OpenGateway opens a prober for a node at an address. answered is called with the address of the gateway. On a host
// without one, the carrier of the node's own interface answers, with an invalid address.
//
// A routed host learns its routes from a daemon. Without them it is cut off although its router answers,
// so there the gateway is that of any route that it has at the moment.
//
// isService reports whether an address is that of a service. Such a gateway dies with its holder, and so proves nothing.
func OpenGateway(k Kernel, own func() netip.Addr, routed bool, isService func(netip.Addr) bool, answered func(netip.Addr)) (_ *Gateway, err error) {
	g := &Gateway{kernel: k, own: own, routed: routed, isService: isService, answered: answered}
	g.conn, err = openPacketConn(k, &g.mu, g.handleAssertion, nil)
	return g, err
}

// Ask sends one probe without waiting for the reply. Unless it is urgent, a recent reply to the link watch takes its place.
func (g *Gateway) Ask(urgent bool) {
	w := g.find()
	i, err := interfaceByIndex(g.kernel, w.index)
	switch {
	case err != nil || i.Flags&net.FlagRunning == 0:
	case !urgent && g.isWatched():
		g.answered(w.gateway)
	case w.gateway.IsValid() && len(i.HardwareAddr) == len(mac{}):
		if g.isService(w.sender) { // the interface has no other address, and this one may have moved since
			w.sender = netip.Addr{}
		}
		g.noteProbe()
		g.conn.send(w.index, request(mac(i.HardwareAddr), w.sender, w.gateway))
	default:
		g.answered(netip.Addr{})
	}
}

// isWatched reports whether the link watch has just had a reply. If that is overdue, its lost probes count here, too.
func (g *Gateway) isWatched() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := &g.probes
	if p.unanswered > 0 || p.overheardAt.IsZero() {
		return false
	}
	due := p.overheardAt.Add(time.Second)
	if time.Since(due) < replyWithin {
		return true
	}
	p.overheardAt = time.Time{}
	p.since = due
	p.unanswered = silentProbes / 2 // its probe, and the repetition
	return false
}

// handleAssertion is called with the lock held.
func (g *Gateway) handleAssertion(w assertion) {
	if w.addr == g.hop.gateway && w.index == g.hop.index && !g.isService(w.addr) {
		if g.probes.unanswered > 0 && time.Since(g.probes.since) > deadAfter { // an outage is no loss of single frames
			g.probes = gatewayProbes{}
		}
		if g.probes.unanswered == 0 && w.reply {
			g.probes.overheardAt = time.Now()
		}
		g.probes.responded = true
		g.probes.unanswered = 0
		g.answered(w.addr)
	}
}

// find returns the next hop, or the previous one if none is found: a link that goes down loses its routes.
func (g *Gateway) find() nextHop {
	g.mu.Lock()
	last, fresh := g.hop, time.Since(g.readAt) < routeRefresh
	g.mu.Unlock()
	if fresh && !g.routed && last.index != 0 {
		return last
	}
	w, err := findNextHop(g.kernel, g.own(), g.routed) // without the lock, so that replies are not delayed
	g.mu.Lock()
	defer g.mu.Unlock()
	g.readAt = time.Now()
	if err == nil && w != g.hop {
		g.hop = w
		g.probes = gatewayProbes{}
	}
	return g.hop
}

func findNextHop(k Kernel, own netip.Addr, routed bool) (nextHop, error) {
	host, err := k.Subnets()
	if err != nil {
		return nextHop{}, err
	}
	family := netlink.FAMILY_V4
	unspecified := netip.IPv4Unspecified()
	if own.Is6() {
		family = netlink.FAMILY_V6
		unspecified = netip.IPv6Unspecified()
	}
	for _, from := range []netip.Addr{unspecified, own} {
		routes, _ := k.OutsideRoute(from) // the table follows, also for a route of a service or a tunnel
		if w, ok := firstGateway(k, routes, host); ok {
			return w, nil
		}
	}
	routes, err := k.DefaultRoutes(family)
	if err != nil {
		return nextHop{}, fmt.Errorf("read the default route: %w", err)
	}
	if w, ok := firstGateway(k, routes, host); ok {
		return w, nil
	}
	if routed {
		routes, err = k.Routes(family)
		w, _ := firstGateway(k, routes, host)
		return w, err
	}
	at := slices.IndexFunc(host, func(c subnet.Connected) bool { return c.Addr == own })
	if at < 0 {
		return nextHop{}, fmt.Errorf("no interface has %s", own)
	}
	i, err := findInterface(k, func(i net.Interface) bool { return i.Name == host[at].Interface })
	if err != nil {
		return nextHop{}, err
	}
	return nextHop{index: i.Index}, nil
}

func firstGateway(k Kernel, routes []netlink.Route, host []subnet.Connected) (nextHop, bool) {
	for _, r := range routes {
		if len(r.MultiPath) > 0 {
			r.LinkIndex, r.Gw, r.Via = r.MultiPath[0].LinkIndex, r.MultiPath[0].Gw, r.MultiPath[0].Via
		}
		if via, ok := r.Via.(*netlink.Via); ok { // IPv4 through a neighbor of IPv6, as unnumbered BGP has it (RFC 8950)
			r.Gw = via.Addr
		}
		gateway, ok := netip.AddrFromSlice(r.Gw)
		if !ok || r.Protocol == routing.KernelProtocol { // a route of a service leaves with it
			continue
		}
		if i, err := interfaceByIndex(k, r.LinkIndex); err == nil {
			gateway = probeTarget(k, gateway.Unmap(), i.Index)
			return nextHop{index: i.Index, gateway: gateway, sender: senderFor(gateway, i.Name, host)}, true
		}
	}
	return nextHop{}, false
}

// unnumbered is the gateway that FRR makes up for routes of IPv4 through a neighbor of IPv6. It has a permanent entry
// with that neighbor's MAC address, and no host answers for it.
var unnumbered = netip.MustParseAddr("169.254.0.1")

// probeTarget returns the address at which a gateway can be probed.
func probeTarget(k Tables, gateway netip.Addr, index int) netip.Addr {
	if gateway != unnumbered {
		return gateway
	}
	all, _ := k.Neighbors(index, netlink.FAMILY_ALL) // on an error the gateway is probed as it is
	made := slices.IndexFunc(all, func(n netlink.Neigh) bool { return n.IP.Equal(gateway.AsSlice()) && n.State == netlink.NUD_PERMANENT })
	for _, n := range all {
		if a, ok := netip.AddrFromSlice(n.IP); ok && made >= 0 && a.Unmap().Is6() && a.IsLinkLocalUnicast() && slices.Equal(n.HardwareAddr, all[made].HardwareAddr) {
			return a
		}
	}
	return gateway
}

// senderFor returns the address from which a gateway is probed. It must be no service's: the gateway learns from each
// request where its sender is, also when the service has just moved. The kernel lists the oldest address of IPv4 first,
// but the newest of IPv6; there the permanent link-local one is taken.
func senderFor(gateway netip.Addr, name string, host []subnet.Connected) netip.Addr {
	for _, c := range host {
		if c.Interface == name && (gateway.Is4() && c.Subnet.Contains(gateway) || gateway.Is6() && c.Addr.Is6() && c.Addr.IsLinkLocalUnicast() && !c.HasLifetime) {
			return c.Addr
		}
	}
	return netip.Addr{}
}

// Close closes the sockets.
func (g *Gateway) Close() error { return g.conn.Close() }

// IsServiceAddr reports whether an address is that of a service. Safe for concurrent use.
func (a *Announcer) IsServiceAddr(addr netip.Addr) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.host != nil && a.host.wanted[addr]
}
