package shared

import (
	"cmp"
	"context"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/node/selection"
	"srr/internal/sharedconfig/history"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
)

// The removal of a running server begins with stepDrain. Until its services are served elsewhere, it keeps its replicas, its
// vote and its keys.

// ownDrain is the state of stepDrain on the server that leaves.
type ownDrain struct {
	evacuation *diagnosis.Evacuation
	wasDrained bool
}

func (d *ownDrain) decide(now time.Duration, s *api.Snapshot, step history.Step) action {
	if diagnosis.Blind(s) {
		return action{waits: "this server does not know the state of the other nodes"}
	}
	n := s.NodeNamed(step.Node)
	isDrained := n != nil && n.Has(api.FlagDrained)
	if d.wasDrained && !isDrained && step.Other == "" {
		return action{cancels: true}
	}
	if d.evacuation == nil {
		d.evacuation = diagnosis.NewEvacuation(s, diagnosis.Departure)
	}
	if !isDrained {
		return action{verb: api.Drain}
	}
	d.wasDrained = true
	p := d.evacuation.Observe(now, s)
	if err := cmp.Or(p.Err, p.Stalled); err != nil {
		return action{operator: err.Error()}
	}
	return action{done: len(p.Pending) == 0}
}

// planCanceled gives up the removal of a server that an operator has undrained.
func (x *situation) planCanceled(name string) *plan {
	p := x.newPlan("cancel the removal of "+name+", which was undrained", nil)
	t := p.change.Trust
	t.Steps = t.Steps[slices.Index(t.Steps, history.Step{Kind: stepRevoke, Node: name})+1:]
	expireDown(t)
	return p
}

// checkPreflights refuses a removal whose drain would be refused only because of a preflight or a missing member, which no wait mends.
func (s *Shared) checkPreflights(ctx context.Context, snapshot *api.Snapshot, name string) (err error) {
	loopErr := s.host.InLoop(ctx, func() {
		for k := range snapshot.Services {
			svc, core := &snapshot.Services[k], s.host.Core()
			runsThere := slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return i.Node == name })
			if !runsThere || core.WhyStays(svc.Unit(), selection.ForDrain) != "" {
				continue
			}
			if why := core.WhyStays(svc.Unit(), selection.ForDeparture); why != "" {
				advice := "repair the standby, or first run srrctl drain " + name + " --stop"
				err = refuse("preflight", advice, "no other node could take %s (%s)", svc.Name, status.Named(snapshot, why))
			}
		}
	})
	return cmp.Or(loopErr, err)
}

func isBeingRemoved(t *history.Trust, name string) bool {
	return slices.Contains(t.Steps, history.Step{Kind: stepRevoke, Node: name})
}

// awaitRemoval sets the result to pending, or to failing if the services cannot leave. A server that removes itself cannot
// report the end, and waits only for its drain.
func (s *Shared) awaitRemoval(ctx context.Context, name string, result *api.SharedResult) {
	isSelf := name == s.host.Config().Name
	drain := history.Step{Kind: stepDrain, Node: name}
	text := awaitNothing(ctx, func() string {
		v := s.replica.View()
		isDrained := isSelf && !slices.Contains(v.Trust.Steps, drain)
		if v.Removed || v.Trust.Member(name) == nil || len(v.Trust.Steps) == 0 || isDrained {
			return ""
		}
		return "in progress: " + describeStep(v.Trust.Steps[0])
	})
	v := s.replica.View()
	isMember := !v.Removed && v.Trust.Member(name) != nil
	switch fault := membershipAlarm(s.host.Snapshot(), name); {
	case isMember && fault != "" && slices.Index(v.Trust.Steps, drain) == 0:
		result.Text = name + " is still a member; its removal continues after a repair, unless you run srrctl undrain " + name
		result.Failing = append(result.Failing, fault)
	case text != "":
		result.Pending = true
		result.Text = text
	case isMember && !isBeingRemoved(v.Trust, name):
		result.Failing = append(result.Failing, "the removal of "+name+" was canceled")
	case result.Changed:
	case isMember:
		result.Text = "the services of " + name + " have moved, and the other servers complete its removal"
	default:
		result.Text = name + " is no longer a member"
	}
}

func membershipAlarm(s *api.Snapshot, member string) string {
	for _, a := range s.Alarms {
		if s.Node == member && a.Code == string(alarm.Membership) {
			return a.Text
		}
	}
	for _, a := range s.MemberAlarms {
		if a.Member == member && a.Code == string(alarm.Membership) {
			return a.Text
		}
	}
	return ""
}
