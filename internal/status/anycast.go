package status

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// startsWithin is how long after its node has begun or finished joining a stopped anycast instance counts as starting.
const startsWithin = 10 * time.Second

// markAnycast records the mode of an instance.
func markAnycast(i *api.Instance, a medium.Anycast) {
	if a.Min > 0 {
		i.AnycastMin, i.Flags = a.Min, append(i.Flags, api.FlagAnycast)
	}
}

// anycastMin returns the minimum of an anycast service, preferably from the nodes that are heard. It returns 0 if an
// ordinary instance runs, since that one blocks the others.
func anycastMin(svc *api.Service) int {
	var current, lastKnown int
	for k := range svc.Instances {
		switch i := &svc.Instances[k]; {
		case i.AnycastMin == 0 && i.Runs():
			return 0
		case i.LastKnown.IsZero():
			current = max(current, i.AnycastMin)
		default:
			lastKnown = max(lastKnown, i.AnycastMin)
		}
	}
	return cmp.Or(current, lastKnown)
}

// anycast returns the state of each node of an anycast service, or nil for any other service.
func (a *assessor) anycast(svc *api.Service) *api.Anycast {
	minimum := anycastMin(svc)
	if minimum == 0 {
		return nil
	}
	out := &api.Anycast{Min: minimum, Nodes: []api.AnycastNode{}}
	for k := range a.snapshot.Nodes {
		n := &a.snapshot.Nodes[k]
		i := svc.On(n.RouterID)
		if !a.offers(n, svc, i) {
			continue
		}
		e := api.AnycastNode{RouterID: n.RouterID, Node: n.Title()}
		e.State, e.Reason = a.anycastState(n, svc, i)
		switch {
		case e.Serves():
			out.Serving++
			if v := a.served(i); !v.Yes() {
				e.Unverified, e.Reason = v.Cause, v.Reason
			}
		case e.State == api.AnycastDetached, e.State == api.AnycastStarting && (i == nil || i.Failure == nil):
			out.Pending++
		}
		out.Nodes = append(out.Nodes, e)
	}
	for k := range out.Nodes {
		if e := &out.Nodes[k]; e.State == api.AnycastWithdrawn && out.BelowMin() {
			e.Reason += " although too few nodes serve: after a start, it is announced when its check passes or timeouts.start has expired"
		}
	}
	return out
}

// offers reports whether a service is activated on a node, or was when the node was last heard. i may be nil.
func (a *assessor) offers(n *api.Node, svc *api.Service, i *api.Instance) (has bool) {
	if i != nil {
		return i.Offered()
	}
	if h := a.peers[n.RouterID]; h != nil {
		has, _ = a.had(h, svc)
	}
	return has
}

// anycastState says whether a node serves, or why not. i is nil if the node has no record of the service.
func (a *assessor) anycastState(n *api.Node, svc *api.Service, i *api.Instance) (api.AnycastState, string) {
	heard := i != nil && i.LastKnown.IsZero() && i.Hold != api.Unknown
	joins := !n.GateSince.IsZero() && a.snapshot.At.Sub(n.GateSince) < startsWithin
	switch {
	case n.Awaited:
		return api.AnycastStarting, "it has not been heard since this node started"
	case n.State == api.NodeDown:
		return api.AnycastUnreachable, "the node cannot be reached"
	case !heard && diagnosis.Restarting(a.snapshot, n.RouterID):
		return api.AnycastDetached, "srrd is detached there; a running instance keeps its route meanwhile"
	case !heard && n.State == api.NodeSilent:
		return api.AnycastSilent, "the node is reachable, but srrd is silent there"
	case !heard && joins:
		return api.AnycastStarting, "the node is joining"
	case !heard:
		return api.AnycastStopped, "the node does not report the service"
	case i.AnycastMin == 0:
		return api.AnycastDiffers, "its configuration there has no anycast key"
	case i.Runs():
		return runningState(n, i)
	case i.State == service.FailedHeld.String(), i.State == service.FailedReleased.String(), i.State == service.Refused.String():
		return api.AnycastFailed, diagnosis.FailureText(i.Failure)
	case i.State == service.Starting.String():
		return api.AnycastStarting, "it is being started"
	}
	switch in := a.intent(svc.Unit()); {
	case in != nil && in.Kind == api.IntentStopped:
		return api.AnycastStopped, "an operator stopped the service"
	case n.Has(api.FlagDrained):
		return api.AnycastDrained, "the node is drained"
	case n.Has(api.FlagMaintenance):
		return api.AnycastStopped, "the node is in maintenance"
	case joins:
		return api.AnycastStarting, "the node is joining"
	}
	if c := a.candidateOn(svc.Unit(), n.RouterID); c != nil && !c.Eligible() {
		return api.AnycastStopped, c.Bar.String()
	}
	return api.AnycastStopped, "it is " + i.State
}

