package diagnosis

import (
	"cmp"
	"slices"

	"srr/internal/api"
	"srr/internal/medium"
)

// WhyNeeded returns why the cluster cannot do without a server or witness now; "": it can. The hosts in ahead are about
// to reboot, and count as absent.
func WhyNeeded(s *api.Snapshot, host string, ahead []string) string {
	if Blind(s) {
		return s.Node + " does not know the state of the other nodes"
	}
	for k := range s.Nodes {
		if n := &s.Nodes[k]; n.State == api.NodeUp && Joining(s, n.RouterID) {
			return n.Title() + " is still joining"
		}
	}
	return (&absence{view: newView(s), host: host, ahead: ahead}).harm()
}

// absence is the cluster without a host, and without those that reboot before it.
type absence struct {
	*view
	host  string
	ahead []string
}

func (a *absence) stays(name string) bool {
	n := a.NodeNamed(name)
	isHeard := n == nil || n.State == api.NodeUp // a witness is no node
	return isHeard && name != a.host && !slices.Contains(a.ahead, name)
}

// harm describes the first service that would suffer.
func (a *absence) harm() string {
	for k := range a.Services {
		svc := &a.Services[k]
		if a.stopped(svc) {
			continue
		}
		if why := cmp.Or(a.lacksVote(svc), a.lacksReplica(svc), a.lacksNode(svc)); why != "" {
			return why
		}
	}
	return ""
}

func (a *absence) lacksVote(svc *api.Service) string {
	q := a.Quorum
	if q == nil || !svc.Strict() {
		return ""
	}
	if q.Changing != "" {
		return "the voters are being changed"
	}
	var missing []string
	counts := func(v *api.Voter) bool {
		isUsable := v.Fault == "" && a.stays(v.Name) && a.hasQuorum(v.Name) && a.isUsedByHolder(svc, v.Name)
		if n := a.NodeNamed(v.Name); q.Storage() != nil && n != nil && n.Has(api.FlagDrained) {
			isUsable = isUsable && q.Storage().Fault == "" // it is handed no vote, and must win the race
		}
		if !isUsable {
			missing = append(missing, v.Name)
		}
		return isUsable
	}
	if !needsVote(q, a.host, counts) {
		return ""
	}
	return svc.Name + " needs the vote of " + a.host + sinceMissing(missing)
}

// hasQuorum is false for a server that has not reached the voters yet, and so could take no strict service.
func (a *absence) hasQuorum(name string) bool {
	n := a.NodeNamed(name)
	return n == nil || !n.Has(api.FlagNoQuorum) && !n.Evidence.LacksVotes()
}

// isUsedByHolder reports whether the node of a strict service reaches a voter, as far as it says.
func (a *absence) isUsedByHolder(svc *api.Service, voter string) bool {
	return !slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool {
		n := a.nodes[i.RouterID]
		return n != nil && n.Name != a.host && n.Evidence.Voters > 0 && !slices.Contains(n.Evidence.Usable, medium.NameHash(voter))
	})
}

func (a *absence) lacksReplica(svc *api.Service) string {
	if svc.Mirror == nil {
		return ""
	}
	if own := svc.Mirror.Of(a.host); own == nil || own.State != api.CopyGood {
		return ""
	}
	why := ""
	for k := range svc.Mirror.Copies {
		switch c := &svc.Mirror.Copies[k]; {
		case c.Node == a.host:
		case c.UpToDate() && a.stays(c.Node) && !slices.ContainsFunc(svc.Instances, isStaleOn(c.Node)):
			return ""
		case c.UpToDate():
			why = cmp.Or(why, svc.Name+" needs its replica on "+a.host)
		default:
			why = svc.Name + " needs its replica on " + a.host + ", since that on " + c.Node + " is " + c.Summary()
		}
	}
	return why
}

// isStaleOn matches the record of a node that has not learned of the end of its resync.
func isStaleOn(node string) func(api.Instance) bool {
	return func(i api.Instance) bool { return i.Node == node && i.Has(api.FlagOutOfDate) }
}

// lacksNode keeps the nodes of a service from all rebooting together. The drain decides whether one can leave.
func (a *absence) lacksNode(svc *api.Service) string {
	offered := svc.Select((*api.Instance).Offered)
	isOnHost := slices.ContainsFunc(offered, func(i *api.Instance) bool { return i.Node == a.host })
	isShared := slices.ContainsFunc(offered, func(i *api.Instance) bool { return slices.Contains(a.ahead, i.Node) })
	if isOnHost && isShared && !a.hasEnoughNodes(svc) {
		return svc.Name + " needs " + a.host
	}
	return ""
}

func (a *absence) hasEnoughNodes(svc *api.Service) bool {
	needed := 1
	if svc.Anycast != nil {
		needed = svc.Anycast.Min
	}
	remaining := slices.DeleteFunc(svc.Select((*api.Instance).Offered), func(i *api.Instance) bool {
		n := a.nodes[i.RouterID]
		return !a.stays(i.Node) || hasGivenUp(i) || n == nil || !hasJoined(n) || n.Has(api.FlagDrained) || n.Has(api.FlagMaintenance)
	})
	return len(remaining) >= needed
}

// AwaitedStandby describes a service that can leave a host only when an absent server is back; "": there is none.
func AwaitedStandby(s *api.Snapshot, host string) string {
	a := &absence{view: newView(s), host: host}
	for k := range s.Services {
		svc := &s.Services[k]
		runsOnHost := slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return i.Node == host })
		if !runsOnHost || a.hasEnoughNodes(svc) {
			continue
		}
		for k := range s.Nodes {
			if n := &s.Nodes[k]; !hasJoined(n) && wasStandby(svc, n) {
				return svc.Name + " needs " + host + " until " + n.Title() + " is back"
			}
		}
	}
	return ""
}

// hasJoined can be false for a minute after a boot, while the node's OSPF adjacency forms.
func hasJoined(n *api.Node) bool { return n.State == api.NodeUp && !n.Has(api.FlagJoinGate) }

// wasStandby is for an absent node. One that has shut down has no instances, so only the verdict names it.
func wasStandby(svc *api.Service, n *api.Node) bool {
	if i := svc.On(n.RouterID); i != nil {
		return i.Offered()
	}
	return svc.Protected != nil && svc.Protected.Node == n.Title()
}
