package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Runs says whether a service runs.
type Runs string

// The answers.
const (
	Running    Runs = "running"
	NotRunning Runs = "not running"
	NotKnown   Runs = "not known"
)

// Where is whether a service runs, and where, as far as the answering node can tell. All
// screens, metrics and notices take it from Snapshot.Where or Snapshot.Everywhere, so that
// no two of them contradict each other.
type Where struct {
	Runs Runs
	// On are the instances that run. If it is not known whether it runs, they are those that
	// did when they were heard last, or may do.
	On  []*Instance
	Why Why // "" if it runs
}

// Why is the reason why a service does not run, or why nobody can tell.
type Why string

// The reasons for NotRunning; all but the last three are no outage.
const (
	WhyStopped    Why = "stopped by an operator"
	WhyNotOffered Why = "not activated on any node"
	WhyJoining    Why = "the nodes that have it are joining"
	WhyChanging   Why = "starting or stopping"
	WhyIneligible Why = "no node may run it"
	WhyNowhere    Why = "runs nowhere"
)

// The reasons for NotKnown.
const (
	WhyBlind    Why = "this node does not see the others"
	WhyDetached Why = "left running without srrd"
	WhyUnclear  Why = "a node does not say whether it runs there"
	WhyNotHeard Why = "no node that has it is heard"
	WhyNoQuorum Why = "this node has no quorum, and does not hear all nodes that have it"
)

// Outage reports whether somebody may miss the service: it does not run, and nobody wanted that.
func (w *Where) Outage() bool {
	switch w.Why {
	case WhyChanging, WhyIneligible, WhyNowhere, WhyNotHeard, WhyNoQuorum:
		return true
	}
	return false
}

// Titles names the nodes of On.
func (w *Where) Titles() string { return titles(w.On, ", ") }

// Where says whether a service runs, and where.
func (s *Snapshot) Where(svc *Service) Where { return s.sight().where(svc) }

// Everywhere is Where for each of Services, in their order.
func (s *Snapshot) Everywhere() []Where {
	v := s.sight()
	out := make([]Where, len(s.Services))
	for i := range s.Services {
		out[i] = v.where(&s.Services[i])
	}
	return out
}

// WhereUnit is the same for a unit. A group runs while its critical members do; if it has
// none, while any of its members does.
func (s *Snapshot) WhereUnit(u *Unit) Where { return s.sight().whereUnit(u) }

// Alone says why the answering node sees none of the others, whom it knows then only as they
// were; "" if it sees somebody, or has never heard of another node.
func (s *Snapshot) Alone() string {
	others, seen := 0, 0
	for i := range s.Nodes {
		if n := &s.Nodes[i]; !n.Self {
			others++
			if n.State != NodeDown {
				seen++
			}
		}
	}
	switch {
	case s.Medium.State != MediumUp:
		return "its medium (" + s.Medium.Kind + ") is " + s.Medium.State
	case s.Gate.State == GateCutOff, s.Gate.State == GateJoining && len(s.Medium.Neighbors) == 0:
		return "it reaches no router"
	case others == 1 && seen == 0:
		return "the other node cannot be reached"
	case others > 0 && seen == 0:
		return fmt.Sprintf("none of the other %d nodes can be reached", others)
	}
	return ""
}

const (
	// joinsWithin is how long a node that has started may not know what runs elsewhere. What
	// keeps it from joining for longer is a fault, and does not make it blind.
	joinsWithin = 10 * time.Second
	// startsWithin is how soon after that it begins to start what nobody runs.
	startsWithin = 2 * time.Second
)

// Blind reports whether the answering node cannot tell what runs elsewhere: it hears nobody,
// or has begun to listen a moment ago.
func (s *Snapshot) Blind() bool {
	switch {
	case s.Medium.State != MediumUp, s.Gate.State == GateCutOff:
		return true
	case s.Gate.State == GateJoining:
		return s.Gate.Since.IsZero() || s.At.Sub(s.Gate.Since) < joinsWithin || s.Alone() != ""
	}
	return false
}

// sight is a snapshot with what Where looks up in it.
type sight struct {
	*Snapshot
	blind    bool
	nodes    map[routerid.ID]*Node
	units    map[service.Unit]*Unit
	local    map[service.Unit]bool // configured on the answering node, which ranks only those
	services map[string]*Service
}

