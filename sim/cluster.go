package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"srr/sim/script"
)

// cluster is the setup that a seed generates: a network topology, hosts, and their services.
type cluster struct {
	lines    []string
	hosts    []string
	routers  []string
	links    []link
	services []definition
	slow     bool // hellos only, with OSPF's default timers
	reports  bool // evidence is confirmed regularly, which costs too much to do in every run
}

type link struct {
	name    string
	lan     bool
	members []string
}

type definition struct {
	name     string
	unit     string
	hosts    []string
	needs    string // its dependency, or ""
	resource bool
	check    bool
	anycast  int // the minimum; 0: a singleton
	line     int // index of the script line that defines it
}

func (d *definition) runsOn(h string) bool { return slices.Contains(d.hosts, h) }

// reportingShare is the inverse share of clusters in which evidence is confirmed regularly, and can go stale.
const reportingShare = 16

func newCluster(seed uint64) *cluster {
	c := &cluster{reports: seed%reportingShare == 0}
	r := script.Stream(seed, "cluster")
	c.timers(r)
	c.tolerate(script.Stream(seed, "tolerance"))
	hosts, services := size(r)
	c.network(r, hosts)
	c.define(script.Stream(seed, "services"), services)
	c.floating(script.Stream(seed, "floating"))
	c.overlap(script.Stream(seed, "overlap"))
	c.strict(script.Stream(seed, "strict"))
	c.reconcile(script.Stream(seed, "reconcile"))
	c.anycast(script.Stream(seed, "anycast"))
	c.avoid(script.Stream(seed, "avoid"))
	c.guard(script.Stream(seed, "guard"))
	c.say("boot")
	return c
}

// reconcile makes `publish` periodic for one service, in half of the clusters.
func (c *cluster) reconcile(r *rand.Rand) {
	if r.IntN(2) == 0 {
		c.lines[pick(r, c.services).line] += " publish-every=90s"
	}
}

// floating gives half of the addresses without an agent a check that ranks their nodes.
func (c *cluster) floating(r *rand.Rand) {
	for i := range c.services {
		d := &c.services[i]
		if !strings.Contains(c.lines[d.line], " address-only") || r.IntN(2) == 0 {
			continue
		}
		d.check = true
		c.lines[d.line] = strings.Replace(c.lines[d.line], "address-only", pick(r, []string{"standby-check", "trial-check", "required-check"}), 1)
		if r.IntN(4) == 0 {
			c.lines[d.line] += " failback-delay=5s"
		}
	}
}

// guard gives half of the strict groups an address that follows a program which runs on every node.
func (c *cluster) guard(r *rand.Rand) {
	k := slices.IndexFunc(c.services, func(d definition) bool { return d.unit == "vault" })
	if k < 0 || r.IntN(2) == 0 {
		return
	}
	disk := c.services[k]
	_, placement, _ := strings.Cut(c.lines[disk.line], "group=vault")
	d := definition{name: "clone", unit: "vault", hosts: disk.hosts, check: true}
	c.add(d, " strict critical "+pick(r, []string{"standby-check", "required-check"})+" group=vault", placement)
}

// overlap enables overlapping moves for most eligible units, in a quarter of the clusters. Connections outlast the
// shorter drain time, but not the longer one. Occasionally one host is configured differently.
func (c *cluster) overlap(r *rand.Rand) {
	if r.IntN(4) > 0 {
		return
	}
	for _, u := range c.units() {
		members := slices.DeleteFunc(slices.Clone(c.services), func(d definition) bool { return d.unit != u })
		held := func(d definition) bool { return d.resource || strings.Contains(c.lines[d.line], " verified") }
		if slices.ContainsFunc(members, held) || r.IntN(4) == 0 {
			continue
		}
		options := " overlap=" + pick(r, []string{"0s", "0s", "2s", "30s"})
		if r.IntN(4) == 0 {
			options += " no-overlap=" + pick(r, members[0].hosts)
		}
		for _, d := range members {
			c.lines[d.line] += options
		}
	}
}

