package property

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// Display creates a Screen for one srrd process.
type Display func() Screen

// Screen returns the status that a node currently shows. It tracks the age of evidence between calls.
type Screen func(*host.Host) *Status

// Status is the status that a node shows to operators.
type Status struct {
	Problems []string // those more severe than a notice
	Services map[string]Verdicts
}

// Verdicts are the verdicts on one service.
type Verdicts struct {
	Served, Protected Verdict
	// Expected means that a notice says srrd is restarting or joining, which operators expect to pass.
	Expected bool
}

// Verdict is green if it is yes, or not applicable.
type Verdict struct {
	Yes, Green   bool
	Node, Reason string
}

const (
	verdictsName = "S24 green means protected"
	// reportedWithin is how long beyond the detection time an outage may go unreported.
	reportedWithin = 10 * time.Second
	// restAfter is when all evidence has been sampled and flooded after the last change.
	restAfter = medium.ReportEvery + 30*time.Second
)

// verdicts is S24: the status that nodes show is true. An outage is reported, a service shown as protected fails over
// to the named node, and a healthy cluster is green. Computing a status is expensive, so it is sampled only at decisive
// moments.
type verdicts struct {
	*truth
	watch   *Watch
	screens map[*host.Host]*screen
	down    map[string]outage // by service
	planned bool              // a check of the outages is scheduled
	changed time.Duration     // when a command was given, or a srrd began or ended
	steps   int               // commands since the boot
	looks   int
	// successors are the hosts that first served each service since the loss of a host.
	successors map[string]*host.Host
}

type screen struct {
	core *node.Node
	show Screen
}

// outage records since when no host has served a service, and which one did last.
type outage struct {
	since time.Duration
	last  *host.Host
}

func newVerdicts(w *Watch, t *truth) *verdicts {
	p := &verdicts{truth: t, watch: w, screens: map[*host.Host]*screen{}, down: map[string]outage{}}
	w.onStep(p.step)
	return p
}

func (p *verdicts) now() time.Duration { return p.world.Queue.Now() }

func (p *verdicts) fail(format string, args ...any) {
	p.watch.Fail(p.now(), verdictsName, fmt.Sprintf(format, args...))
}

func (p *verdicts) status(h *host.Host) *Status {
	if p.anyHost(func(h *host.Host) bool { return h.Reports() == host.ReportsOnce }) {
		return p.watch.display()(h)
	}
	if s := p.screens[h]; s == nil || s.core != h.Core() {
		p.screens[h] = &screen{h.Core(), p.watch.display()}
	}
	return p.screens[h].show(h)
}

func (p *verdicts) anyHost(is func(*host.Host) bool) bool {
	return slices.ContainsFunc(p.world.Hosts, is)
}

// observer returns a responsive host that qualifies, another one each time; nil if there is none.
func (p *verdicts) observer(qualifies func(*host.Host) bool) *host.Host {
	p.looks++
	for k := range p.world.Hosts {
		if h := p.world.Hosts[(p.looks+k)%len(p.world.Hosts)]; h.Awake() && qualifies(h) {
			return h
		}
	}
	return nil
}

func (p *verdicts) see(e *host.Effect) string {
	switch e.Kind {
	case host.ProcessEnded, host.AddressWithdrawn:
		if _, known := p.down[e.Service]; !known && !p.answered(e.Service) {
			p.down[e.Service] = outage{e.At, e.Host}
			p.planOutages(p.world.Timers.Detect() + reportedWithin)
		}
	case host.ProcessBegan, host.AddressAnnounced:
		if !answers(e.Host, e.Service) {
			break
		}
		delete(p.down, e.Service)
		if p.successors != nil && p.successors[e.Service] == nil {
			p.successors[e.Service] = e.Host
		}
	case host.DaemonBegan, host.DaemonEnded:
		p.changed = e.At
	}
	return ""
}

