package diagnosis

import (
	"cmp"
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

func (v *view) unitProblems(u *api.Unit) []finding {
	about, explain := aboutUnit(u), "srrctl explain "+u.Word()
	switch disk := v.following(u); {
	case u.Stopped() && disk != nil:
		return []finding{found(alarm.Stopped, about, "stopped: "+disk.Name+" "+api.FollowsSite).advise(Promotion(disk.Mirror))}
	case u.Stopped():
		text := join("stopped by "+cmp.Or(u.Intent.Author, "an operator"), u.Intent.Reason)
		if disk := v.SupersededDisk(u.Key()); disk != nil {
			return []finding{found(alarm.Stopped, about, "stopped: "+disk.Name+" is superseded").advise(explain)}
		}
		if u.Intent.Author == api.FollowerAuthor {
			return []finding{found(alarm.Stopped, about, text).advise(AfterPromotion(u.Word()))}
		}
		run := api.RequestAction("Run", 0, api.Request{Verb: api.Run, Unit: u.Word()})
		return []finding{found(alarm.Stopped, about, text).with(v.actionOnNodeFor(u.Key(), run))}
	case v.blind: // the candidates are unknown
	case u.Colocated != "" && !v.ineligible(u):
		return []finding{found(alarm.Colocated, about, u.Colocated).advise(v.adviceOnNodeFor(u.Key(), explain))}
	case v.local[u.Key()] && u.Eligible == 0 && v.ineligible(u):
		why := cmp.Or(v.Lacks(u.Key()), v.noLeader(u), join("no node may run it", v.failedMember(u)))
		return []finding{found(alarm.Ineligible, about, "runs nowhere: "+why).since(v.members[u.Key()][0].DownSince).advise(explain)}
	}
	return nil
}

// AfterPromotion is the advice for a unit that its follower has stopped. A start could run it at both sites.
func AfterPromotion(unit string) string {
	return "it may run at the follower's site now. Only if srrctl follow status there shows no promotion: srrctl run " + unit
}

// following returns the disk of a unit that follows another site, or nil.
func (v *view) following(u *api.Unit) *api.Service {
	for _, svc := range v.members[u.Key()] {
		if svc.Mirror.AtRecoverySite() {
			return svc
		}
	}
	return nil
}

// noLeader explains an ineligible unit if one of its members is on standby on a reachable node; otherwise it returns
// "".
func (v *view) noLeader(u *api.Unit) string {
	for _, svc := range v.members[u.Key()] {
		if len(svc.Select(func(i *api.Instance) bool { return i.Has(api.FlagStandby) && v.reachable(i) })) > 0 {
			return "no node leads, by the checks of " + svc.Name
		}
	}
	return ""
}

// failedMember names a member that has failed on a reachable node; otherwise it returns "".
func (v *view) failedMember(u *api.Unit) string {
	failed := func(i *api.Instance) bool { return i.State == service.FailedReleased.String() && v.reachable(i) }
	for _, svc := range v.members[u.Key()] {
		if on := svc.Select(failed); len(on) > 0 {
			return svc.Name + " has failed on " + titles(on, " and ")
		}
	}
	return ""
}

// ineligible reports whether a member does not run because no node may run the unit.
func (v *view) ineligible(u *api.Unit) bool {
	return slices.ContainsFunc(u.Members, func(name string) bool {
		svc := v.services[name]
		return svc != nil && v.locate(svc).Why == api.WhyIneligible
	})
}

// adviceOnNodeFor prefixes a command about a unit with the node to run it on, if the unit is not configured locally.
func (v *view) adviceOnNodeFor(u service.Unit, command string) string {
	if n := v.nodeFor(u); n != nil && !n.Self {
		return "on " + n.Title() + ": " + command
	}
	return command
}

// CommandNodes returns for each unit a node that accepts commands about it, preferably the responding one. The node is
// nil if none with the unit is up.
func CommandNodes(s *api.Snapshot) map[service.Unit]*api.Node {
	v := newView(s)
	nodes := make(map[service.Unit]*api.Node, len(v.members))
	for u := range v.members {
		nodes[u] = v.nodeFor(u)
	}
	return nodes
}

func (v *view) nodeFor(u service.Unit) *api.Node {
	if v.local[u] {
		return v.nodes[v.RouterID]
	}
	for _, svc := range v.members[u] {
		for k := range svc.Instances {
			if n := v.nodes[svc.Instances[k].RouterID]; n != nil && n.State == api.NodeUp {
				return n
			}
		}
	}
	return nil
}
