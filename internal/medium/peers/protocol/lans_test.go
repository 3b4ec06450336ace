package protocol

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/routing/linkwatch"
	"srr/internal/service"
)

// site is a world whose hosts have virtual IPs in several networks. It does what package lan and the kernels do.
type site struct {
	*world
	servers   []*server
	specs     []service.Spec
	services  map[netip.Addr]bool
	preferred bool           // earlier hosts have higher preferences
	clients   [networks]bool // whether the network has a host besides the servers
}

// server is a host with the core of srrd, and a watch on each network.
type server struct {
	*host
	node      *node.Node
	facts     []node.Input
	output    node.Output
	watches   [networks]*linkwatch.Watch
	routes    map[string]node.Route
	has       map[netip.Addr]bool
	budget    linkwatch.Budget
	waitingAt map[netip.Addr]time.Duration // since when it probes for an address that another server has
	starts    map[string]int
	calls     map[uint64]bool
}

const clientHost = 10

func addressIn(network, host int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 0, byte(network), byte(host)})
}

func networkOf(a netip.Addr) int { return int(a.As4()[2]) }

func (v *server) mac() linkwatch.MAC { return linkwatch.MAC{2, 0, 0, 0, 0, byte(v.id)} }

// boot starts srrd on all hosts.
func (s *site) boot(preferred bool) {
	s.carrier, s.services = true, map[netip.Addr]bool{}
	for _, spec := range s.specs {
		s.services[spec.Addresses[0]] = true
	}
	s.preferred = preferred
	for k := range s.hosts {
		s.servers = append(s.servers, s.newServer(k))
	}
}

// newServer starts srrd on a host, without any state.
func (s *site) newServer(k int) *server {
	h := s.hosts[k]
	s.start(h)
	v := &server{
		host: h, routes: map[string]node.Route{}, has: map[netip.Addr]bool{}, waitingAt: map[netip.Addr]time.Duration{},
		starts: map[string]int{}, calls: map[uint64]bool{},
	}
	h.told = func(e medium.Event) { v.facts = append(v.facts, node.Medium{Event: e}) }
	specs := slices.Clone(s.specs)
	for i := range specs {
		if s.preferred {
			specs[i].Preference = 200 - k
		}
	}
	v.node = node.New(clock(s.world), node.Options{
		Cluster: "main", Name: h.id.String(), RouterID: h.id, Direct: true, Seed: s.random.Uint64(), Tolerance: s.tolerance,
		Boot: medium.BootID{byte(h.id)}, Services: specs,
	})
	for network := range v.watches {
		v.watches[network] = linkwatch.New(s.tolerance)
	}
	return v
}

// powerOff removes a server for good.
func (s *site) powerOff(v *server) {
	for network := range v.ports {
		v.ports[network] = port{dead: true, unplugged: true}
	}
	v.on = false
	s.servers = slices.DeleteFunc(slices.Clone(s.servers), func(o *server) bool { return o == v })
}

// play runs the site, and calls check, which may be nil, after each step.
func (s *site) play(length time.Duration, check func()) {
	const step = 5 * time.Millisecond
	for end := s.now + length; s.now < end; s.run(step) {
		for _, v := range s.servers {
			s.decide(v)
			s.probe(v)
			s.route(v)
		}
		if check != nil {
			check()
		}
	}
}

// decide steps the core. Every primitive succeeds at once.
func (s *site) decide(v *server) {
	if v.facts == nil && s.now < v.node.Deadline() {
		return
	}
	v.node.Step(clock(s.world), v.facts...)
	v.facts, v.output = nil, v.node.Output()
	for _, spec := range s.specs {
		c, runs := v.output.Calls[spec.Name]
		if !runs || v.calls[c.ID] {
			continue
		}
		v.calls[c.ID] = true
		if c.Primitive == service.Start {
			v.starts[spec.Name]++
		}
		v.facts = append(v.facts, node.Done{Service: spec.Name, ID: c.ID, Result: service.Result{Outcome: service.OK, Verified: true}})
	}
	for _, spec := range s.specs {
		if want, due := v.output.Probes[spec.Name]; due {
			v.facts = append(v.facts, node.Probed{Service: spec.Name, ID: want.ID})
		}
	}
	v.core.Set(v.output.Records)
	v.due = true
	for network, watch := range v.watches {
		watch.Assign(s.now, s.assignment(v, network))
	}
}

