package node_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// TestRandomAddresses adds, removes and moves addresses between services, one node at a time, while hosts, daemons
// and processes die. A running service never loses an address that its node still configures, and once all
// configurations are equal, each address is announced once.
func TestRandomAddresses(t *testing.T) { everySeed(t, addresses) }

// addressed is a cluster in which services share few addresses.
type addressed struct {
	*chaos
	pool  []netip.Addr
	since map[string]time.Duration // host, service and address → when it was announced
}

func addresses(seed int64) (why, out string) {
	c := &addressed{
		chaos: &chaos{world: newWorld(&strings.Builder{}), r: rand.New(rand.NewPCG(uint64(seed), 41)), units: map[string][]string{}},
		since: map[string]time.Duration{},
	}
	defer func() {
		if p := recover(); p != nil {
			why, out = fmt.Sprint("panic: ", p), c.out.String()
		}
	}()
	c.exact, c.routed = true, c.watch
	for i := range 2 + c.r.IntN(2) {
		c.addHost(fmt.Sprintf("n%d", i+1))
	}
	for i := range 6 {
		c.pool = append(c.pool, netip.AddrFrom4([4]byte{10, 71, 100, byte(i + 1)}))
	}
	for i, name := range []string{"web", "app", "db"} {
		c.service(name, []string{"addresses=" + c.pool[i].String()})
		c.units[name] = []string{name}
	}
	c.command("boot")
	c.run(10 * time.Second)
	for range 20 + c.r.IntN(30) {
		c.run(time.Duration(5+c.r.IntN(pick(c.r, []int{100, 6000}))) * time.Millisecond)
		if c.r.IntN(3) > 0 {
			c.readdress(pick(c.r, c.names))
		} else {
			c.disturb()
		}
	}
	c.run(10 * time.Millisecond)
	c.equalize()
	c.mend()
	c.run(time.Minute)
	if len(c.bad) > 0 {
		return c.bad[0], c.out.String()
	}
	if why := c.unsettled(); why != "" {
		return why, c.out.String()
	}
	return c.unannounced(), c.out.String()
}

// watch checks the address invariants. Two services may get the same address simultaneously on nodes that have not
// seen each other's records; one must then lose it at once.
func (c *addressed) watch(h *host, name string, now []netip.Addr, r node.WantRoute) {
	was := h.announced[name]
	for _, a := range was {
		if r.Announce && slices.Contains(r.Addresses, a) && !slices.Contains(now, a) && c.now() > c.since[fmt.Sprint(h.name, name, a)]+2*floodDelay {
			c.bad = append(c.bad, fmt.Sprintf("%s %s takes %s away from %s, which runs", c.clock(), h.name, a, name))
		}
	}
	for _, a := range now {
		if slices.Contains(was, a) {
			continue
		}
		c.since[fmt.Sprint(h.name, name, a)] = c.now()
		for _, other := range c.names {
			if o := c.hosts[other]; o != h && c.sees(h, o) && slices.Contains(o.announced[name], a) {
				c.bad = append(c.bad, fmt.Sprintf("%s %s announces %s for %s while %s does", c.clock(), h.name, a, name, other))
			}
		}
	}
}

// readdress gives a service other addresses on a host, as a reload does: none that another
// service has there, or announces.
func (c *addressed) readdress(host string) {
	h, name := c.hosts[host], pick(c.r, sortedUnits(c.units))
	if h.core == nil {
		return
	}
	s := c.specs[host][name]
	var list []netip.Addr
	for _, a := range c.pool {
		has := slices.Contains(s.Addresses, a)
		if c.r.IntN(3) == 0 && !c.elsewhere(host, name, a) && (has || h.core.Others().AnnouncedBy(name, a) == "") {
			has = !has
		}
		if has {
			list = append(list, a)
		}
	}
	if len(list) > 0 {
		c.configure(host, name, list)
	}
}

func (c *addressed) elsewhere(host, name string, a netip.Addr) bool {
	for other, s := range c.specs[host] {
		if other != name && slices.Contains(s.Addresses, a) {
			return true
		}
	}
	return false
}

func (c *addressed) configure(host, name string, list []netip.Addr) {
	s := c.specs[host][name]
	s.Addresses = list
	clear(s.Digest[:])
	for _, a := range list {
		s.Digest[a.As4()[3]] = 1
	}
	c.specs[host][name] = s
	fmt.Fprintf(c.out, "%s > %s has %v for %s\n", c.clock(), host, list, name)
	if c.hosts[host].core != nil {
		c.command("reload " + host)
	}
}

// disturb kills a part of the cluster, or moves a unit.
func (c *addressed) disturb() {
	h, name := c.hosts[pick(c.r, c.names)], pick(c.r, sortedUnits(c.units))
	line := pick(c.r, []string{
		"power-off " + h.name, "kill-srrd " + h.name, "die " + h.name + " " + name,
		"do " + h.name + " move " + name + " " + h.name, "do " + h.name + " restart " + name,
	})
	for _, other := range c.names { // no node remembers the announcements of two dead ones
		switch o := c.hosts[other]; {
		case !o.on:
			line = "boot " + other
		case o.core == nil:
			line = "start-srrd " + other
		}
	}
	fmt.Fprintf(c.out, "%s > %s\n", c.clock(), line)
	c.command(line)
}

// equalize gives all hosts the addresses that the first one has.
func (c *addressed) equalize() {
	for _, host := range c.names[1:] {
		for _, name := range sortedUnits(c.units) {
			c.configure(host, name, c.specs[c.names[0]][name].Addresses)
		}
		c.run(10 * time.Millisecond)
	}
}

// unannounced says which address is not announced where its service runs.
func (c *addressed) unannounced() string {
	for _, name := range sortedUnits(c.units) {
		for _, host := range c.names {
			h := c.hosts[host]
			want := c.specs[host][name].Addresses
			if got := h.announced[name]; stateOf(h, name) == service.Started && !slices.Equal(got, want) {
				return fmt.Sprintf("%s announces %v of %v for %s\n%s", host, got, want, name, c.all())
			}
		}
	}
	return ""
}