// strict gives a third of the clusters three voters and strict services.
func (c *cluster) strict(r *rand.Rand) {
	if len(c.hosts) < 3 || r.IntN(3) > 0 {
		return
	}
	voters := slices.Clone(c.hosts)
	r.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	seconds := 2 + r.IntN(14)
	timing := fmt.Sprintf("lease=%ds", seconds)
	if seconds%2 == 1 {
		timing = fmt.Sprintf("stop-time=%ds", seconds/2)
	}
	c.say("quorum %s %s", strings.Join(voters[:3], " "), timing)
	for i := range 1 + r.IntN(3) {
		hosts, options := c.placement(r)
		d := definition{name: fmt.Sprintf("db%d", i+1), hosts: hosts}
		d.unit = d.name
		flags := " strict"
		if r.IntN(3) == 0 {
			d.resource, flags = true, " resource strict"
		}
		c.add(d, flags+more(r, &d), options)
	}
	if r.IntN(2) == 0 { // a service with its disk, which is strict only through its group
		hosts, options := c.placement(r)
		c.add(definition{name: "disk", unit: "vault", hosts: hosts, resource: true}, " resource critical group=vault", options)
		c.add(definition{name: "db", unit: "vault", hosts: hosts, needs: "disk"}, " strict critical group=vault deps=disk", options)
	}
}

func (c *cluster) say(format string, args ...any) {
	c.lines = append(c.lines, fmt.Sprintf(format, args...))
}

// size is the standard mix: a median of 5 hosts and 10 services, one run in a
// hundred is large (as many have 9 to 24 hosts as have 24 to 64), and one of fifty large
// ones has up to a thousand services.
func size(r *rand.Rand) (hosts, services int) {
	if r.IntN(100) != 0 {
		return 2 + r.IntN(7), 3 + r.IntN(15)
	}
	most := r.IntN(maxHosts - 8)
	hosts, services = int(math.Round(9*math.Pow(maxHosts/9.0, float64(most)/(maxHosts-9)))), 20+r.IntN(80)
	if r.IntN(50) == 49 {
		hosts, services = 9+most, 200+r.IntN(maxServices-199)
	}
	return hosts, services
}

// Limits of a run.
const (
	maxHosts    = 64
	maxServices = 1000
)

func (c *cluster) timers(r *rand.Rand) {
	switch r.IntN(5) {
	case 0:
		c.slow = true
		c.say("timers hello=10s dead=40s")
	case 1:
		c.say("timers hello=1s dead=4s")
	case 2:
		c.say("timers hello=1s dead=4s bfd=150ms retransmit=1s")
	default:
		c.say("timers hello=1s dead=4s bfd=350ms")
	}
}

// tolerate gives a third of the clusters a tolerance. Most of them get OSPF timers that fit it.
func (c *cluster) tolerate(r *rand.Rand) {
	if r.IntN(3) > 0 {
		return
	}
	seconds := pick(r, []int{2, 3, 8, 20})
	if !c.slow && r.IntN(4) > 0 {
		c.lines[0] = fmt.Sprintf("timers hello=1s dead=%ds", seconds+2)
	}
	c.say("tolerance %ds", seconds)
}

// network makes one to four sites. Each has a LAN with one or two routers, or
// point-to-point links to its hosts; the routers form a ring, with some chords.
func (c *cluster) network(r *rand.Rand, hosts int) {
	sites := min(1+r.IntN(4), hosts)
	for i := range hosts {
		c.hosts = append(c.hosts, fmt.Sprintf("n%d", i+1))
	}
	perSite := make([][]string, sites)
	for i, h := range c.hosts {
		perSite[i%sites] = append(perSite[i%sites], h)
	}
	drawn := c.drawSites(r, perSite)
	c.say("router %s", strings.Join(c.routers, " "))
	reports := " reports=once"
	if c.reports {
		reports = ""
	}
	for _, h := range c.hosts {
		c.say("host %s%s%s", h, hostOptions(r), reports)
	}
	c.links = append(c.links, drawn...)
	for i := range c.routers[1:] {
		c.link("core%d", c.routers[i], c.routers[i+1])
	}
	if n := len(c.routers); n > 2 {
		c.link("core%d", c.routers[n-1], c.routers[0])
	}
	for _, l := range c.links {
		kind := "link"
		if l.lan {
			kind = "lan"
		}
		c.say("%s %s %s", kind, l.name, strings.Join(l.members, " "))
	}
}

func (c *cluster) drawSites(r *rand.Rand, sites [][]string) (links []link) {
	for i, hosts := range sites {
		var routers []string
		for range 1 + r.IntN(2) {
			name := fmt.Sprintf("r%d", len(c.routers)+1)
			c.routers, routers = append(c.routers, name), append(routers, name)
		}
		if r.IntN(3) > 0 {
			links = append(links, link{fmt.Sprintf("lan%d", i+1), true, append(routers, hosts...)})
			continue
		}
		for _, h := range hosts {
			for k, router := range routers {
				links = append(links, link{fmt.Sprintf("%s-%d", h, k+1), false, []string{router, h}})
			}
		}
	}
	return links
}

