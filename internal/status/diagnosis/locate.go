package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Where says whether and where a service runs, as far as the responding node can tell. All screens, metrics and
// notifications get it from Locate or LocateAll, so that they cannot contradict each other.
type Where struct {
	Runs api.Runs
	// On lists the running instances. If Runs is NotKnown, it lists those that were last known to run or may be
	// running.
	On  []*api.Instance
	Why api.Why // "" if it runs
}

// Outage reports whether the service is, or must be presumed to be, down against the operators' intent.
func (w *Where) Outage() bool {
	switch w.Why {
	case api.WhyChanging, api.WhyIneligible, api.WhyNowhere, api.WhyNotHeard, api.WhyNoQuorum:
		return true
	}
	return false
}

// Copies counts the running instances. All anycast instances count as one, so more than one is a split brain.
func (w *Where) Copies() (n int) {
	anycast := 0
	for _, i := range w.On {
		if i.Has(api.FlagAnycast) {
			anycast = 1
		} else {
			n++
		}
	}
	return n + anycast
}

// Titles names the nodes of On.
func (w *Where) Titles() string { return titles(w.On, ", ") }

// Locate determines whether and where a service runs.
func Locate(s *api.Snapshot, svc *api.Service) Where { return newView(s).locate(svc) }

// LocateAll returns the result of Locate for each of s.Services, in order.
func LocateAll(s *api.Snapshot) []Where {
	v := newView(s)
	out := make([]Where, len(s.Services))
	for i := range s.Services {
		out[i] = v.locate(&s.Services[i])
	}
	return out
}

// LocateUnit is Locate for a unit. A group runs while all its critical members run or, if it has none, while any member
// runs.
func LocateUnit(s *api.Snapshot, u *api.Unit) Where { return newView(s).locateUnit(u) }

// Isolation returns the reason why the responding node sees no other node, and so knows only their last states. It
// returns "" if the node sees another one or has never known any.
func Isolation(s *api.Snapshot) string {
	others, seen := 0, 0
	for i := range s.Nodes {
		if n := &s.Nodes[i]; !n.Self {
			others++
			if n.State != api.NodeDown {
				seen++
			}
		}
	}
	switch {
	case s.Medium.State != api.MediumUp:
		return "its medium (" + s.Medium.Kind + ") is " + s.Medium.State
	case s.Gate.State == api.GateCutOff, s.Gate.State == api.GateJoining && len(s.Medium.Neighbors) == 0:
		return "it reaches no router"
	case others == 1 && seen == 0:
		return "the other node cannot be reached"
	case others > 0 && seen == 0:
		return fmt.Sprintf("none of the other %d nodes can be reached", others)
	}
	return ""
}

// Alone is Isolation for people. A node that has quorum with a witness is not alone, unless it is itself cut off.
func Alone(s *api.Snapshot) string {
	if q := s.Quorum; q != nil && q.Reached && (q.Responding() > 1 || q.Storage() != nil) && !Blind(s) {
		return ""
	}
	return Isolation(s)
}

const (
	// joinsWithin is how long a newly started node may be unaware of the services on other nodes. A join that takes
	// longer is a fault, and the node no longer counts as blind.
	joinsWithin = 10 * time.Second
	// startsWithin is how soon after joining a node begins to start services that run nowhere.
	startsWithin = 2 * time.Second
)

// Blind reports whether the responding node cannot tell which services run elsewhere, because it is isolated or has
// only just started.
func Blind(s *api.Snapshot) bool {
	switch {
	case s.Medium.State != api.MediumUp, s.Gate.State == api.GateCutOff:
		return true
	case s.Gate.State == api.GateJoining:
		return s.Gate.Since.IsZero() || s.At.Sub(s.Gate.Since) < joinsWithin || Isolation(s) != ""
	}
	return false
}

// view is a snapshot with indexes.
type view struct {
	*api.Snapshot
	blind    bool
	nodes    map[routerid.ID]*api.Node
	units    map[service.Unit]*api.Unit
	local    map[service.Unit]bool // configured on the responding node, which ranks only these units
	services map[string]*api.Service
	members  map[service.Unit][]*api.Service
	// memberAlarms are those of the snapshot, if the problems are to include them.
	memberAlarms []api.MemberAlarm
}

