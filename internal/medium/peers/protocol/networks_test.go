package protocol

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/seedtest"
	"srr/internal/service"
)

// newSite boots servers with a bare address and a program in each network, and a group in the first two. links is on how
// many networks they are peers.
func newSite(t *testing.T, seed uint64, servers, links int, clients, preferred bool) *site {
	s := &site{world: newWorld(t, seed, servers)}
	s.links = links
	add := func(name, group string, network, host int) *service.Spec {
		s.specs = append(s.specs, service.Spec{
			Name: fmt.Sprint(name, network), Group: group, Critical: true, Addresses: []netip.Addr{addressIn(network, host)}, OnLAN: true,
			DeadAfter: 7 * time.Second,
		})
		return &s.specs[len(s.specs)-1]
	}
	for network := range networks {
		s.clients[network] = clients
		add("bare", "", network, 80)
		program := add("program", "", network, 81)
		for _, p := range []service.Primitive{service.Start, service.Stop} {
			program.Primitives[p], program.Timeout[p] = true, time.Minute
		}
	}
	add("firewall", "firewall", 0, 82)
	add("firewall", "firewall", 1, 82)
	s.boot(preferred)
	s.play(12*time.Second, nil)
	return s
}

// uses reports whether the unit of a service has an address in a network.
func (s *site) uses(spec *service.Spec, network int) bool {
	return slices.ContainsFunc(s.specs, func(o service.Spec) bool { return o.Unit() == spec.Unit() && networkOf(o.Addresses[0]) == network })
}

// outage is the failure of some ports of a network.
type outage struct {
	network   int
	servers   []*server
	unplugged bool
}

func (o *outage) set(failed bool) {
	for _, v := range o.servers {
		v.ports[o.network] = port{dead: failed, unplugged: failed && o.unplugged}
	}
}

func (o *outage) hits(id routerid.ID) bool {
	return slices.ContainsFunc(o.servers, func(v *server) bool { return v.id == id })
}

func (o *outage) String() string {
	return fmt.Sprintf("network %d loses %d ports from %s on, unplugged %t", o.network, len(o.servers), o.servers[0].id, o.unplugged)
}

// history records the holders of each service over time.
type history map[string][][]routerid.ID

func (h history) note(s *site) {
	for i := range s.specs {
		name, now := s.specs[i].Name, s.holders(&s.specs[i])
		if was := h[name]; was == nil || !slices.Equal(was[len(was)-1], now) {
			h[name] = append(was, now)
		}
	}
}

func (s *site) countStarts(name string) (count int) {
	for _, v := range s.servers {
		count += v.starts[name]
	}
	return count
}

// TestLossOfOneNetwork fails each time one port or one switch, and repairs it.
func TestLossOfOneNetwork(t *testing.T) {
	for seed := range seedtest.Count(*seeds / 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			links := 1 + (networks-1)*int(seed/2%2)
			s := newSite(t, seed, 2+int(seed%2), links, seed/4%3 != 0, seed/12%2 == 0)
			for range 3 {
				o := &outage{network: s.random.IntN(networks), servers: s.servers, unplugged: s.random.IntN(2) == 0}
				if k := s.random.IntN(len(s.servers) + 1); k < len(s.servers) {
					o.servers = s.servers[k : k+1]
				}
				s.play(time.Duration(s.random.IntN(1000))*time.Millisecond, nil)
				s.checkOutage(o)
			}
		})
	}
}

func (s *site) checkOutage(o *outage) {
	during, after, starts := history{}, history{}, map[string]int{}
	for _, spec := range s.specs {
		starts[spec.Name] = s.countStarts(spec.Name)
	}
	during.note(s)
	o.set(true)
	s.play(3600*time.Millisecond, func() { during.note(s) })
	for i := range s.specs {
		s.checkFailover(o, &s.specs[i], during[s.specs[i].Name])
	}
	quiet := history{}
	s.play(6*time.Second, func() { quiet.note(s) })
	o.set(false)
	s.play(12*time.Second, func() { after.note(s) })
	connected := s.links > 1 || o.network > 0
	for i := range s.specs {
		spec := &s.specs[i]
		steps := after[spec.Name]
		switch {
		case len(quiet[spec.Name]) > 1:
			s.t.Fatalf("%v: %s does not settle: %v", o, spec.Name, quiet[spec.Name])
		case len(steps[len(steps)-1]) != 1 || len(steps) > 5:
			s.t.Fatalf("%v: after the repair, %s is on %v", o, spec.Name, steps)
		case connected && !s.uses(spec, o.network) && (len(steps) > 1 || s.countStarts(spec.Name) != starts[spec.Name]):
			s.t.Fatalf("%v: %s has moved or was started again: %v", o, spec.Name, steps)
		}
	}
}

// checkFailover checks where a service is shortly after the outage has begun. steps are its holders since then.
func (s *site) checkFailover(o *outage, spec *service.Spec, steps [][]routerid.ID) {
	first, last := steps[0][0], steps[len(steps)-1]
	connected := s.links > 1 || o.network > 0
	witnessed := s.clients[o.network] || len(s.servers) > 2 || o.unplugged || !connected && spec.Group == ""
	bare := spec.Group == "" && !spec.Primitives[service.Start]
	served := slices.ContainsFunc(last, func(id routerid.ID) bool { return !o.hits(id) })
	switch {
	case !s.uses(spec, o.network):
		if len(steps) > 1 {
			s.t.Fatalf("%v: %s has no address there, and was on %v", o, spec.Name, steps)
		}
	case len(o.servers) > 1 && !connected: // every node is alone
	case len(o.servers) > 1, !o.hits(first), !witnessed && !bare: // no node is known to be better off
		if slices.ContainsFunc(steps, func(ids []routerid.ID) bool { return !slices.Contains(ids, first) }) {
			s.t.Fatalf("%v: %s has left %s: %v", o, spec.Name, first, steps)
		}
	case !served:
		s.t.Fatalf("%v: %s has not failed over: %v", o, spec.Name, steps)
	}
}

