package lan

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/routing"
	"srr/internal/routing/linkwatch"
)

// tableEvery limits how often the kernel's neighbor table is read for a link that is in doubt.
const tableEvery = 30 * time.Second

// monitor is a watch with what the announcer remembers of it.
type monitor struct {
	*linkwatch.Watch
	link     link
	reported map[routerid.ID]linkwatch.State // by holder, in the last Set
	tableAt  time.Duration                   // when the kernel's neighbor table was read; 0: never
}

// changed reports whether Set would return something new.
func (m *monitor) changed(now time.Duration) bool {
	for id, s := range m.reported {
		if m.State(now, id) != s {
			return true
		}
	}
	return m.needsTable(now)
}

func (m *monitor) needsTable(now time.Duration) bool {
	return m.tableAt == 0 || m.Doubts() && now >= m.tableAt+tableEvery
}

// fault describes a verdict; nil if there is none.
func (m *monitor) fault(s linkwatch.State) error {
	switch {
	case s.Dead:
		return fmt.Errorf("%s has carrier, but hosts on its LAN respond to other nodes and not to this one: check the switch port and its VLAN", m.link.name)
	case s.GatewayLost:
		return fmt.Errorf("the gateway %s does not respond on %s, while another node reaches its gateway: check the switch port and the uplink of the switch", m.Gateway.Target, m.link.name)
	}
	return nil
}

// watchedLink returns the interface on which an address is monitored. One that a service creates is not, since the
// standbys lack it.
func (a *Announcer) watchedLink(w routing.Want) (l link, is bool) {
	if !w.LAN.Is() || w.LAN.Created.Is || a.host == nil {
		return link{}, false
	}
	l, err := a.host.find(w.Addr, w.LAN)
	return l, err == nil
}

// assignWatches makes the watches match the wanted addresses. The lock is held.
func (a *Announcer) assignWatches(want []routing.Want) {
	all := map[int]*linkwatch.Assignment{}
	for _, w := range want {
		l, is := a.watchedLink(w)
		if !is {
			continue
		}
		if all[l.index] == nil {
			all[l.index] = &linkwatch.Assignment{Services: a.host.wanted, Own: a.host.addressesOf(l.name), Held: map[routerid.ID][]netip.Addr{}}
			if a.monitors[l.index] == nil {
				a.monitors[l.index] = &monitor{Watch: linkwatch.New(a.tolerance + a.slack)}
			}
			a.monitors[l.index].link = l
			all[l.index].OnOtherLink = func(m linkwatch.MAC) bool { return a.macs.onOtherLink(a.kernel, a.now(), l.index, m) }
		}
		include(all[l.index], w, a.host.subnetsOf(l.name, w))
	}
	maps.DeleteFunc(a.monitors, func(index int, _ *monitor) bool { return all[index] == nil })
	now := a.now()
	for index, next := range all {
		m := a.monitors[index]
		for _, addrs := range next.Held {
			slices.SortFunc(addrs, netip.Addr.Compare)
		}
		next.MAC = linkwatch.MAC(m.link.mac)
		next.Gateway = a.gatewayProbe(m.link, next.Subnets)
		if m.Assign(now, *next) {
			a.wakeUp()
		}
		if m.needsTable(now) {
			m.tableAt = now
			m.Recall(neighborTable(a.kernel, index))
		}
		m.reported = map[routerid.ID]linkwatch.State{}
	}
}

// include adds an address to an assignment.
func include(s *linkwatch.Assignment, w routing.Want, subnets []netip.Prefix) {
	for _, p := range subnets {
		if !slices.Contains(s.Subnets, p) {
			s.Subnets = append(s.Subnets, p)
		}
	}
	r := &w.Reports
	if r.Holder != 0 {
		s.Held[r.Holder] = append(s.Held[r.Holder], w.Addr)
	}
	s.Silent = s.Silent || r.Silent
	s.Heard = s.Heard || r.Heard
	s.GatewayHeard = s.GatewayHeard || r.GatewayHeard
	s.WasConnected = s.WasConnected || r.WasConnected
	s.Hints.Add(r.Neighbors[:]...)
}

