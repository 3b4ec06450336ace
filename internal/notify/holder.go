package notify

import (
	"maps"
	"slices"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// holder is the node that last ran a unit.
type holder struct {
	node   routerid.ID
	intent api.Intent // the operators' intent when it began to run there
}

// failovers reports the units that this node has taken over from another; the new holder reports a failover. Units that
// have disappeared are forgotten; those that this node may run are always present.
func (w *Watcher) failovers(s *api.Snapshot) (out []Notice) {
	members := decisive(s)
	before := w.holders
	w.holders = make(map[string]holder, len(s.Units))
	for i := range s.Units {
		u := &s.Units[i]
		if m := members[u.Key()]; len(m) == 1 && m[0].Anycast != nil { // it has no holder
			continue
		}
		was, known := before[u.Word()]
		now, ok := holderOf(members[service.Unit{Name: u.Name, Group: u.Group}])
		switch {
		case known && (!ok || was.node == now): // unchanged, in transition or stopped: remember the last holder
			w.holders[u.Word()] = was
			continue
		case !ok:
			continue
		}
		w.holders[u.Word()] = holder{now, intentOf(u)}
		if known && now == s.RouterID {
			m := move{s, u, members[service.Unit{Name: u.Name, Group: u.Group}], was}
			out = append(out, m.notices()...)
		}
	}
	return out
}

// intentOf returns the operators' intent for a unit. The completion of a move does not count as a change.
func intentOf(u *api.Unit) api.Intent {
	if u.Intent == nil {
		return api.Intent{}
	}
	in := *u.Intent
	in.Spent = false
	return in
}

// decisive are the members that move each unit: the critical ones, or all if
// there are none.
func decisive(s *api.Snapshot) map[service.Unit][]*api.Service {
	all, critical := map[service.Unit][]*api.Service{}, map[service.Unit][]*api.Service{}
	for i := range s.Services {
		svc := &s.Services[i]
		u := svc.Unit()
		all[u] = append(all[u], svc)
		if svc.Critical || !u.Group {
			critical[u] = append(critical[u], svc)
		}
	}
	maps.Copy(all, critical)
	return all
}

// holderOf returns the single node on which a unit's decisive members run, provided that none is starting or stopping.
func holderOf(members []*api.Service) (on routerid.ID, ok bool) {
	for _, svc := range members {
		if slices.ContainsFunc(svc.InTransition(), func(i *api.Instance) bool { return i.Hold != api.Released }) {
			return 0, false
		}
		for _, i := range svc.Running() {
			if on != 0 && on != i.RouterID {
				return 0, false
			}
			on = i.RouterID
		}
	}
	return on, on != 0
}

// move is a unit that this node runs now, and another one ran before.
type move struct {
	s       *api.Snapshot
	u       *api.Unit
	members []*api.Service // the decisive ones
	was     holder
}

// notices reports the move unless it was planned.
func (m *move) notices() []Notice {
	why, planned := m.cause()
	if planned {
		return nil
	}
	from, to := m.s.NodeTitle(m.was.node), m.s.NodeTitle(m.s.RouterID)
	return []Notice{cleaned(Notice{
		Event: Failover, Subject: m.u.Title(), At: m.s.At, From: from, To: to, Why: why,
		Text:   "now runs on " + to + ", previously on " + from + ": " + why,
		Advice: "srrctl explain " + m.u.Word(),
	})}
}

// cause says why a unit left the node that it was on, and whether an operator
// wanted that.
func (m *move) cause() (why string, planned bool) {
	s, u, was := m.s, m.u, m.was
	name := s.NodeTitle(was.node)
	i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == was.node })
	switch {
	case i < 0:
		return "nothing is known of " + name + " any more", false
	case s.Nodes[i].Has(api.FlagLeaving), s.Nodes[i].Has(api.FlagDrained):
		return "", true
	case s.Nodes[i].State == api.NodeDown:
		return name + " cannot be reached", false
	case s.Nodes[i].Has(api.FlagCutOff):
		return name + " is cut off", false
	}
	if why := m.failure(); why != "" {
		return why, false
	}
	if s.Nodes[i].State == api.NodeSilent {
		return "srrd on " + name + " does not respond", false
	}
	if u.Intent != nil && intentOf(u) != was.intent || m.gone() {
		return "", true
	}
	return s.NodeTitle(s.RouterID) + " ranks better", false
}

// failure describes the failure of a member on the old node; "" if there is none.
func (m *move) failure() string {
	for _, svc := range m.members {
		for i := range svc.Instances {
			in := &svc.Instances[i]
			if in.RouterID != m.was.node {
				continue
			}
			failed := []string{service.FailedReleased.String(), service.FailedHeld.String(), service.Refused.String()}
			if slices.Contains(failed, in.State) || in.Has(api.FlagFailing) {
				why := svc.Name + " failed on " + in.Title()
				if f := in.Failure; f != nil {
					why += ": " + f.Code
					if f.Text != "" {
						why += ": " + f.Text
					}
				}
				return why
			}
		}
	}
	return ""
}

// gone reports whether a member is absent, deactivated or disabled on the old node.
func (m *move) gone() bool {
	for _, svc := range m.members {
		inst := svc.On(m.was.node)
		if inst == nil {
			return true
		}
		switch inst.State {
		case service.Disabled.String(), service.Inactive.String(), service.Deactivated.String():
			return true
		}
	}
	return false
}
