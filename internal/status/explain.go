package status

import (
	"fmt"
	"slices"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// Explain converts an explanation to its API form: where the unit is and why, why it is not on each other node, and
// which commands would change that.
func Explain(s api.Snapshot, e node.Explanation) api.Explain {
	if disk := s.FollowingDisk(e.Unit); disk != nil {
		return explainFollowing(&s, &e, disk)
	}
	v := api.Explain{Unit: e.Unit.Name, Group: e.Unit.Group, Node: s.Node, Alone: diagnosis.Isolation(&s), Verdict: Named(&s, verdict(&s, &e))}
	v.Anycast, v.Avoids = anycastOf(&s, &e), explainAvoids(&s, e.Avoids)
	if v.Anycast == nil {
		for k := range e.Candidates {
			v.Candidates = append(v.Candidates, candidateView(&s, &e, k))
		}
	}
	if e.Blocked != "" {
		v.Blocking = append(v.Blocking, Named(&s, e.Blocked))
	}
	for _, m := range e.Members {
		if m.Waits != "" && m.Waits != e.Here {
			v.Blocking = append(v.Blocking, fmt.Sprintf("%s here is %s and waits: %s", m.Service, service.StateWords(m.State.String()), Named(&s, m.Waits)))
		}
	}
	for _, o := range e.Objections {
		v.Objections = append(v.Objections, Named(&s, o))
	}
	v.Changes = changes(&s, &e)
	return v
}

// explainFollowing omits the obstacles that the core knows of: at a recovery site, only a promotion removes them.
func explainFollowing(s *api.Snapshot, e *node.Explanation, disk *api.Service) api.Explain {
	why := disk.Name + " " + api.FollowsSite
	v := api.Explain{
		Unit: e.Unit.Name, Group: e.Unit.Group, Node: s.Node, Alone: diagnosis.Isolation(s),
		Verdict: e.Unit.String() + " runs nowhere: " + why, Changes: []string{diagnosis.Promotion(disk.Mirror)},
	}
	for k := range e.Candidates {
		c := candidateView(s, e, k)
		c.WhyNot = []string{why}
		v.Candidates = append(v.Candidates, c)
	}
	return v
}

func anycastOf(s *api.Snapshot, e *node.Explanation) *api.Anycast {
	return s.AnycastOf(&api.Unit{Name: e.Unit.Name, Group: e.Unit.Group})
}

// verdict describes where the unit runs, consistently with the other views, and why.
func verdict(s *api.Snapshot, e *node.Explanation) string {
	u, w := s.Unit(e.Unit), diagnosis.Where{Runs: api.NotRunning, Why: api.WhyNowhere}
	if u != nil {
		w = diagnosis.LocateUnit(s, u)
	}
	nowhere := e.Unit.String() + " runs nowhere"
	anycast := anycastOf(s, e)
	switch {
	case w.Runs == api.Running && anycast != nil:
		return fmt.Sprintf("%s is an anycast service: %s, and the minimum is %d", e.Unit, anycast.Summary(), anycast.Min)
	case w.Runs == api.Running && len(w.On) == 1 && u.Colocated != "":
		return e.Unit.String() + " " + u.Colocated
	case w.Runs == api.Running && len(w.On) > 1:
		return fmt.Sprintf("%s is on %s", e.Unit, w.Titles())
	case w.Runs == api.Running:
		return fmt.Sprintf("%s is on %s%s", e.Unit, w.Titles(), placementReason(s, e, w.On[0].RouterID))
	case w.Runs == api.NotKnown && len(w.On) > 0:
		return fmt.Sprintf("%s may run on %s: %s", e.Unit, w.Titles(), w.Why)
	case w.Runs == api.NotKnown:
		return fmt.Sprintf("%s may run elsewhere: %s", e.Unit, w.Why)
	case w.Why == api.WhyStopped && !u.Stopped():
		return nowhere + ": an operator has stopped its members"
	case w.Why == api.WhyStopped:
		return nowhere + ": " + u.Intent.Author + " stopped it"
	case w.Why == api.WhyIneligible && s.Lacks(e.Unit) != "":
		return nowhere + ": " + s.Lacks(e.Unit)
	case w.Why == api.WhyNotOffered, w.Why == api.WhyIneligible:
		return nowhere + ": " + string(w.Why)
	case diagnosis.ExclusionDiffers(s, e.Unit) != "":
		return nowhere + ": " + diagnosis.ExclusionDiffers(s, e.Unit)
	case e.Blocked != "":
		return nowhere + " yet: " + e.Blocked
	case len(e.Candidates) == 0, anycast != nil:
		return nowhere
	}
	return fmt.Sprintf("%s yet; %s ranks first", nowhere, s.NodeTitle(e.Candidates[0].Node))
}

// placementReason says why the unit is on a node and not on another one.
func placementReason(s *api.Snapshot, e *node.Explanation, on routerid.ID) string {
	k := slices.IndexFunc(e.Candidates, func(c node.RankedCandidate) bool { return c.Node == on })
	switch {
	case k < 0:
		return ""
	case k > 0 && handsOver(s, e, on):
		return fmt.Sprintf(", and serves until %s has taken it over", s.NodeTitle(e.Candidates[0].Node))
	case k > 0 && e.FailbackDelay == service.NeverFailBack && e.Candidates[k].Against >= selection.RuleConfig:
		return fmt.Sprintf(", although %s ranks better: it does not fail back (failback-delay: never)", s.NodeTitle(e.Candidates[0].Node))
	case k > 0 && e.Delayed != "":
		return fmt.Sprintf(", although %s ranks better: the move waits, as %s", s.NodeTitle(e.Candidates[0].Node), e.Delayed)
	case k > 0:
		return fmt.Sprintf(", although %s ranks better: that node has not taken it over yet", s.NodeTitle(e.Candidates[0].Node))
	case len(e.Candidates) == 1:
		return ": there is no other candidate"
	}
	other := &e.Candidates[1]
	return fmt.Sprintf(", ahead of %s by the rule %q", s.NodeTitle(other.Node), other.Against)
}

func handsOver(s *api.Snapshot, e *node.Explanation, on routerid.ID) bool {
	return len(membersOn(s, e, on, func(i *api.Instance) bool { return i.Has(api.FlagHandsOver) })) > 0
}

func candidateView(s *api.Snapshot, e *node.Explanation, k int) api.Candidate {
	c := &e.Candidates[k]
	v := api.Candidate{
		RouterID: c.Node, Node: s.NodeTitle(c.Node), Eligible: c.Eligible(),
		Holds: c.Hold == selection.HoldsUnit, Facts: facts(c),
	}
	here := c.Node == s.RouterID && e.Here != ""
	switch _, old := s.OldCopy(e.Unit, v.Node); {
	case c.Eligible(), here && (c.Bar == selection.BarOutOfDate || c.Bar == selection.BarStandby): // e.Here gives more detail
	case old != nil && c.Bar == selection.BarOutOfDate:
		v.WhyNot = append(v.WhyNot, "its copy of the disk is "+old.Summary())
	default:
		v.WhyNot = append(v.WhyNot, c.Bar.String())
	}
	if here && !slices.Contains(v.WhyNot, e.Here) {
		v.WhyNot = append(v.WhyNot, Named(s, e.Here))
	}
	if k+1 < len(e.Candidates) {
		next := &e.Candidates[k+1]
		v.Rule = next.Against.String()
		v.Comparison = comparison(next.Against, c, next)
	}
	return v
}

func comparison(rule selection.Rule, a, b *node.RankedCandidate) string {
	switch rule {
	case selection.RulePreference:
		return fmt.Sprintf("%d > %d", a.Preference, b.Preference)
	case selection.RuleAvoid:
		return "the next runs an avoided service"
	case selection.RuleClaim:
		return fmt.Sprintf("claim %d > %d", a.Claim, b.Claim)
	case selection.RuleLot:
		return fmt.Sprintf("%d > %d", a.Claim, b.Claim)
	case selection.RuleRouterID:
		return fmt.Sprintf("%s > %s", a.Node, b.Node)
	case selection.RuleEligible:
		return b.Bar.String()
	}
	return ""
}

func facts(c *node.RankedCandidate) []string {
	fs := []string{fmt.Sprintf("preference %d", c.Preference), fmt.Sprintf("claim %d", c.Claim)}
	add := func(on bool, word string) {
		if on {
			fs = append(fs, word)
		}
	}
	add(c.Hold == selection.HoldsUnit, "holds it")
	add(c.Hold == selection.HoldsStarting, "is starting it")
	add(c.HeldOff, "held off after a failure")
	add(c.Unhealthy, "its check is down")
	add(c.Unreached && !c.Unhealthy, "cannot announce its addresses")
	add(c.Colocated, "runs an avoided service")
	add(c.Drained, "drained")
	add(c.IsRecalled, "needed, since clients reach no other node")
	add(c.Pinned || c.Maintained, "in maintenance")
	add(c.MoveTarget, "target of a move")
	add(!c.SameConfig, "another configuration")
	return fs
}

// changes lists an operator's options. Each ends with a command that can be typed verbatim.
func changes(s *api.Snapshot, e *node.Explanation) (out []string) {
	unit := (&api.Unit{Name: e.Unit.Name, Group: e.Unit.Group}).Word()
	switch disk := s.SupersededDisk(e.Unit); {
	case disk != nil:
		return []string{api.SupersededAdvice(disk.Name)}
	case e.Intent.Kind != medium.IntentStopped:
	case e.Intent.Author == api.FollowerAuthor:
		return []string{diagnosis.AfterPromotion(unit)}
	default:
		out = append(out, "to start it again: srrctl run "+unit)
	}
	if k := slices.IndexFunc(e.Candidates, func(c node.RankedCandidate) bool { return handsOver(s, e, c.Node) }); k >= 0 {
		out = append(out, "to cancel the move: srrctl move "+unit+" "+s.NodeTitle(e.Candidates[k].Node))
	} else if e.Intent.Kind == medium.IntentPrefer && !e.MoveSpent {
		out = append(out, "to undo the move to "+s.NodeTitle(e.Intent.Target)+": srrctl unmove "+unit)
	}
	for i := range s.Services {
		for _, inst := range s.Services[i].Instances {
			if svc := &s.Services[i]; inst.NeedsWord && svc.Unit() == e.Unit {
				out = append(out, "after verifying that it is not running on that node: srrctl confirm-stopped "+inst.Title()+" "+svc.Name)
			}
		}
	}
	if diagnosis.ExclusionDiffers(s, e.Unit) != "" {
		return append(out, diagnosis.SameExclusion) // nothing else would move it
	}
	anycast := anycastOf(s, e)
	for k := range e.Candidates {
		c := &e.Candidates[k]
		title := s.NodeTitle(c.Node)
		switch n := anycast.On(c.Node); {
		case n != nil && n.Serves():
		case n != nil && (n.State == api.AnycastWithdrawn || n.State == api.AnycastUnhealthy):
			out = append(out, "to see why it is unhealthy, on "+title+": srrctl output "+unit+" check")
		case c.Bar == selection.BarFailed || c.HeldOff:
			for _, name := range membersOn(s, e, c.Node, func(i *api.Instance) bool { return i.Failure != nil || i.Has(api.FlagHeldOff) }) {
				out = append(out, "when the failure is fixed, on "+title+": srrctl clear "+name)
			}
		case c.Bar == selection.BarInactive:
			for _, name := range membersOn(s, e, c.Node, func(i *api.Instance) bool { return !i.Offered() }) {
				out = append(out, "on "+title+": srrctl activate "+name)
			}
		case c.Bar == selection.BarNoWatchdog:
			out = append(out, "to see why its watchdog does not work, on "+title+": srrctl doctor")
		case c.Bar == selection.BarNoQuorum:
			out = append(out, "to see which voters do not answer, on "+title+": srrctl quorum")
		case c.Unhealthy:
			out = append(out, "to see why its check is down, on "+title+": srrctl status")
		case c.Unreached:
			out = append(out, "to see why its addresses cannot be announced, on "+title+": srrctl doctor")
		case c.Drained && !c.IsRecalled:
			out = append(out, "on "+title+": srrctl undrain")
		case c.Pinned || c.Maintained:
			out = append(out, "on "+title+": srrctl maintenance off")
		case c.Eligible() && c.Hold == selection.HoldsNothing && anycast == nil:
			out = append(out, "srrctl move "+unit+" "+title)
		}
	}
	return append(out, copyChanges(s, e.Unit)...)
}

// membersOn returns the members of a unit whose instance on a node satisfies a predicate.
func membersOn(s *api.Snapshot, e *node.Explanation, on routerid.ID, is func(*api.Instance) bool) (names []string) {
	for i := range s.Services {
		svc := &s.Services[i]
		if inst := svc.On(on); svc.Unit() == e.Unit && inst != nil && is(inst) {
			names = append(names, svc.Name)
		}
	}
	return names
}