// judge adds the evidence of its link to the state of an address. The lock is held.
func (a *Announcer) judge(w routing.Want, s *routing.State) {
	s.Carried = s.Unable == nil || !s.Lost
	name := cmp.Or(w.LAN.Interface, subnetOf(w).String())
	if l, is := a.watchedLink(w); is {
		m := a.monitors[l.index]
		state, known := m.reported[w.Reports.Holder]
		if !known {
			state = m.State(a.now(), w.Reports.Holder)
			m.reported[w.Reports.Holder] = state
		}
		s.Link.State, name = state, l.name
		if fault := m.fault(state); fault != nil && s.Unable == nil {
			s.Unable = fault
			s.Lost = true
		}
	}
	s.Link.Name = name
	if c := a.claims[w.Addr]; c != nil {
		s.Link.Contended = c.contended(a.now())
		if c.noteDoubt(a.now(), s.Link.Doubted) {
			a.wakeUp()
		}
	}
}

// ProbeLinks makes all watches probe now. Safe for concurrent use.
func (a *Announcer) ProbeLinks() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.monitors {
		m.Probe(a.now())
	}
	a.wakeUp()
}

// stepWatches sends the due probes, and returns the time of the next. The lock is held.
func (a *Announcer) stepWatches() (next time.Duration) {
	if len(a.monitors) == 0 {
		return never
	}
	indexes := slices.Sorted(maps.Keys(a.monitors))
	watches := make([]*linkwatch.Watch, len(indexes))
	for k, index := range indexes {
		watches[k] = a.monitors[index].Watch
	}
	next = a.budget.Step(a.now(), clock.Until(time.Second), watches, func(k int, p linkwatch.Probe) {
		f := request(a.monitors[indexes[k]].link.mac, p.Sender, p.Target)
		f.to = cmp.Or(mac(p.To), f.to)
		a.conn.send(indexes[k], f)
	})
	for _, m := range a.monitors {
		a.news = a.news || m.changed(a.now())
	}
	return next
}

// handlePacket handles any ARP packet or neighbor discovery message. The lock is held.
func (a *Announcer) handlePacket(index int, s linkwatch.Packet) {
	if a.host == nil || a.host.own[mac(s.MAC)] {
		return
	}
	a.noteOverlapPacket(index, s)
	now := a.now()
	if c := a.claims[s.Target]; c != nil && c.link.index == index && !s.Sender.IsValid() && c.probed(now) {
		a.news = true
		a.wakeUp()
	}
	if m := a.monitors[index]; m != nil {
		next := m.Next()
		m.Observe(now, s)
		if m.Next() != next || m.changed(now) {
			a.wakeUp()
		}
	}
}

// neighborTable returns the hosts that the kernel has resolved on an interface, the most recently confirmed first.
func neighborTable(k Tables, index int) (addrs []netip.Addr) {
	all, _ := k.Neighbors(index, netlink.FAMILY_ALL) // without the table, only observed hosts are probed
	slices.SortFunc(all, func(a, b netlink.Neigh) int { return cmp.Compare(a.Confirmed, b.Confirmed) })
	for _, n := range all {
		const resolved = netlink.NUD_REACHABLE | netlink.NUD_STALE | netlink.NUD_DELAY | netlink.NUD_PROBE
		if a, ok := netip.AddrFromSlice(n.IP); ok && n.State&resolved != 0 {
			addrs = append(addrs, a.Unmap())
		}
	}
	return addrs
}

// macTable caches the MAC addresses of the kernel's neighbor table, with their interfaces.
type macTable struct {
	readAt time.Duration
	links  map[linkwatch.MAC][]int
}

// macTableFor is how long the cache is valid. Any host can cause a lookup.
const macTableFor = 5 * time.Second

func (t *macTable) onOtherLink(k Tables, now time.Duration, index int, m linkwatch.MAC) bool {
	if t.links == nil || now >= t.readAt+macTableFor {
		all, _ := k.Neighbors(0, netlink.FAMILY_V4) // without the table, every reply counts
		*t = macTable{now, map[linkwatch.MAC][]int{}}
		for _, n := range all {
			if len(n.HardwareAddr) == len(m) {
				known := linkwatch.MAC(n.HardwareAddr)
				t.links[known] = append(t.links[known], n.LinkIndex)
			}
		}
	}
	return slices.ContainsFunc(t.links[m], func(other int) bool { return other != index })
}