func runningState(n *api.Node, i *api.Instance) (api.AnycastState, string) {
	switch {
	case i.Health == "down" && i.Has(api.FlagAnnounced):
		return api.AnycastUnhealthy, "it is unhealthy, and stays announced until enough other nodes serve"
	case i.Health == "down":
		return api.AnycastWithdrawn, "it is unhealthy, so its route is withdrawn"
	case i.Has(api.FlagRecovering):
		return api.AnycastRestarting, "it is being restarted in place"
	case announced(i):
		return api.AnycastServing, "it runs and is announced"
	case n.Has(api.FlagDrained):
		return api.AnycastDrained, "the node is drained"
	case i.Evidence.Check == medium.CheckAwaited:
		return api.AnycastStarting, "it has not passed its first health check"
	}
	return api.AnycastNotAnnounced, "it runs without its address"
}

// assessAnycast gives the verdicts on an anycast service that runs.
func (a *assessor) assessAnycast(svc *api.Service, running []*api.Instance) (served, protected api.Verdict) {
	state := svc.Anycast
	serving := slices.DeleteFunc(slices.Clone(running), func(i *api.Instance) bool { n := state.On(i.RouterID); return n == nil || !n.Serves() })
	if len(serving) == 0 {
		for k := range state.Nodes {
			state.Nodes[k].Essential = true
		}
		served = a.noneServes(state, running)
		return served, served
	}
	served = a.served(serving[0])
	for _, i := range serving[1:] {
		served = better(served, a.served(i))
	}
	for k, lost := range serving {
		v := a.withoutInstance(svc, lost)
		state.On(lost.RouterID).Essential = !v.Yes()
		if k == 0 {
			protected = v
		}
		protected = worse(protected, v)
	}
	if !protected.Green() && diagnosis.Blind(a.snapshot) {
		protected = unknown(api.CauseNotSeen, string(api.WhyBlind))
	}
	return served, protected
}

// noneServes is the verdict on an anycast service whose running instances are all unhealthy or not announced.
func (a *assessor) noneServes(state *api.Anycast, running []*api.Instance) api.Verdict {
	switch {
	case diagnosis.Blind(a.snapshot):
		return unknown(api.CauseNotSeen, string(api.WhyBlind))
	case slices.ContainsFunc(state.Nodes, func(n api.AnycastNode) bool { return n.State == api.AnycastDetached }):
		return unknown(api.CausePending, state.Describe())
	}
	v := a.served(running[0])
	v.Reason = state.Describe()
	return v
}

// withoutInstance assesses whether another node would serve after the loss of a serving one.
func (a *assessor) withoutInstance(svc *api.Service, lost *api.Instance) api.Verdict {
	if len(svc.Anycast.Nodes) == 1 {
		return a.withoutStandby(svc, lost)
	}
	var best api.Verdict
	for _, n := range svc.Anycast.Nodes {
		if n.RouterID == lost.RouterID {
			continue
		}
		v := a.survivor(svc, lost, &n)
		v.Node, v.ConfirmedAt = n.Node, a.report(n.RouterID).at
		if best.Answer == "" || best.Answer == api.AnswerNo && v.Cause == api.CauseRestarting {
			best = v
		}
		best = better(best, v)
		if best.Yes() {
			break
		}
	}
	return best
}

// survivor assesses one node after the loss of another. A node that is drained or in maintenance would start the
// service again.
func (a *assessor) survivor(svc *api.Service, lost *api.Instance, n *api.AnycastNode) api.Verdict {
	i := svc.On(n.RouterID)
	switch {
	case n.Serves() && i.Evidence.NeedsNeighbor && a.report(n.RouterID).SoleNeighbor == lost.RouterID:
		return no(api.CauseIsolation, lost.Title()+" is the only neighbor of "+n.Node+", which would be cut off without it")
	case n.Serves():
		return a.served(i)
	case n.State == api.AnycastDetached:
		return no(api.CauseRestarting, "no other node is known to serve it until srrd is running on "+n.Node+" again")
	case n.State == api.AnycastStarting && (i == nil || i.Failure == nil):
		return unknown(api.CausePending, "it is starting on "+n.Node)
	case n.State == api.AnycastDrained, n.State == api.AnycastStopped:
		if c := a.candidateOn(svc.Unit(), n.RouterID); c != nil && c.Eligible() {
			return a.assessSuccessor(svc, lost, &failover{holder: lost, next: *c, found: true, name: n.Node})
		}
	}
	return no(api.CauseNoStandby, "only "+lost.Title()+" serves it")
}

// better prefers yes to unknown, and unknown to no. Of equal answers it returns the first.
func better(first, second api.Verdict) api.Verdict {
	if !first.Yes() && second.Yes() || first.Answer == api.AnswerNo && second.Answer != api.AnswerNo {
		return second
	}
	return first
}
