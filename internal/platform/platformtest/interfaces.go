package platformtest

import (
	"cmp"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"srr/internal/base/subnet"
	"srr/internal/routing"
	"srr/internal/routing/lan"
)

// interfaces implements lan.Kernel.
type interfaces struct{ process *Process }

func (i interfaces) Interfaces() ([]net.Interface, error) {
	defer i.process.lock()()
	all := []net.Interface{{Index: loopbackIndex, Name: "lo", Flags: net.FlagUp | net.FlagRunning | net.FlagLoopback}}
	for _, l := range i.process.host.links {
		flags := net.FlagUp | net.FlagBroadcast
		if l.state != Unplugged {
			flags |= net.FlagRunning
		}
		all = append(all, net.Interface{Index: l.index, Name: l.Name, HardwareAddr: l.mac[:], Flags: flags})
	}
	return all, nil
}

func (i interfaces) Subnets() ([]subnet.Connected, error) {
	defer i.process.lock()()
	h := i.process.host
	all := []subnet.Connected{{Interface: "lo", Addr: netip.MustParseAddr("127.0.0.1"), Subnet: netip.MustParsePrefix("127.0.0.0/8")}}
	for _, l := range h.links {
		for _, own := range l.addresses {
			all = append(all, subnet.Connected{Interface: l.Name, Addr: own.Addr(), Subnet: own.Masked(), NoCarrier: l.state == Unplugged})
		}
	}
	for addr, a := range i.process.kernel.assigned {
		c := subnet.Connected{Interface: "lo", Addr: addr, HasLifetime: true, Protocol: routing.KernelProtocol}
		c.Subnet = netip.PrefixFrom(addr, cmp.Or(a.place.Bits, addr.BitLen())).Masked()
		if l := h.linkByIndex(a.place.Index); l != nil {
			c.Interface = l.Name
			c.NoCarrier = l.state == Unplugged
		}
		all = append(all, c)
	}
	return all, nil
}

func (h *Host) linkByIndex(index int) *Link {
	if at := slices.IndexFunc(h.links, func(l *Link) bool { return l.index == index }); at >= 0 {
		return h.links[at]
	}
	return nil
}

func (i interfaces) DefaultRoutes(family int) ([]netlink.Route, error) {
	defer i.process.lock()()
	h := i.process.host
	for _, l := range h.links {
		if _, onLink := l.addressFor(h.gateway); onLink && family == netlink.FAMILY_V4 {
			return []netlink.Route{{LinkIndex: l.index, Gw: h.gateway.AsSlice()}}, nil
		}
	}
	return nil, nil
}

func (i interfaces) OutsideRoute(from netip.Addr) ([]netlink.Route, error) {
	if from.Is6() {
		return nil, nil
	}
	return i.DefaultRoutes(netlink.FAMILY_V4)
}

func (i interfaces) HasRouter(int) bool {
	defer i.process.lock()()
	h := i.process.host
	for _, router := range append(slices.Collect(maps.Values(h.policy)), h.gateway) {
		for _, l := range h.links {
			if _, onLink := l.addressFor(router); onLink && l.state != Unplugged {
				return true
			}
		}
	}
	return false
}

// Routes omits those without a gateway.
func (i interfaces) Routes(family int) ([]netlink.Route, error) { return i.DefaultRoutes(family) }

func (i interfaces) Neighbors(index, _ int) (all []netlink.Neigh, _ error) {
	defer i.process.lock()()
	for key, n := range i.process.kernel.neighbors {
		isSelected := index == 0 || index == key.link.index
		if isSelected && !n.confirmed.IsZero() {
			all = append(all, netlink.Neigh{
				LinkIndex:    key.link.index,
				IP:           key.addr.AsSlice(),
				HardwareAddr: slices.Clone(n.mac[:]),
				State:        netlink.NUD_REACHABLE,
				Confirmed:    uint32(time.Since(n.confirmed) / (10 * time.Millisecond)),
			})
		}
	}
	return all, nil
}

func (k *kernel) setting(name, key string) string { return cmp.Or(k.sysctls[name+"."+key], "0") }

func (i interfaces) Setting(_, name, key string) string {
	defer i.process.lock()()
	return i.process.kernel.setting(name, key)
}

func (i interfaces) Configure(name, key, value string) error {
	defer i.process.lock()()
	if !i.process.dead {
		i.process.kernel.sysctls[name+"."+key] = value
	}
	return nil
}

// packetSocket implements lan.Packets.
type packetSocket struct {
	process *Process
	receive func(lan.Frame)
	queue   []lan.Frame
	arrived signal
	closed  bool
}

func (i interfaces) OpenPackets(lock sync.Locker, receive func(lan.Frame)) (lan.Packets, error) {
	p := i.process
	defer p.lock()()
	if p.dead {
		return nil, errKilled
	}
	s := &packetSocket{process: p, receive: receive}
	p.sockets[s] = true
	p.kernel.packets[s] = true
	go func() {
		for s.awaitFrame() {
			lock.Lock()
			s.CatchUp()
			lock.Unlock()
		}
	}()
	return s, nil
}

func (s *packetSocket) enqueue(f lan.Frame) {
	s.queue = append(s.queue, f)
	s.arrived.broadcast()
}

// awaitFrame returns false when the socket is closed.
func (s *packetSocket) awaitFrame() bool {
	defer s.process.lock()()
	for len(s.queue) == 0 && !s.closed {
		s.process.host.world.await(&s.arrived, time.Time{})
	}
	return !s.closed
}

func (s *packetSocket) CatchUp() {
	unlock := s.process.lock()
	frames := s.queue
	s.queue = nil
	unlock()
	for _, f := range frames {
		s.receive(f)
	}
}

func (s *packetSocket) Send(f lan.Frame) {
	defer s.process.lock()()
	h := s.process.host
	if l := h.linkByIndex(f.Index); l != nil && !s.closed && f.Protocol == unix.ETH_P_ARP {
		h.countRequest("ARP")
		l.sendARP(f.Peer, slices.Clone(f.Payload))
	}
}

func (s *packetSocket) Close() error {
	defer s.process.lock()()
	s.close()
	return nil
}

func (s *packetSocket) close() {
	s.closed = true
	delete(s.process.sockets, s)
	delete(s.process.kernel.packets, s)
	s.arrived.broadcast()
}
