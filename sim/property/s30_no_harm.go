package property

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/network"
	"srr/sim/script"
)

// noHarm is S30: srrd gives up a service that works only for a node that is better off, on an operator's command, or
// because a lease ends. Every stop or restart of a started service must have a reason that is listed here, and that reason
// must be true in the simulated world.
//
// The exceptions are the cases in which the other nodes may take the service over, and this node cannot tell:
//
//   - its ospfd has failed, and it has no peer links, so that it neither hears them nor is heard;
//   - stale LSAs give the routers a path to a dead node, whose last records say that it runs the service;
//   - srrd was not running for so long that the address expired, or it did not finish a start or a stop;
//   - the service was running without a record of its start.
type noHarm struct {
	*truth
	faulty    map[process]time.Duration    // when a fault of the service was last in effect
	claimed   map[process]time.Duration    // when the host last claimed it, or ceased to start or run it
	ran       map[process]time.Duration    // when the host last ran or announced it
	relieved  map[*host.Host]bool          // an operator has drained it, stopped its srrd, or begun maintenance
	restarted map[process]time.Duration    // when a restart in place was last scheduled
	owed      map[process]bool             // a restart has failed in maintenance mode, which defers its repetition
	stray     map[process]time.Duration    // when it was last a stray, or its probe failed
	upset     time.Duration                // when a step last concerned a host or the network, rather than a service
	ospfd     map[*host.Host]time.Duration // when ospfd was last killed, stopped or resumed
}

func newNoHarm(t *truth) *noHarm {
	return &noHarm{
		truth: t, faulty: map[process]time.Duration{}, claimed: map[process]time.Duration{}, restarted: map[process]time.Duration{},
		stray: map[process]time.Duration{}, ospfd: map[*host.Host]time.Duration{}, ran: map[process]time.Duration{},
		relieved: map[*host.Host]bool{}, owed: map[process]bool{},
	}
}

// causeWithin bounds how long a stop may follow its cause. srrd or its host may stall for minutes in between.
const causeWithin = 6 * time.Minute

// step notes the faults that are in effect before a command, which may repair them.
func (p *noHarm) step(s script.Step) {
	now := p.world.Queue.Now()
	words := script.Parse(s.Text).Words
	if len(words) > 0 && !slices.Contains([]string{"behave", "check", "die", "attend"}, words[0]) {
		p.upset = now
	}
	if len(words) < 2 || p.world.Host(words[1]) == nil {
		return
	}
	h := p.world.Host(words[1])
	if len(words) > 2 && slices.Contains([]string{"drain", "shutdown", "maintenance"}, words[2]) {
		p.relieved[h] = true
	}
	for _, spec := range h.Services() {
		if h.Sick(spec.Name) {
			p.faulty[process{h, spec.Name}] = now
		}
		if h.HasStray(spec.Name) || h.ProbesFail(spec.Name) {
			p.stray[process{h, spec.Name}] = now
		}
	}
	if !h.Router.Running() || len(words) > 2 && words[2] == "ospfd" || words[0] == "mend" {
		p.ospfd[h] = now
	}
}

func (p *noHarm) see(e *host.Effect) string {
	if e.Kind == host.ProcessEnded && isStarted(e.Host, e.Service) {
		p.faulty[process{e.Host, e.Service}] = e.At // it died
	}
	if e.Kind == host.ProcessEnded || e.Kind == host.AddressWithdrawn || e.Kind == host.AddressDisowned {
		p.claimed[process{e.Host, e.Service}] = e.At
		p.ran[process{e.Host, e.Service}] = e.At
	}
	if e.Kind == host.Said {
		p.noteFailedRestart(e)
	}
	if e.Kind == host.Said && e.Event.Reason == service.Restarting {
		p.restarted[process{e.Host, e.Event.Subject}] = e.At
		if cause, _, recovers := strings.Cut(e.Event.Detail, ": "); recovers && !p.fails(e.Host, e.Event.Subject) {
			return fmt.Sprintf("%s restarts %s, which works: %s", e.Host.Name, e.Event.Subject, cause)
		}
	}
	if e.Kind != host.Said || e.Event.Kind != node.EventState {
		return ""
	}
	// The claim of a srrd that crashes while it is starting ends without an event.
	if from := e.Event.From; from == service.Starting || from == service.Started || e.Event.To == service.Starting {
		p.claimed[process{e.Host, e.Event.Subject}] = e.At
	}
	if e.Event.From == service.Started {
		p.ran[process{e.Host, e.Event.Subject}] = e.At
	}
	s := e.Host.Spec(e.Event.Subject)
	isPrecaution := e.Event.From == service.Stopped && !e.Host.Runs(e.Event.Subject) // the stop ends nothing
	givesUp := e.Event.To == service.Stopping && e.Event.From != service.Starting && !isPrecaution
	if s == nil || !givesUp || p.justified(e.Host, s, e.Event) {
		return ""
	}
	return fmt.Sprintf("%s gives up %s without cause: %s (%s)", e.Host.Name, s.Name, e.Event.Reason, e.Event.Detail)
}

// noteFailedRestart lets a failed restart count as a fault until it is repeated, or the service leaves its state.
func (p *noHarm) noteFailedRestart(e *host.Effect) {
	one := process{e.Host, e.Event.Subject}
	switch {
	case e.Event.Kind == node.EventState:
		delete(p.owed, one)
	case e.Event.Reason == service.PrimitiveFailed && strings.HasPrefix(e.Event.Detail, service.Restart.String()):
		p.owed[one] = maintained(e.Host)
	case e.Event.Reason == service.Restarting && p.owed[one]:
		delete(p.owed, one)
		p.faulty[one] = e.At
	}
}

