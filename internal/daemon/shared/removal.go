package shared

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/node/selection"
	"srr/internal/sharedconfig/history"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
)

// The removal of a running server begins with stepDrain. Until its services are served elsewhere and the quorum can do
// without it, it keeps its replicas, its vote and its keys. A voter may fail after that, so stepRevoke asks again.

// ownDrain is the state of stepDrain on the server that leaves.
type ownDrain struct {
	evacuation *diagnosis.Evacuation
}

func (d *ownDrain) decide(now time.Duration, x *situation, step history.Step) action {
	s := x.snapshot
	if diagnosis.Blind(s) {
		return action{waits: "this server does not know the state of the other nodes"}
	}
	if d.evacuation == nil {
		d.evacuation = diagnosis.NewEvacuation(s, diagnosis.Departure)
	}
	if n := s.NodeNamed(step.Node); n == nil || !n.Has(api.FlagDrained) {
		return action{verb: api.Drain}
	}
	p := d.evacuation.Observe(now, s)
	if err := cmp.Or(p.Err, p.Stalled); err != nil {
		return action{operator: err.Error()}
	}
	if len(p.Pending) > 0 {
		return action{}
	}
	why := x.whyVoteIsNeeded(step)
	return action{done: why == "", neededVote: why}
}

// decideRevoke is for a member other than this server.
func (x *situation) decideRevoke(step history.Step) action {
	if why := x.whyVoteIsNeeded(step); why != "" {
		return action{neededVote: why}
	}
	if step.Other == "" && x.needsLeases() && x.isBackInService(step.Node) {
		const text = " was undrained, or a service has returned to it; to continue, run srrctl drain "
		return action{waits: step.Node + text + step.Node}
	}
	return action{done: true}
}

// isBackInService reports whether the drain of a server has been undone while its revocation has waited for a voter.
func (x *situation) isBackInService(name string) bool {
	n := x.snapshot.NodeNamed(name)
	if n == nil || n.State != api.NodeUp || !x.responds(name) {
		return false
	}
	hasService := slices.ContainsFunc(x.snapshot.Services, func(svc api.Service) bool { return runsOn(&svc, name) })
	return hasService || !n.Has(api.FlagDrained)
}

func runsOn(svc *api.Service, node string) bool {
	return slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return i.Node == node })
}

// whyVoteIsNeeded returns why a drain or a revocation cannot end, because strict services would lose their quorum with
// its member; "": it can, or the step is of another kind.
func (x *situation) whyVoteIsNeeded(step history.Step) string {
	isDeparture := step.Kind == stepDrain || step.Kind == stepRevoke
	isVoter := x.trust.Member(step.Node) != nil && slices.Contains(x.voters(), step.Node)
	switch {
	case !isDeparture, !isVoter, passesVote(x.trust, step.Node), !x.needsLeases():
		return ""
	case x.snapshot.Quorum == nil:
		return x.self + " has not started its voter"
	case x.hasNeverFormed(), step.Node == x.self && x.anotherServerKeepsQuorum():
		return ""
	}
	return diagnosis.WhyVoteMustStay(x.snapshot, step.Node, x.responds)
}

// anotherServerKeepsQuorum reports whether a server that stays has a majority without this one, which may be leaving because
// of its own bad path to a voter. The revocation asks again on such a server.
func (x *situation) anotherServerKeepsQuorum() bool {
	return slices.ContainsFunc(x.snapshot.Nodes, func(n api.Node) bool {
		stays := n.Name != x.self && n.State == api.NodeUp && x.responds(n.Name)
		return stays && n.Evidence.QuorumWithout(x.self)
	})
}

// passesVote reports whether a step is to give the vote of a member to another one.
func passesVote(t *history.Trust, name string) bool {
	return slices.ContainsFunc(t.Steps, func(s history.Step) bool { return s.Kind == stepVote && s.Other == name })
}

// ownRemoval tells an undrain, which cancels the removal of this server, from a drain that has yet to begin.
type ownRemoval struct {
	hasBegun atomic.Bool // from then on, a server that is not drained has been undrained
}

// ExpectDrained makes this server cancel its removal unless it is drained. An undrain calls it, and so does the start of
// srrd, whose predecessor may have been unable to commit a cancellation.
func (s *Shared) ExpectDrained() {
	if v := s.view(); v != nil && isBeingRemoved(v.Trust, s.host.Config().Name) {
		s.removal.hasBegun.Store(true)
	}
}