// step is called before each command.
func (p *verdicts) step(s script.Step) {
	if len(p.world.Hosts) == 0 { // the cluster is being built
		if strings.TrimSpace(s.Text) == "boot" {
			p.watchHealthy()
		}
		return
	}
	p.steps++
	if name, off := strings.CutPrefix(s.Text, "power-off "); off && p.world.Host(name) != nil {
		p.beforeLoss(p.world.Host(name))
	}
	p.watchRest()
	p.changed = p.now()
}

// answers reports whether a host serves the clients of a service.
func answers(h *host.Host, name string) bool {
	s := h.Spec(name)
	return s != nil && (s.Resource() || h.Announces(name)) && (!s.Primitives[service.Start] || h.Runs(name))
}

func (p *verdicts) answered(name string) bool {
	return p.anyHost(func(h *host.Host) bool { return answers(h, name) })
}

// planOutages checks each outage once, when it must have been reported. Outages due within the same second share one
// check.
func (p *verdicts) planOutages(after time.Duration) {
	if p.planned {
		return
	}
	p.planned = true
	p.world.Queue.After(after+time.Second, func() {
		p.planned = false
		seen, next := map[*host.Host]*Status{}, time.Duration(0)
		var due []string
		for name, o := range p.down {
			switch left := o.since + p.world.Timers.Detect() + reportedWithin - p.now(); {
			case o.last == nil:
			case left <= 0:
				due = append(due, name)
			case next == 0 || left < next:
				next = left
			}
		}
		slices.Sort(due)
		for _, name := range due {
			p.checkOutage(name, seen)
			p.down[name] = outage{}
		}
		if next > 0 {
			p.planOutages(next)
		}
	})
}

// checkOutage checks the status on the last holder, and on one other host of the service if the network lets it know.
func (p *verdicts) checkOutage(name string, seen map[*host.Host]*Status) {
	o := p.down[name]
	informed := func(h *host.Host) bool { return h != o.last && h.Spec(name) != nil && p.informed(h, o) }
	var other *host.Host
	if k := slices.IndexFunc(p.world.Hosts, func(h *host.Host) bool { return seen[h] != nil && informed(h) }); k >= 0 {
		other = p.world.Hosts[k]
	} else {
		other = p.observer(informed)
	}
	for _, h := range []*host.Host{o.last, other} {
		if h == nil || !h.Awake() || p.began[h] > o.since || p.stoodStill(h) || !p.informed(h, o) && h != o.last {
			continue
		}
		if seen[h] == nil {
			seen[h] = p.status(h)
		}
		v := seen[h].Services[name]
		switch silent := len(seen[h].Problems) == 0 && !v.Served.Green && !v.Expected; {
		case v.Served.Yes && (v.Served.Node == h.Name || p.informed(h, o)):
			p.fail("nobody has answered the clients of %s since %.3f, and %s shows it as served by %s", name, o.since.Seconds(), h.Name, v.Served.Node)
		case silent:
			p.fail("nobody has answered the clients of %s since %.3f, and %s shows no problem (%s)", name, o.since.Seconds(), h.Name, v.Served.Reason)
		}
	}
}

// informed reports whether a host can observe another's outage: the network has not changed since it began and loses no
// packets, and no router or machine is paused.
func (p *verdicts) informed(h *host.Host, o outage) bool {
	for _, l := range p.world.Net.Links() {
		if l.Loses() {
			return false
		}
	}
	return p.world.Disturbed() <= o.since && !o.last.Paused() && !p.stoodStill(h)
}

// watchHealthy checks a cluster that no command has touched: four times, at uneven points of the report period.
func (p *verdicts) watchHealthy() {
	for _, at := range []time.Duration{80 * time.Second, 89 * time.Second, 4 * time.Minute, 7*time.Minute + 17*time.Second} {
		p.world.Queue.After(at, func() {
			if p.steps == 0 {
				p.checkHealthy()
			}
		})
	}
}

// afterCalm does the same if every host was repaired.
func (p *verdicts) afterCalm(c *calm) {
	if p != nil && len(c.core) == len(p.world.Hosts) && len(p.world.Broken) == 0 {
		p.checkHealthy()
	}
}