// A port that fails again and again costs one failover, and the service returns only when the port is stable.
func TestFlappingPort(t *testing.T) {
	s := newSite(t, 1, 2, networks, true, true)
	o, h := &outage{network: 1, servers: s.servers[:1]}, history{}
	for range 6 {
		o.set(true)
		s.play(4*time.Second, func() { h.note(s) })
		o.set(false)
		s.play(2*time.Second, func() { h.note(s) })
	}
	s.play(5*time.Second, func() { h.note(s) })
	steps := slices.DeleteFunc(h["program1"], func(ids []routerid.ID) bool { return ids == nil })
	if got := fmt.Sprint(steps); got != "[[0.0.0.11] [0.0.0.12] [0.0.0.11]]" {
		t.Errorf("the holders were %s", got)
	}
}

func TestGroupMovesOnlyForMoreLinks(t *testing.T) {
	s := newSite(t, 1, 2, networks, true, true)
	first, second := s.servers[0], s.servers[1]
	for _, step := range []struct {
		server  *server
		network int
		failed  bool
		holder  *server
	}{
		{second, 0, true, first},
		{first, 1, true, first}, // each node lacks one link
		{first, 0, true, first}, // no host responds in that network, so nothing shows whose port is dead
		{second, 0, false, second},
		{first, 0, false, second},
		{second, 0, true, second}, // no failback to a node that lacks a link
		{first, 1, false, first},
	} {
		step.server.ports[step.network].dead = step.failed
		s.play(10*time.Second, nil)
		for i := range s.specs {
			if spec := &s.specs[i]; spec.Group != "" && !slices.Equal(s.holders(spec), []routerid.ID{step.holder.id}) {
				t.Fatalf("after port %d of %s has failed (%t), %s is on %v", step.network, step.server.id, step.failed, spec.Name, s.holders(spec))
			}
		}
	}
}

// trace returns the holders of a service over a period.
func (s *site) trace(name string, length time.Duration) string {
	h := history{}
	h.note(s)
	s.play(length, func() { h.note(s) })
	return fmt.Sprint(h[name])
}

// The servers of these cases are peers only in the first network, where their group has one of its addresses.
func TestIsolatedGroup(t *testing.T) {
	t.Run("it stays if the switch fails", func(t *testing.T) {
		s := newSite(t, 1, 2, 1, true, true)
		(&outage{network: 0, servers: s.servers, unplugged: true}).set(true)
		if got := s.trace("firewall1", 20*time.Second); got != "[[0.0.0.11]]" {
			t.Errorf("the holders were %s", got)
		}
	})
	t.Run("it returns if the successor dies", func(t *testing.T) {
		s := newSite(t, 1, 2, 1, true, true)
		(&outage{network: 0, servers: s.servers[:1], unplugged: true}).set(true)
		if got := s.trace("firewall1", 20*time.Second); got != "[[0.0.0.11] [0.0.0.12]]" {
			t.Errorf("the holders were %s", got)
		}
		s.powerOff(s.servers[1])
		if got := s.trace("firewall1", 5*time.Second); got != "[[] [0.0.0.11]]" {
			t.Errorf("after the loss of the successor, the holders were %s", got)
		}
	})
}

func TestNoFailbackToADeadPortAfterARestart(t *testing.T) {
	s := &site{world: newTolerantWorld(t, 1, 2, 10*time.Second), clients: [networks]bool{1: true}}
	s.links = 1
	s.specs = []service.Spec{{Name: "web", Critical: true, Addresses: []netip.Addr{addressIn(1, 80)}, OnLAN: true, Group: "g", DeadAfter: time.Minute}}
	s.boot(true)
	s.play(30*time.Second, nil)
	s.servers[0].ports[1].dead = true
	s.play(30*time.Second, nil)
	s.servers[0] = s.newServer(0)
	if got := s.trace("web", 40*time.Second); got != "[[0.0.0.12]]" {
		t.Errorf("the holders were %s", got)
	}
}

func TestCoAnnouncerKeepsTheAddressInAFailover(t *testing.T) {
	s := newSite(t, 1, 2, 1, false, true)
	s.servers[0].ports[1].dead = true
	s.play(10*time.Second, nil)
	s.powerOff(s.servers[0])
	if got := s.trace("bare1", 10*time.Second); got != "[[0.0.0.12]]" {
		t.Errorf("the holders were %s", got)
	}
}

func TestSplitOutlastsARestartOfTheStandby(t *testing.T) {
	s := newSite(t, 1, 2, 1, false, true)
	s.servers[0].ports[1].dead = true
	s.play(10*time.Second, nil)
	s.servers[1] = s.newServer(1)
	if got := s.trace("bare1", 10*time.Second); got != "[[0.0.0.11] [0.0.0.11 0.0.0.12]]" {
		t.Errorf("the holders were %s", got)
	}
}