func newView(s *api.Snapshot) *view {
	v := &view{
		Snapshot: s, blind: Blind(s), nodes: make(map[routerid.ID]*api.Node, len(s.Nodes)), units: make(map[service.Unit]*api.Unit, len(s.Units)),
		local: make(map[service.Unit]bool, len(s.Units)), services: make(map[string]*api.Service, len(s.Services)),
		members: make(map[service.Unit][]*api.Service, len(s.Units)),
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
		v.members[svc.Unit()] = append(v.members[svc.Unit()], svc)
		if svc.Local {
			v.local[svc.Unit()] = true
		}
	}
	return v
}

// reachable reports whether the node of an instance can be reached.
func (v *view) reachable(i *api.Instance) bool {
	n := v.nodes[i.RouterID]
	return i.LastKnown.IsZero() && (n == nil || n.State != api.NodeDown)
}

func (v *view) locate(svc *api.Service) Where {
	if on := svc.Running(); len(on) > 0 {
		return Where{Runs: api.Running, On: on}
	}
	if on := svc.Select(func(i *api.Instance) bool { return i.Hold == api.Unknown }); len(on) > 0 {
		return Where{api.NotKnown, on, v.whyUnclear(on)}
	}
	lost := svc.Select(func(i *api.Instance) bool { return !v.reachable(i) && i.State == service.Started.String() })
	if v.blind {
		return Where{api.NotKnown, lost, api.WhyBlind}
	}
	offers := svc.Select((*api.Instance).Offered)
	here := slices.DeleteFunc(slices.Clone(offers), func(i *api.Instance) bool { return !v.reachable(i) })
	u := v.units[svc.Unit()]
	mayBeElsewhere := len(here) < len(offers) || slices.ContainsFunc(v.Nodes, isUnheard)
	switch {
	case len(svc.InTransition()) > 0:
		return Where{Runs: api.NotRunning, Why: api.WhyChanging}
	case v.stopped(svc):
		return Where{Runs: api.NotRunning, Why: api.WhyStopped}
	case len(offers) == 0 && (svc.Wanted && !v.Shared.Withholds(svc.Name) || v.isRedefined(svc)):
		return Where{Runs: api.NotRunning, Why: api.WhyNowhere}
	case len(offers) == 0:
		return Where{Runs: api.NotRunning, Why: api.WhyNotOffered}
	case len(here) == 0:
		return Where{api.NotKnown, lost, api.WhyNotHeard}
	case !slices.ContainsFunc(here, func(i *api.Instance) bool { return !v.justStarted(i) || v.lacksQuorumFor(i) }):
		return Where{Runs: api.NotRunning, Why: api.WhyJoining}
	case mayBeElsewhere && here[0].Has(api.FlagStrict) && v.inMinority(): // the others may have a quorum
		return Where{api.NotKnown, lost, api.WhyNoQuorum}
	case u != nil && u.Eligible == 0 && v.local[u.Key()]:
		return Where{Runs: api.NotRunning, Why: api.WhyIneligible}
	}
	return Where{Runs: api.NotRunning, Why: api.WhyNowhere}
}

// isUnheard reports whether a node has been unreachable since srrd started here, so that its services are unknown.
func isUnheard(n api.Node) bool { return n.State == api.NodeDown && n.Source == api.SourceNotHeard }

// stopped reports whether an operator has stopped the service, its group or a dependency.
func (v *view) stopped(svc *api.Service) bool {
	u := v.units[svc.Unit()]
	return svc.StoppedMember != "" || u != nil && u.Stopped()
}

func (v *view) inMinority() bool {
	self := v.nodes[v.RouterID]
	return self != nil && self.Has(api.FlagNoQuorum)
}

// lacksQuorumFor reports whether an instance needs a quorum, and the responding node has given up waiting for one.
func (v *view) lacksQuorumFor(i *api.Instance) bool {
	isOwn := i.RouterID == v.RouterID
	isQuorum := func(a api.Alarm) bool { return a.Code == string(alarm.Quorum) }
	return isOwn && i.Has(api.FlagStrict) && slices.ContainsFunc(v.Alarms, isQuorum)
}

func (v *view) whyUnclear(on []*api.Instance) api.Why {
	for _, i := range on {
		if n := v.nodes[i.RouterID]; n == nil || !isDetached(v.Snapshot, n) {
			return api.WhyUnclear
		}
	}
	return api.WhyDetached
}

// detachedFor is how long a node may deliberately be without srrd. An upgrade takes seconds, and by default addresses
// that are not renewed expire after a minute (node.detach-for).
const detachedFor = time.Minute