func (p *verdicts) checkHealthy() {
	h := p.observer(func(*host.Host) bool { return true })
	if h == nil || p.anyHost(func(o *host.Host) bool { return !p.wellConnected(o, h) || o.Reports() == host.ReportsNever }) {
		return
	}
	shown, flawless := p.status(h), !p.anyHost(offersNothing)
	for _, u := range p.world.Units() {
		if p.differs(u) {
			flawless = false
			continue
		}
		for _, s := range p.world.Members(u) {
			if v, listed := shown.Services[s.Name]; listed && (!v.Served.Green || !v.Protected.Green) || !listed && h.Spec(s.Name) != nil {
				p.fail("the cluster is healthy, and %s shows %s as %+v", h.Name, s.Name, v)
			}
		}
	}
	if flawless && len(shown.Problems) > 0 {
		p.fail("the cluster is healthy, and %s shows %q", h.Name, shown.Problems)
	}
}

// offersNothing reports whether a host activates no service, which is a problem by itself.
func offersNothing(h *host.Host) bool {
	return !slices.ContainsFunc(h.Services(), func(s service.Spec) bool {
		return s.Activation != service.ActivateManual && s.Activation != service.ActivateDisabled
	})
}

// wellConnected reports whether a host is reached from another one, and has a router for a neighbor.
func (p *verdicts) wellConnected(h, from *host.Host) bool {
	if !h.Awake() || h != from && !from.Router.Reaches(h.ID) {
		return false
	}
	for _, id := range h.Core().Self().Neighbors {
		if p.world.ByID(id) == nil {
			return true
		}
	}
	return false
}

// differs reports whether the hosts that have a unit define it differently.
func (p *verdicts) differs(u service.Unit) bool {
	for _, s := range p.world.Members(u) {
		var first *service.Spec
		for _, h := range p.world.Hosts {
			switch own := h.Spec(s.Name); {
			case own == nil:
			case first == nil:
				first = own
			case own.Digest != first.Digest:
				return true
			}
		}
	}
	return false
}

// watchRest compares the protection that one host shows with the truth, if no command follows for a while. Evidence
// that is no longer confirmed may mislead until it is stale.
func (p *verdicts) watchRest() {
	steps := p.steps
	p.world.Queue.After(restAfter, func() {
		if p.steps != steps || p.watch.calm != nil || !p.atRest() {
			return
		}
		h := p.observer(func(*host.Host) bool { return true })
		if h == nil {
			return
		}
		p.protected(h, false)
		if !p.anyHost((*host.Host).ReportsStopped) {
			return
		}
		at, lives := p.now(), p.incarnations()
		p.world.Queue.After(medium.StaleAfter*21/20, func() {
			if max(p.changed, p.world.Disturbed()) < at && p.incarnations() == lives && p.atRest() && h.Awake() {
				p.protected(h, true)
			}
		})
	})
}

// incarnations returns a sum that changes when a node begins a new incarnation, whose evidence counts as fresh.
func (p *verdicts) incarnations() (sum uint64) {
	for _, h := range p.world.Hosts {
		if h.Core() != nil {
			sum += h.Core().Self().Incarnation
		}
	}
	return sum
}

func (p *verdicts) atRest() bool {
	return p.now() >= max(p.changed, p.world.Disturbed())+restAfter && p.quiet() && !p.anyHost((*host.Host).Paused)
}

// cover is the claim that a service which one host serves would be taken over by another.
type cover struct {
	spec              *service.Spec
	holder, successor *host.Host
}