func (p *noHarm) justified(h *host.Host, s *service.Spec, stop *node.Event) bool {
	switch stop.Reason {
	case service.ByOperator, service.IntentIsStop, service.MemberStopped, service.DaemonStops, service.NotEligible, service.Drained:
		return true // NotEligible is a drain with --stop, or the end of an anycast instance's drain
	case service.LeaseEnds:
		return p.world.Strict(s.Unit()) && (p.recently(max(p.upset, p.daemonChanged)) || !p.quiet())
	case service.Outranked, service.TakenOver:
		return p.runsElsewhere(h, s) && p.isWorseOff(h, s, stop.Detail) || p.seemsToRunElsewhere(h, s)
	case service.ProcessDied, service.CheckDown, service.CheckUnknownLong, service.PrimitiveFailed, service.DeadlinePassed, service.NotItsTurn:
		return p.fails(h, s.Name)
	case service.DependencyRestarts:
		return slices.ContainsFunc(h.Services(), func(d service.Spec) bool { return needs(h, s, d.Name) && p.recently(p.restarted[process{h, d.Name}]) })
	case service.CriticalLost, service.DependencyLost:
		return slices.ContainsFunc(p.world.Members(s.Unit()), func(m *service.Spec) bool {
			state, _ := h.Core().State(m.Name)
			return m.Name != s.Name && (state != service.Started || p.recently(p.claimed[process{h, m.Name}]))
		})

	// The exceptions.
	case service.MediumLost:
		return !h.Router.Running() || p.recently(p.ospfd[h])
	case service.StrayFound, service.ProbeUnclear:
		return p.recently(p.began[h]) || p.recently(p.stray[process{h, s.Name}]) || h.HasStray(s.Name) || h.ProbesFail(s.Name) || p.world.Lied(h, s.Name)
	case service.LeftOver, service.AddressRanOut:
		return p.recently(p.began[h])
	}
	return false
}

func (p *noHarm) recently(at time.Duration) bool { return p.within(causeWithin, at) }

func (p *noHarm) within(span, at time.Duration) bool { return at > 0 && p.world.Queue.Now() < at+span }

// fails reports whether a service does not work on a host, or did not a moment ago.
func (p *noHarm) fails(h *host.Host, name string) bool {
	died := h.Spec(name).Primitives[service.Start] && !h.Runs(name)
	return died || h.Sick(name) || p.recently(p.faulty[process{h, name}])
}

// isWorseOff reports whether the rule of the ranking by which a host has lost a unit is true of it. A rule that only breaks
// a tie displaces no holder, so the other node must have started the unit, too.
func (p *noHarm) isWorseOff(h *host.Host, s *service.Spec, detail string) bool {
	names := func(rules ...selection.Rule) bool {
		return slices.ContainsFunc(rules, func(r selection.Rule) bool { return strings.HasSuffix(detail, strconv.Quote(r.String())) })
	}
	members := p.world.Members(s.Unit())
	switch {
	case names(selection.RuleReached, selection.RuleHealthy):
		return slices.ContainsFunc(members, func(m *service.Spec) bool {
			return h.Spec(m.Name) != nil && (p.fails(h, m.Name) || h.FailsCheck(m.Name))
		})
	case names(selection.RuleHolds, selection.RuleClaim, selection.RuleLot, selection.RuleRouterID):
		return slices.ContainsFunc(members, func(m *service.Spec) bool { return p.ranElsewhere(h, m.Name) })
	case names(selection.RuleNotDrained):
		return p.relieved[h]
	}
	return true
}

// ranElsewhere reports whether another host runs a service, or has done so recently.
func (p *noHarm) ranElsewhere(h *host.Host, name string) bool {
	return slices.ContainsFunc(p.world.Hosts, func(o *host.Host) bool {
		return o != h && (o.Runs(name) || o.Announces(name) || isStarted(o, name) || p.recently(p.ran[process{o, name}]))
	})
}

// runsElsewhere reports whether another host starts or runs a member of the unit, or did so recently that this one
// cannot know better.
func (p *noHarm) runsElsewhere(h *host.Host, s *service.Spec) bool {
	news := p.world.Timers.Dead + 6*p.world.Timers.Retransmit
	if p.stoodStill(h) || slices.ContainsFunc(p.world.Net.Links(), (*network.Link).Loses) {
		news = causeWithin
	}
	for _, o := range p.world.Hosts {
		for _, m := range p.world.Members(s.Unit()) {
			if o != h && (claims(o, m.Name) || p.within(news, p.claimed[process{o, m.Name}])) {
				return true
			}
		}
	}
	return false
}

// seemsToRunElsewhere reports whether a host has had a route to a dead node for a while, and a record of it that holds a
// member of the unit.
func (p *noHarm) seemsToRunElsewhere(h *host.Host, s *service.Spec) bool {
	for _, o := range p.world.Hosts {
		since, reached := h.Router.ReachedSince(o.ID)
		if o.On() || !reached || p.within(time.Second, since) {
			continue
		}
		for _, m := range p.world.Members(s.Unit()) {
			if r, heard := p.world.Heard(h, o.ID, m.Name); heard && r.Record.Instance.Holds() {
				return true
			}
		}
	}
	return false
}

func isStarted(h *host.Host, name string) bool {
	if h.Core() == nil {
		return false
	}
	state, _ := h.Core().State(name)
	return state == service.Started
}

// claims reports whether a host starts or runs a service, with or without its srrd.
func claims(h *host.Host, name string) bool {
	if h.Core() == nil {
		return h.Runs(name) || h.Announces(name)
	}
	state, _ := h.Core().State(name)
	return state == service.Starting || state == service.Started
}