func (s *Snapshot) sight() *sight {
	v := &sight{
		Snapshot: s, blind: s.Blind(), nodes: make(map[routerid.ID]*Node, len(s.Nodes)), units: make(map[service.Unit]*Unit, len(s.Units)),
		local: make(map[service.Unit]bool, len(s.Units)), services: make(map[string]*Service, len(s.Services)),
	}
	for i := range s.Nodes {
		v.nodes[s.Nodes[i].RouterID] = &s.Nodes[i]
	}
	for i := range s.Units {
		v.units[s.Units[i].Key()] = &s.Units[i]
	}
	for i := range s.Services {
		svc := &s.Services[i]
		v.services[svc.Name] = svc
		if svc.Local {
			v.local[svc.Unit()] = true
		}
	}
	return v
}

// reached reports whether the node of an instance can be reached.
func (v *sight) reached(i *Instance) bool {
	n := v.nodes[i.RouterID]
	return i.LastKnown.IsZero() && (n == nil || n.State != NodeDown)
}

func (v *sight) where(svc *Service) Where {
	if on := svc.Running(); len(on) > 0 {
		return Where{Runs: Running, On: on}
	}
	if on := svc.which(func(i *Instance) bool { return i.Hold == Unknown }); len(on) > 0 {
		return Where{NotKnown, on, v.whyUnclear(on)}
	}
	lost := svc.which(func(i *Instance) bool { return !v.reached(i) && i.State == service.Started.String() })
	if v.blind {
		return Where{NotKnown, lost, WhyBlind}
	}
	offers := svc.which((*Instance).Offered)
	here := slices.DeleteFunc(slices.Clone(offers), func(i *Instance) bool { return !v.reached(i) })
	u := v.units[svc.Unit()]
	switch {
	case len(svc.InTransition()) > 0:
		return Where{Runs: NotRunning, Why: WhyChanging}
	case u != nil && u.Stopped():
		return Where{Runs: NotRunning, Why: WhyStopped}
	case len(offers) == 0:
		return Where{Runs: NotRunning, Why: WhyNotOffered}
	case len(here) == 0:
		return Where{NotKnown, lost, WhyNotHeard}
	case !slices.ContainsFunc(here, func(i *Instance) bool { return !v.joins(i) }):
		return Where{Runs: NotRunning, Why: WhyJoining}
	case len(here) < len(offers) && here[0].Has(FlagStrict) && v.inMinority(): // the others may have a quorum
		return Where{NotKnown, lost, WhyNoQuorum}
	case u != nil && u.Eligible == 0 && v.local[u.Key()]:
		return Where{Runs: NotRunning, Why: WhyIneligible}
	}
	return Where{Runs: NotRunning, Why: WhyNowhere}
}

func (v *sight) inMinority() bool {
	self := v.nodes[v.RouterID]
	return self != nil && self.Has(FlagNoQuorum)
}

func (v *sight) whyUnclear(on []*Instance) Why {
	for _, i := range on {
		if n := v.nodes[i.RouterID]; n == nil || !v.detached(n) {
			return WhyUnclear
		}
	}
	return WhyDetached
}

// detachedFor is how long a node may be without srrd on purpose: an upgrade takes seconds, and
// as a rule addresses that nobody renews go after a minute (node.detach-for).
const detachedFor = time.Minute

// detached reports whether an operator has detached srrd from what runs on a node, and it is
// not late: its services wait for it.
func (s *Snapshot) detached(n *Node) bool {
	if !n.Has(FlagDetached) {
		return false
	}
	if n.State == NodeUp || s.At.Sub(n.Since) < detachedFor {
		return true
	}
	return slices.ContainsFunc(s.Services, func(svc Service) bool {
		i := svc.On(n.RouterID)
		return i != nil && i.Hold == Unknown && !i.NeedsWord
	})
}

// Restarts reports whether srrd was detached on a node, and is expected back soon.
func (s *Snapshot) Restarts(id routerid.ID) bool {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.RouterID == id })
	return i >= 0 && s.detached(&s.Nodes[i])
}

// Joins reports whether a node is joining, and has not been for longer than a start takes.
func (s *Snapshot) Joins(id routerid.ID) bool {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.RouterID == id })
	return i >= 0 && s.Nodes[i].Has(FlagJoinGate) && s.At.Sub(s.Nodes[i].GateSince) < joinsWithin
}

// joins reports whether the node of an instance has started a moment ago.
func (v *sight) joins(i *Instance) bool {
	n := v.nodes[i.RouterID]
	if n == nil || n.GateSince.IsZero() {
		return n != nil && n.Has(FlagJoinGate)
	}
	within := startsWithin
	if n.Has(FlagJoinGate) {
		within = joinsWithin
	}
	return v.At.Sub(n.GateSince) < within
}