// isDetached reports whether an operator has detached srrd on a node and its return is not overdue.
func isDetached(s *api.Snapshot, n *api.Node) bool {
	if !n.Has(api.FlagDetached) {
		return false
	}
	if n.State == api.NodeUp || s.At.Sub(n.Since) < detachedFor {
		return true
	}
	return slices.ContainsFunc(s.Services, func(svc api.Service) bool {
		i := svc.On(n.RouterID)
		return i != nil && i.Hold == api.Unknown && !i.NeedsWord
	})
}

// Restarting reports whether srrd was detached on a node, and is expected back soon.
func Restarting(s *api.Snapshot, id routerid.ID) bool {
	i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == id })
	return i >= 0 && isDetached(s, &s.Nodes[i])
}

// isRedefined reports whether the responding node is about to offer a service again, with a new definition.
func (v *view) isRedefined(svc *api.Service) bool {
	own, self := svc.On(v.RouterID), v.nodes[v.RouterID]
	return own != nil && own.Reason == string(service.Reconfigured) && self != nil && self.Has(api.FlagProbing)
}

// Joining reports whether a node is joining, and has not been for longer than a start takes.
func Joining(s *api.Snapshot, id routerid.ID) bool {
	i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == id })
	return i >= 0 && s.Nodes[i].Has(api.FlagJoinGate) && s.At.Sub(s.Nodes[i].GateSince) < joinsWithin
}

// justStarted reports whether the node of an instance is still joining or has only just joined.
func (v *view) justStarted(i *api.Instance) bool {
	n := v.nodes[i.RouterID]
	if n == nil || n.GateSince.IsZero() {
		return n != nil && n.Has(api.FlagJoinGate)
	}
	within := startsWithin
	if n.Has(api.FlagJoinGate) {
		within = joinsWithin
	}
	return v.At.Sub(n.GateSince) < within
}

// locateUnit combines the members: the worst state of the critical ones or, if there are none, the best of all.
func (v *view) locateUnit(u *api.Unit) (all Where) {
	members, critical := v.decidingMembers(u)
	for _, svc := range members {
		w := v.locate(svc)
		if all.Runs == "" || critical && runsOrder[w.Runs] > runsOrder[all.Runs] || !critical && runsOrder[w.Runs] < runsOrder[all.Runs] {
			all = Where{Runs: w.Runs, Why: w.Why}
		}
		for _, i := range w.On {
			if w.Runs == all.Runs && !slices.ContainsFunc(all.On, func(k *api.Instance) bool { return k.RouterID == i.RouterID }) {
				all.On = append(all.On, i)
			}
		}
	}
	return all
}

var runsOrder = map[api.Runs]int{api.Running: 0, api.NotKnown: 1, api.NotRunning: 2}

// decidingMembers returns the critical members of a unit, or all members if none is critical. Members that an
// operator has stopped count only if there are no others.
func (v *view) decidingMembers(u *api.Unit) (members []*api.Service, critical bool) {
	var all, vital, stopped []*api.Service
	for _, name := range u.Members {
		svc := v.services[name]
		if svc == nil {
			continue
		}
		if svc.StoppedMember != "" {
			stopped = append(stopped, svc)
			continue
		}
		all = append(all, svc)
		if svc.Critical {
			vital = append(vital, svc)
		}
	}
	switch {
	case len(all) == 0:
		return stopped, false
	case len(vital) == 0:
		return all, false
	}
	return vital, true
}

func titles(in []*api.Instance, sep string) string {
	var names []string
	for _, i := range in {
		names = append(names, i.Title())
	}
	return strings.Join(names, sep)
}

// Tally counts nodes and services by state.
type Tally struct {
	Nodes, NodesUp              int
	Services, Running, NotKnown int
	// Served and Protected count the verdicts that are yes, Single the services that run on their only node.
	Served, Protected, Single int
}

// Count tallies a snapshot.
func Count(s *api.Snapshot) Tally {
	t := Tally{Nodes: len(s.Nodes), Services: len(s.Services)}
	for i := range s.Nodes {
		if s.Nodes[i].State == api.NodeUp {
			t.NodesUp++
		}
	}
	for i, w := range LocateAll(s) {
		svc := &s.Services[i]
		if svc.Served.Yes() {
			t.Served++
		}
		if svc.Protected.Yes() {
			t.Protected++
		} else if svc.Protected != nil && svc.Protected.Cause == api.CauseSingleNode {
			t.Single++
		}
		switch w.Runs {
		case api.Running:
			t.Running++
		case api.NotKnown:
			t.NotKnown++
		}
	}
	return t
}
