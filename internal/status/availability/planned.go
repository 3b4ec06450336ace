package availability

import (
	"slices"
	"time"

	"srr/internal/api"
)

// maxTransition is how long a planned start, stop or switchover may take before it becomes an outage.
const maxTransition = time.Minute

// The flags that indicate no fault.
var (
	soundNodeFlags     = []string{api.FlagDrained, api.FlagDrainedHard, api.FlagMaintenance, api.FlagProbing, "settled"}
	soundInstanceFlags = []string{
		api.FlagReleased, api.FlagAnnounced, api.FlagStrict, api.FlagStandby,
		api.FlagHandsOver, api.FlagDraining, api.FlagPrepared, api.FlagAnycast,
	}
)

// plannedTransition reports whether a service is down only for its first start, or for an orderly start, stop or
// switchover. before has its periods so far. In doubt it is an outage. The sums do not make this distinction.
func plannedTransition(s *api.Snapshot, svc *api.Service, before []api.Period) bool {
	var latest api.Period
	if len(before) > 0 {
		latest = before[len(before)-1]
	}
	if latest.State == api.PeriodDown || !mayBeTransition(svc) {
		return false
	}
	if !slices.ContainsFunc(before, func(p api.Period) bool { return p.State == api.PeriodUp }) {
		return !inUnit(s, svc, hasFailed)
	}
	if svc.Why == api.WhyIneligible || inUnit(s, svc, func(i *api.Instance) bool { return hasFault(s, i) }) {
		return false
	}
	return latest.State == api.PeriodPlanned || latest.State == api.PeriodUp && mustLeave(s, svc, latest.Node)
}

// mayBeTransition reports whether the service is not served for a reason that also occurs in a start or a stop.
func mayBeTransition(svc *api.Service) bool {
	return svc.Served != nil && (svc.Served.Cause == api.CauseNotRunning || svc.Served.Cause == api.CauseNotAnnounced || svc.Served.Cause == api.CauseStopped)
}

// inUnit reports whether an instance of the service or of its group matches a predicate.
func inUnit(s *api.Snapshot, svc *api.Service, is func(*api.Instance) bool) bool {
	for i := range s.Services {
		if member := &s.Services[i]; member.Unit() == svc.Unit() && len(member.Select(is)) > 0 {
			return true
		}
	}
	return false
}

// hasFailed reports whether an instance has failed or is unreachable.
func hasFailed(i *api.Instance) bool { return i.Failure != nil || !i.LastKnown.IsZero() }

// hasFault reports whether there is any sign of a fault in an instance or its node.
func hasFault(s *api.Snapshot, i *api.Instance) bool {
	n := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == i.RouterID })
	if hasFailed(i) || n < 0 || s.Nodes[n].State != api.NodeUp {
		return true
	}
	return !allIn(i.Flags, soundInstanceFlags) || !allIn(s.Nodes[n].Flags, soundNodeFlags)
}

func allIn(flags, allowed []string) bool {
	return !slices.ContainsFunc(flags, func(f string) bool { return !slices.Contains(allowed, f) })
}

// mustLeave reports whether an operator has stopped the service, or its node is drained or no longer ranks first.
func mustLeave(s *api.Snapshot, svc *api.Service, node string) bool {
	u := slices.IndexFunc(s.Units, func(u api.Unit) bool { return u.Key() == svc.Unit() })
	if svc.StoppedMember != "" || u >= 0 && s.Units[u].Stopped() {
		return true
	}
	n := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.Title() == node })
	if u < 0 || n < 0 {
		return false
	}
	ranking := s.Units[u].Ranking
	return s.Nodes[n].Has(api.FlagDrained) || len(ranking) > 0 && ranking[0] != s.Nodes[n].RouterID
}
