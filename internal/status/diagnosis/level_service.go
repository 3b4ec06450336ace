package diagnosis

import (
	"strings"

	"srr/internal/api"
)

// ServiceLevel assesses a service by its placement and, if that is good, by its verdicts.
func ServiceLevel(svc *api.Service, w *Where) Level {
	level := placementLevel(svc, w)
	if level != LevelGood {
		return level
	}
	if svc.HasPlannedInterruption() { // it waits for its first check
		return LevelBusy
	}
	if worst := max(ServedLevel(svc.Served), ProtectedLevel(svc.Protected)); worst > LevelOff {
		return worst
	}
	return LevelGood
}

func placementLevel(svc *api.Service, w *Where) Level {
	switch a := svc.Anycast; {
	case w.Runs == api.Running && w.Copies() > 1:
		return LevelFailed
	case w.Runs == api.Running && a != nil && a.Serving > 0 && a.BelowMin():
		return LevelDegraded
	case w.Runs == api.Running:
		return LevelGood
	case w.Runs == api.NotKnown:
		return LevelDegraded
	case w.Why == api.WhyChanging, w.Why == api.WhyJoining:
		return LevelBusy
	case w.Outage():
		return LevelFailed
	}
	return LevelOff
}

// ProtectedLevel assesses a verdict on protection. Only a yes is good; v is nil if an older srrd has answered.
func ProtectedLevel(v *api.Verdict) Level {
	switch {
	case v.Yes():
		return LevelGood
	case v.Green():
		return LevelOff
	case v == nil, v.Severity() == api.Notice:
		return LevelUnconfirmed
	}
	return LevelDegraded
}

// ServedLevel is like ProtectedLevel, except that a lasting no is an outage.
func ServedLevel(v *api.Verdict) Level {
	level := ProtectedLevel(v)
	if level == LevelDegraded && v.Answer == api.AnswerNo {
		return LevelFailed
	}
	return level
}

// GroupBadges assesses all groups, by name.
func GroupBadges(s *api.Snapshot) map[string]Badge {
	tallies := map[string]groupTally{}
	for i, w := range LocateAll(s) {
		if svc := &s.Services[i]; svc.Group != "" {
			t := tallies[svc.Group]
			t.add(svc, &w)
			tallies[svc.Group] = t
		}
	}
	badges := make(map[string]Badge, len(tallies))
	for name, t := range tallies {
		badges[name] = t.badge()
	}
	return badges
}

// groupTally counts the members of a group by their placement.
type groupTally struct {
	members, running, off, busy, unknown int
	twice, criticalDown                  bool
}

func (t *groupTally) add(svc *api.Service, w *Where) {
	t.members++
	switch level := placementLevel(svc, w); {
	case w.Runs == api.Running && level == LevelFailed:
		t.twice = true
	case w.Runs == api.Running:
		t.running++
	case w.Runs == api.NotKnown:
		t.unknown++
	case level == LevelOff:
		t.off++
	case level == LevelBusy:
		t.busy++
	case svc.Critical:
		t.criticalDown = true
	}
}

// badge sums up the members. A group serves while its critical ones run.
func (t *groupTally) badge() Badge {
	switch {
	case t.twice:
		return Badge{LevelFailed, "runs twice"}
	case t.running == t.members:
		return Badge{LevelGood, "runs"}
	case t.off == t.members:
		return Badge{LevelOff, "stopped"}
	case t.unknown > 0 && t.unknown+t.running+t.off == t.members:
		return Badge{LevelDegraded, "not known"}
	case t.busy > 0:
		return Badge{LevelBusy, "moving"}
	case t.running == 0:
		return Badge{LevelFailed, "down"}
	case t.criticalDown:
		return Badge{LevelFailed, "partly running"}
	}
	return Badge{LevelDegraded, "partly running"}
}

// InstanceBadge assesses an instance of a service. It does not call a standby ready that could not take over.
func InstanceBadge(svc *api.Service, i *api.Instance) Badge {
	b := Badge{InstanceLevel(i), i.Word()}
	if n := svc.Anycast.On(i.RouterID); n != nil {
		b.Label = string(n.State)
		if b.Level == LevelGood && !n.Serves() {
			b.Level = LevelDegraded
		}
	}
	switch p := i.Preflight; {
	case b.Level != LevelReady:
	case svc.Mirror.AtRecoverySite():
		return Badge{LevelOff, "follows another site"}
	case i.Has(api.FlagOutOfDate):
		return Badge{LevelDegraded, "replica out of date"}
	case p != nil && (p.Result == api.PreflightFailed || p.Result == api.PreflightOverdue):
		return Badge{LevelDegraded, "preflight " + p.Result}
	}
	return b
}

// InstanceLevel assesses whether an instance runs.
func InstanceLevel(i *api.Instance) Level {
	config, run, _ := strings.Cut(i.State, "/")
	switch {
	case !i.LastKnown.IsZero():
		return LevelOff
	case i.Has(api.FlagStray) && i.Has(api.FlagStrict):
		return LevelFailed
	case i.Hold == api.Unknown, i.Has(api.FlagStray), i.Has(api.FlagProbeFailed):
		return LevelDegraded
	case i.Runs():
		return LevelGood
	case strings.HasPrefix(run, "failed"), config == "failed":
		return LevelFailed
	case run == "starting", run == "stopping":
		return LevelBusy
	case config == "active" && run == "stopped":
		return LevelReady
	}
	return LevelOff
}

// StateLevel assesses a state of which nothing else is known, such as that of an event.
func StateLevel(state string) Level { return InstanceLevel(&api.Instance{State: state}) }

// HealthLevel assesses the result of a health check.
func HealthLevel(health string) Level {
	switch health {
	case "up":
		return LevelGood
	case "down":
		return LevelFailed
	case "unknown":
		return LevelDegraded
	}
	return LevelOff
}

// AnycastLevel assesses one node of an anycast service.
func AnycastLevel(n api.AnycastNode) Level {
	if n.Serves() && n.Unverified == "" {
		return LevelGood
	}
	return LevelDegraded
}