func (o *ownRemoval) isCanceled(x *situation) bool {
	if !isBeingRemoved(x.trust, x.self) {
		o.hasBegun.Store(false)
		return false
	}
	n := x.snapshot.NodeNamed(x.self)
	if n == nil || diagnosis.Blind(x.snapshot) {
		return false
	}
	if n.Has(api.FlagDrained) || !awaitsDrain(x.trust, x.self) {
		o.hasBegun.Store(true)
	}
	return o.hasBegun.Load() && !n.Has(api.FlagDrained)
}

func awaitsDrain(t *history.Trust, name string) bool {
	return slices.Contains(t.Steps, history.Step{Kind: stepDrain, Node: name})
}

// planCanceled gives up the removal of a member that an operator has undrained; nil if it is not being removed. The member
// gets back the replicas that it has lost. If its vote has passed on, it stays as a spare.
func (x *situation) planCanceled(name string) *plan {
	if !isBeingRemoved(x.trust, name) {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(x.trust.Steps), func(s history.Step) bool {
		takesItsVote := s.Kind == stepVote && s.Other == name
		return takesItsVote || s.Node == name && slices.Contains([]string{stepDrain, stepDrop, stepRevoke}, s.Kind)
	})
	var replicas []history.Step
	if !awaitsDrain(x.trust, name) {
		replicas = replicate(name, mirrorsOn(x.docs, name))
	}
	p := x.newPlan("cancel the removal of "+name+", which was undrained", nil)
	p.setSteps(others, replicas)
	expireDown(p.change.Trust)
	return p
}

// CancelRemoval gives up the removal of a member, and reports whether there was one.
func (s *Shared) CancelRemoval(ctx context.Context, name string) (found bool, err error) {
	if v := s.view(); v == nil || !isBeingRemoved(v.Trust, name) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	r, err := s.commitOwn(ctx, func(x *situation) (*plan, error) { return x.planCanceled(name), nil })
	if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Rule == "majority" { // undrain has no --down
		return false, refuse("majority", "bring the other servers back, or replace them with srrctl node replace NAME",
			"the removal of %s cannot be canceled without %s", name, strings.Join(refusal.Down, ", "))
	}
	return err == nil && r.Change != nil, err
}

// checkPreflights refuses a removal whose drain would be refused only because of a preflight or a missing member, which no wait mends.
func (s *Shared) checkPreflights(ctx context.Context, snapshot *api.Snapshot, name string) (err error) {
	loopErr := s.host.InLoop(ctx, func() {
		for k := range snapshot.Services {
			svc, core := &snapshot.Services[k], s.host.Core()
			if !runsOn(svc, name) || core.WhyStays(svc.Unit(), selection.ForDrain) != "" {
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

// awaitRemoval sets the result to pending, or to failing if a step cannot proceed.
func (s *Shared) awaitRemoval(ctx context.Context, name string, result *api.SharedResult) {
	before := s.replica.View().Trust.Steps
	text := awaitNothing(ctx, func() string {
		v := s.replica.View()
		if v.Removed || !isBeingRemoved(v.Trust, name) {
			return ""
		}
		return "in progress: " + describeStep(v.Trust.Steps[0])
	})
	v := s.replica.View()
	isMember := !v.Removed && v.Trust.Member(name) != nil
	// Directly after a commit, an alarm may still describe the state before it.
	isStuck := text != "" && !result.Changed && slices.Equal(before, v.Trust.Steps)
	fault := membershipAlarm(s.host.Snapshot())
	if isStuck && fault == "" && before[0].Kind == stepJoin { // that wait raises no alarm
		fault = "the removal has to " + describeStep(before[0])
	}
	switch {
	case isStuck && fault != "":
		result.Text = name + " is still a member; its removal continues after a repair, unless you run srrctl undrain " + name
		result.Failing = append(result.Failing, fault)
	case text != "":
		result.Pending = true
		result.Text = text
	case isMember:
		result.Failing = append(result.Failing, "the removal of "+name+" was canceled")
	case !result.Changed:
		result.Text = name + " is no longer a member"
	}
}

// membershipAlarm returns the text of that alarm on any server: each step has its own responsible one.
func membershipAlarm(s *api.Snapshot) string {
	for _, a := range s.Alarms {
		if a.Code == string(alarm.Membership) {
			return a.Text
		}
	}
	for _, a := range s.MemberAlarms {
		if a.Code == string(alarm.Membership) {
			return a.Text
		}
	}
	return ""
}

// waysOutOfRemoval returns the remedy for a change that a pending removal rules out; "": none is pending.
func waysOutOfRemoval(t *history.Trust) string {
	k := slices.IndexFunc(t.Members, func(m history.Member) bool { return isBeingRemoved(t, m.Name) })
	if k < 0 {
		return ""
	}
	name := t.Members[k].Name
	return name + " is being removed: wait for that, cancel it with srrctl undrain " + name +
		", or replace a member that has failed with srrctl node replace NAME"
}