func (c *cluster) link(format string, a, b string) {
	c.links = append(c.links, link{fmt.Sprintf(format, len(c.links)), false, []string{a, b}})
}

func hostOptions(r *rand.Rand) string {
	s := ""
	if r.IntN(3) == 0 {
		s += fmt.Sprintf(" drift=%d", drift(r))
	}
	if r.IntN(4) == 0 {
		s += fmt.Sprintf(" wall=%dm", r.IntN(240)-120)
	}
	return s
}

// drift draws a clock's rate error in ppm: usually that of a quartz, and in one case of four that of an unsynchronised
// virtual machine (D35).
func drift(r *rand.Rand) int {
	ppm := r.IntN(1001) - 500
	if r.IntN(4) == 0 {
		ppm *= script.MaxDrift / 500
	}
	return ppm
}

// define makes services: alone, or in groups with dependencies and critical members.
func (c *cluster) define(r *rand.Rand, n int) {
	for len(c.services) < n {
		if r.IntN(3) == 0 {
			c.group(r, 2+r.IntN(3))
		} else {
			c.single(r)
		}
	}
}

// maxPartners bounds the hosts of a large cluster on which a service is configured.
const maxPartners = 8

// placement draws the hosts of a unit and their preferences.
func (c *cluster) placement(r *rand.Rand) (hosts []string, options string) {
	hosts = slices.Clone(c.hosts)
	if n := len(hosts); n > maxPartners || n > 2 && r.IntN(3) == 0 {
		r.Shuffle(n, func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
		hosts = hosts[:2+r.IntN(min(n, maxPartners)-2)]
		slices.Sort(hosts)
		options = " on=" + strings.Join(hosts, ",")
	}
	if r.IntN(2) == 0 {
		var ps []string
		for _, h := range hosts {
			ps = append(ps, fmt.Sprintf("%s:%d", h, 100*(1+r.IntN(3))))
		}
		options += " pref=" + strings.Join(ps, ",")
	}
	return hosts, options
}

func (c *cluster) add(d definition, flags, options string) {
	d.line = len(c.lines)
	c.services = append(c.services, d)
	c.say("service %s%s%s", d.name, flags, options)
}

func (c *cluster) single(r *rand.Rand) {
	hosts, options := c.placement(r)
	d := definition{name: fmt.Sprintf("s%d", len(c.services)+1), hosts: hosts}
	d.unit = d.name
	flags := ""
	switch r.IntN(5) {
	case 0:
		d.resource, flags = true, " resource"
	case 1:
		flags = " verified"
	case 2:
		flags = " address-only"
	}
	if flags != " address-only" {
		flags += more(r, &d)
	}
	if r.IntN(8) == 0 {
		options += " differs=" + c.hosts[r.IntN(len(c.hosts))]
	}
	c.add(d, flags, options)
}

// more draws the flags that apply to any service with processes.
func more(r *rand.Rand, d *definition) (flags string) {
	if r.IntN(2) == 0 {
		d.check = true
		flags += " check"
	}
	if r.IntN(6) == 0 {
		flags += " joins"
	}
	if r.IntN(6) == 0 {
		flags += " no-restart"
	}
	if r.IntN(6) == 0 && !d.resource {
		flags += " keep=10s"
	}
	return flags
}

func (c *cluster) group(r *rand.Rand, n int) {
	hosts, options := c.placement(r)
	unit := fmt.Sprintf("g%d", len(c.services)+1)
	var names []string
	for i := range n {
		d := definition{name: fmt.Sprintf("s%d", len(c.services)+1), unit: unit, hosts: hosts}
		flags, deps := " group="+unit, ""
		d.resource = i == 0 && r.IntN(2) == 0
		if d.resource {
			flags = " resource" + flags
		}
		// The dependencies of a critical member are critical; each member depends on the earlier ones.
		if i == 0 || i < n-1 {
			flags += " critical"
		}
		if i > 0 && r.IntN(3) > 0 {
			d.needs = names[r.IntN(i)]
			deps = " deps=" + d.needs
		}
		flags += more(r, &d)
		names = append(names, d.name)
		c.add(d, flags, deps+options)
	}
}

// units returns the names of all units.
func (c *cluster) units() []string {
	var us []string
	for _, s := range c.services {
		if !slices.Contains(us, s.unit) {
			us = append(us, s.unit)
		}
	}
	return us
}

// anyOf returns one of the given hosts on which a unit is configured, or "".
func (c *cluster) anyOf(unit string, hosts []string) string {
	for _, s := range c.services {
		if s.unit != unit {
			continue
		}
		for _, h := range hosts {
			if s.runsOn(h) {
				return h
			}
		}
	}
	return ""
}