func (s *site) assignment(v *server, network int) linkwatch.Assignment {
	a := linkwatch.Assignment{
		Subnets: []netip.Prefix{netip.PrefixFrom(addressIn(network, 0), 24)}, Own: []netip.Addr{addressIn(network, int(v.id))},
		Services: s.services, Held: map[routerid.ID][]netip.Addr{},
	}
	for _, spec := range s.specs {
		r := v.output.LANs[spec.Name]
		if networkOf(spec.Addresses[0]) != network {
			continue
		}
		if r.Holder != 0 {
			a.Held[r.Holder] = append(a.Held[r.Holder], spec.Addresses[0])
		}
		a.Silent = a.Silent || r.Silent != 0
		a.Heard = a.Heard || r.Heard != 0
		a.WasConnected = a.WasConnected || r.WasConnected != 0
		a.Hints.Add(r.Neighbors[:]...)
	}
	return a
}

// probe delivers the probes of a server, and their replies. A client is known only to the servers that it uses.
func (s *site) probe(v *server) {
	for network, watch := range v.watches {
		if s.reachesClient(v, network) && slices.ContainsFunc(s.specs, func(spec service.Spec) bool { return v.has[spec.Addresses[0]] }) {
			watch.Recall([]netip.Addr{addressIn(network, clientHost)})
		}
	}
	var sent [networks][]linkwatch.Probe
	untilTick := time.Second - (s.now+time.Duration(v.id)*317*time.Millisecond)%time.Second
	v.budget.Step(s.now, untilTick, v.watches[:], func(network int, p linkwatch.Probe) { sent[network] = append(sent[network], p) })
	for network, probes := range sent {
		for _, p := range probes {
			s.deliver(v, network, p)
		}
	}
}

func (s *site) reachesClient(v *server, network int) bool {
	return s.clients[network] && !v.ports[network].dead
}

func (s *site) deliver(v *server, network int, p linkwatch.Probe) {
	watch, client := v.watches[network], addressIn(network, clientHost)
	if p.Target == client && s.reachesClient(v, network) {
		watch.Observe(s.now, linkwatch.Packet{MAC: linkwatch.MAC{2, clientHost}, Sender: client, Reply: true, Direct: true})
	}
	for _, other := range s.servers {
		unicast := p.To != linkwatch.MAC{}
		if other == v || !share(v.host, other.host, network) || unicast && p.To != other.mac() {
			continue
		}
		other.watches[network].Observe(s.now, linkwatch.Packet{MAC: v.mac(), Sender: p.Sender, Target: p.Target, Direct: unicast})
		if other.has[p.Target] || p.Target == addressIn(network, int(other.id)) {
			watch.Observe(s.now, linkwatch.Packet{MAC: other.mac(), Sender: p.Target, Reply: true, Direct: true})
		}
	}
}

// contends reports whether a server has probed for an address long enough for its holder to notice.
func (s *site) contends(v *server, a netip.Addr) bool {
	return v.waitingAt[a] != 0 && s.now >= v.waitingAt[a]+600*time.Millisecond
}

// route applies the wanted addresses, and reports their state. An address is not taken while another host responds for it.
func (s *site) route(v *server) {
	for _, spec := range s.specs {
		a := spec.Addresses[0]
		network := networkOf(a)
		want, owned := v.output.Routes[spec.Name]
		want.Announce = want.Announce && len(want.Withheld) == 0
		free, probed := true, false
		for _, other := range s.servers {
			if other != v && share(v.host, other.host, network) {
				free = free && (v.has[a] || !other.has[a])
				probed = probed || s.contends(other, a)
			}
		}
		v.has[a] = want.Announce && free
		if !want.Announce || free {
			delete(v.waitingAt, a)
		} else if v.waitingAt[a] == 0 {
			v.waitingAt[a] = s.now
		}
		link := v.watches[network].State(s.now, v.output.LANs[spec.Name].Holder)
		// Package lan reports a lost carrier on a standby first.
		unplugged := v.ports[network].unplugged && (!v.has[a] || link.Silent)
		r := node.Route{
			Owned: owned, Announced: v.has[a], Unreached: link.Dead || unplugged, Carried: !unplugged,
			Unconfirmed: link.Unconfirmed, Contended: v.has[a] && probed || v.waitingAt[a] != 0,
		}
		if r.Unreached {
			r.LostLinks, r.Lost = 1<<network, 1
		}
		r.LAN.Silent.Include(0, link.Silent)
		r.LAN.Heard.Include(0, link.Heard)
		r.LAN.Split.Include(0, link.Split)
		r.LAN.WasConnected.Include(0, link.WasConnected)
		r.LAN.Neighbors = link.Neighbors
		if r != v.routes[spec.Name] {
			v.routes[spec.Name] = r
			v.facts = append(v.facts, node.Routed{Service: spec.Name, Route: r})
		}
	}
}

// holders returns the servers that have the address of a service.
func (s *site) holders(spec *service.Spec) (ids []routerid.ID) {
	for _, v := range s.servers {
		if v.has[spec.Addresses[0]] {
			ids = append(ids, v.id)
		}
	}
	return ids
}