// whereUnit sums up the members: the worst of the critical ones, or the best if none is.
func (v *sight) whereUnit(u *Unit) (all Where) {
	members, critical := v.decisive(u)
	for _, svc := range members {
		w := v.where(svc)
		if all.Runs == "" || critical && worst[w.Runs] > worst[all.Runs] || !critical && worst[w.Runs] < worst[all.Runs] {
			all = Where{Runs: w.Runs, Why: w.Why}
		}
		for _, i := range w.On {
			if w.Runs == all.Runs && !slices.ContainsFunc(all.On, func(k *Instance) bool { return k.RouterID == i.RouterID }) {
				all.On = append(all.On, i)
			}
		}
	}
	return all
}

var worst = map[Runs]int{Running: 0, NotKnown: 1, NotRunning: 2}

// decisive are the critical members of a unit, or all of one that has none.
func (v *sight) decisive(u *Unit) (members []*Service, critical bool) {
	var all, vital []*Service
	for _, name := range u.Members {
		svc := v.services[name]
		if svc == nil {
			continue
		}
		all = append(all, svc)
		if svc.Critical {
			vital = append(vital, svc)
		}
	}
	if len(vital) == 0 {
		return all, false
	}
	return vital, true
}

// which are the instances of which something is true.
func (s *Service) which(is func(*Instance) bool) (list []*Instance) {
	for i := range s.Instances {
		if is(&s.Instances[i]) {
			list = append(list, &s.Instances[i])
		}
	}
	return list
}

// Runs reports whether the instance is started, and not merely the last word
// of a node that cannot be reached any more.
func (i *Instance) Runs() bool {
	return i.State == service.Started.String() && i.Hold != Released && i.Hold != Unknown && i.LastKnown.IsZero()
}

// Offered reports whether the instance's node takes part, or tried to.
func (i *Instance) Offered() bool {
	switch i.State {
	case service.Disabled.String(), service.Inactive.String(), service.Deactivated.String():
		return false
	}
	return true
}

// Running returns the instances that run. Of the two in a move that overlaps only one counts: the
// holder until its successor is announced.
func (s *Service) Running() []*Instance {
	on := s.which((*Instance).Runs)
	gives := func(i *Instance) bool { return i.Has(FlagHandsOver) }
	prepared := func(i *Instance) bool { return i.Has(FlagPrepared) }
	switch {
	case len(on) == 2 && prepared(on[0]) != prepared(on[1]): // also when the move rests, or was called off
		return slices.DeleteFunc(on, prepared)
	case !slices.ContainsFunc(on, gives):
		return on
	case slices.ContainsFunc(on, func(i *Instance) bool { return !gives(i) && i.Has(FlagAnnounced) }):
		return slices.DeleteFunc(on, gives)
	}
	return slices.DeleteFunc(on, func(i *Instance) bool { return !gives(i) })
}

// InTransition returns the instances that are starting or stopping.
func (s *Service) InTransition() []*Instance {
	return s.which(func(i *Instance) bool {
		return i.LastKnown.IsZero() && (i.State == service.Starting.String() || i.State == service.Stopping.String())
	})
}

// Key names the unit.
func (u *Unit) Key() service.Unit { return service.Unit{Name: u.Name, Group: u.Group} }

func titles(in []*Instance, sep string) string {
	var names []string
	for _, i := range in {
		names = append(names, i.Title())
	}
	return strings.Join(names, sep)
}

// Tally counts what runs and what is up.
type Tally struct {
	Nodes, NodesUp              int
	Services, Running, NotKnown int
	// Served and Protected count the verdicts that are yes, Single the services that run on their only node.
	Served, Protected, Single int
}

// Tally sums the snapshot up.
func (s *Snapshot) Tally() Tally {
	t := Tally{Nodes: len(s.Nodes), Services: len(s.Services)}
	for i := range s.Nodes {
		if s.Nodes[i].State == NodeUp {
			t.NodesUp++
		}
	}
	for i, w := range s.Everywhere() {
		svc := &s.Services[i]
		if svc.Served.Yes() {
			t.Served++
		}
		if svc.Protected.Yes() {
			t.Protected++
		} else if svc.Protected != nil && svc.Protected.Cause == CauseSingleNode {
			t.Single++
		}
		switch w.Runs {
		case Running:
			t.Running++
		case NotKnown:
			t.NotKnown++
		}
	}
	return t
}