// protected returns the services that a host shows as served and protected, and checks each successor.
func (p *verdicts) protected(h *host.Host, staleByNow bool) (covers []cover) {
	shown := p.status(h)
	for _, u := range p.world.Units() {
		for _, s := range p.world.Members(u) {
			v := shown.Services[s.Name]
			c := cover{s, p.world.Host(v.Served.Node), p.world.Host(v.Protected.Node)}
			if p.world.Anycast(s.Name) {
				p.checkAnycast(h, s.Name, v)
				continue
			}
			if !v.Served.Yes || !v.Protected.Yes || c.successor != nil && c.successor.ReportsStopped() && !staleByNow {
				continue
			}
			if why := p.cannotSucceed(c); why != "" {
				p.fail("%s shows %s on %s as protected by %s, which %s", h.Name, s.Name, v.Served.Node, v.Protected.Node, why)
			}
			covers = append(covers, c)
		}
	}
	return covers
}

// checkAnycast checks that an anycast service which a host shows as protected could lose any one node. L4 checks that
// the others then serve it.
func (p *verdicts) checkAnycast(h *host.Host, name string, v Verdicts) {
	able := slices.DeleteFunc(slices.Clone(p.world.Hosts), func(o *host.Host) bool { return o.Spec(name) == nil || !o.Awake() })
	if v.Served.Yes && v.Protected.Yes && len(able) < 2 {
		p.fail("%s shows %s as protected, but only %s could serve it", h.Name, name, names(able))
	}
}

// cannotSucceed names a fault of the successor that evidence can show; "" if there is none.
func (p *verdicts) cannotSucceed(c cover) string {
	next, name := c.successor, c.spec.Name
	switch {
	case next == nil || next == c.holder || next.Spec(name) == nil:
		return "is no standby"
	case !next.Awake():
		return "has no running srrd"
	case next.LacksProgram(name):
		return "lacks the program"
	case next.Spec(name).Digest != c.holder.Spec(name).Digest:
		return "has another definition"
	case p.world.Strict(c.spec.Unit()):
		if left := slices.DeleteFunc(next.UsableVoters(), func(v string) bool { return v == c.holder.Name }); len(left) <= len(p.world.Voters())/2 {
			return "would have no quorum"
		}
	}
	return ""
}

// beforeLoss is called before a host loses power. At rest, its services that are shown as protected must then fail over
// to the named successors, unless another command follows too soon.
func (p *verdicts) beforeLoss(victim *host.Host) {
	if p == nil || !victim.Awake() || !p.atRest() {
		return
	}
	h := p.observer(func(h *host.Host) bool { return h == victim || p.mutual(h, victim, 0) })
	covers := slices.DeleteFunc(p.protected(h, false), func(c cover) bool { return c.holder != victim || p.hidden(c) })
	at, steps, reached := p.now(), p.steps, p.reached(victim)
	p.successors = map[string]*host.Host{}
	p.world.Queue.After(p.watch.TakeoverWithin()-time.Millisecond, func() {
		if p.changed > at || p.steps != steps || p.reached(victim) != reached {
			return // a further fault, or the victim was the only path between other nodes
		}
		for _, c := range covers {
			name := c.spec.Name
			if p.successors[name] != nil && len(p.avoided(c.spec.Unit())) > 0 {
				continue // a service that it avoids may have failed over to the named successor
			}
			if p.successors[name] != c.successor {
				p.fail("%s showed %s on %s as protected by %s, which has not taken it over (%s)", h.Name, name, victim.Name, c.successor.Name, (&calm{truth: p.truth}).where(name))
			}
		}
	})
}

// hidden reports whether a fault that no preflight can see may spoil the takeover.
func (p *verdicts) hidden(c cover) bool {
	return slices.ContainsFunc(p.world.Members(c.spec.Unit()), func(s *service.Spec) bool {
		return c.successor.Spec(s.Name) != nil && c.successor.HasHiddenFault(s.Name)
	})
}

// reached counts the routers that each host reaches, leaving out one host.
func (p *verdicts) reached(without *host.Host) (n int) {
	for _, h := range p.world.Hosts {
		for _, r := range p.world.Net.Routers() {
			if h != without && r != without.Router && h.Router.Reaches(r.ID) {
				n++
			}
		}
	}
	return n
}
