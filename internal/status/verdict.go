package status

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// report is the evidence of one node, and when the answering node last saw it confirmed. That time is of
// the answering node's clock, so clock skew does not make evidence stale.
type report struct {
	medium.NodeEvidence
	incarnation uint64
	boot        time.Duration
	at          time.Time
}

func (r *report) update(e medium.NodeEvidence, incarnation uint64, src *Source) {
	if e.Report != r.Report || incarnation != r.incarnation {
		r.boot, r.at = src.Boot, src.Now
	}
	r.NodeEvidence, r.incarnation = e, incarnation
}

// assessor gives the verdicts. Each is a list of conditions that ends in yes, so that yes is never a default.
type assessor struct {
	*catalog
	snapshot *api.Snapshot
	own      *report
	roster   *roster
	groups   map[heldGroup]*failover
}

func (a *assessor) assess() {
	s := a.snapshot
	verdicts := make([]api.Verdict, 2*len(s.Services))
	for i, w := range diagnosis.LocateAll(s) {
		svc := &s.Services[i]
		svc.Runs, svc.Why = w.Runs, w.Why
		svc.Served, svc.Protected = &verdicts[2*i], &verdicts[2*i+1]
		svc.Anycast = a.anycast(svc)
		if svc.Anycast != nil && w.Runs == api.Running {
			*svc.Served, *svc.Protected = a.assessAnycast(svc, w.On)
			a.assessResponse(svc, w.On, outside{anycast: true})
			continue
		}
		if w.Runs == api.Running {
			probes := sumProbes(svc, w.On[0])
			*svc.Served = probes.amend(a.served(w.On[0]), svc, w.On[0])
			if lostHolderAnswers(svc, w.On[0]) {
				*svc.Served = unknown(api.CauseNotSeen, "its former node cannot be reached, but its address still responds")
			}
			a.assessResponse(svc, w.On, outside{standbys: probes.ProbeResults, hasStandbys: probes.standbys > 0})
			*svc.Protected = a.protected(svc, w.On[0])
			continue
		}
		*svc.Served = notRunning(&w, a.stopped(svc))
		*svc.Protected = *svc.Served
	}
	a.noteColocation()
}

// stopped reports whether an operator has stopped the service, its group or a dependency.
func (a *assessor) stopped(svc *api.Service) bool {
	intent := a.intent(svc.Unit())
	return svc.StoppedMember != "" || intent != nil && intent.Kind == api.IntentStopped
}

func notRunning(w *diagnosis.Where, stopped bool) api.Verdict {
	v := api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNotRunning, Reason: string(w.Why)}
	switch {
	case w.Runs == api.NotKnown:
		v.Answer, v.Cause = api.AnswerUnknown, api.CauseNotSeen
		if len(w.On) > 0 {
			v.Node, v.ConfirmedAt = w.On[0].Title(), w.On[0].LastKnown
		}
	case w.Why == api.WhyStopped, w.Why == api.WhyNotOffered:
		v.Answer, v.Cause = api.AnswerNotApplicable, api.CauseStopped
	case stopped: // it is still stopping
		v.Answer, v.Cause, v.Reason = api.AnswerNotApplicable, api.CauseStopped, string(api.WhyStopped)
	}
	return v
}

// served assesses the running instance. For an older version without evidence, it relies on the record alone.
func (a *assessor) served(i *api.Instance) api.Verdict {
	on := i.Title()
	var v api.Verdict
	switch {
	case i.Has(api.FlagRecovering):
		v = no(api.CauseUnhealthy, "it is being restarted on "+on)
	case i.Health == "down" && a.inMaintenance(i.RouterID):
		v = no(api.CauseUnhealthy, "it has died or fails its health check on "+on+", which is in maintenance")
	case i.Health == "down":
		v = no(api.CauseUnhealthy, "its health check fails on "+on)
	case i.Has(api.FlagUnreached) && i.Has(api.FlagAnnounced):
		v = no(api.CauseNotAnnounced, "it runs on "+on+", which has lost a path to its clients")
	case !announced(i) && i.Evidence.Check == medium.CheckAwaited:
		v = no(api.CauseNotAnnounced, "it has started on "+on+", and has not passed its first health check")
	case !announced(i):
		v = no(api.CauseNotAnnounced, "it runs on "+on+" without its address")
	case a.stale(i.RouterID), a.report(i.RouterID).Report == 0 && i.Preflight != nil:
		v = unknown(api.CauseStale, on+" has stopped confirming its state")
	case i.Evidence.Check == medium.CheckAwaited:
		v = unknown(api.CausePending, "its first health check on "+on+" has not returned")
	case i.Evidence.Check != medium.CheckCurrent:
		v = unknown(api.CauseStale, "its health check on "+on+" has no recent result")
	case i.Health == "unknown":
		v = unknown(api.CauseCheckError, "its health check on "+on+" has no result")
	case i.Evidence.Unpublished:
		v = unknown(api.CauseNotAnnounced, "its DNS update or publish command fails on "+on+", so clients may be sent to another node")
	default:
		v.Answer = api.AnswerYes
	}
	v.Node, v.ConfirmedAt = on, a.report(i.RouterID).at
	return v
}

// lostHolderAnswers reports whether an instance lacks an address that an unreachable node seems to have kept.
func lostHolderAnswers(svc *api.Service, i *api.Instance) bool {
	isLostHolder := func(o *api.Instance) bool { return !o.LastKnown.IsZero() && o.Has(api.FlagAnnounced) }
	return slices.ContainsFunc(i.Addresses, func(a api.Address) bool { return a.Taken }) && len(svc.Select(isLostHolder)) > 0
}

func (a *assessor) inMaintenance(id routerid.ID) bool {
	return slices.ContainsFunc(a.snapshot.Nodes, func(n api.Node) bool { return n.RouterID == id && n.Has(api.FlagMaintenance) })
}

// announced reports whether clients can reach all addresses of the instance.
func announced(i *api.Instance) bool {
	return !i.Has(api.FlagUnreached) && !slices.ContainsFunc(i.Addresses, func(a api.Address) bool { return !a.Announced })
}

// protected assesses whether the service would fail over if the holder's node died now.
func (a *assessor) protected(svc *api.Service, holder *api.Instance) api.Verdict {
	if own := svc.On(a.src.RouterID); len(svc.Instances) == 1 || len(svc.Instances) == 2 && own != nil && own.State == service.Disabled.String() {
		return a.withoutStandby(svc, holder)
	}
	f := a.failover(svc, holder)
	v := a.assessSuccessor(svc, holder, f)
	if v.Yes() && svc.Mirror != nil && svc.Mirror.Differences() != "" {
		v = api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseReplicasDiffer, Reason: "a verification has found differences between the replicas"}
	}
	if f.found {
		v.Node, v.ConfirmedAt = f.name, a.report(f.next.Node).at
	}
	return v
}

// failover is the node that would take over a unit, with cached verdicts. The members of a group share it, since
// there may be thousands.
type failover struct {
	holder *api.Instance
	next   selection.Candidate
	found  bool
	name   string // of next

	starts   map[*api.Service]api.Verdict // see startable; nil: the unit is no group
	critical api.Verdict                  // the worst of starts among the critical members; zero: not assessed yet
}

type heldGroup struct {
	name   string
	holder routerid.ID
}

func (a *assessor) failover(svc *api.Service, holder *api.Instance) *failover {
	key := heldGroup{svc.Group, holder.RouterID}
	f := a.groups[key]
	if f != nil {
		return f
	}
	f = &failover{holder: holder}
	f.next, f.found = a.successor(svc, holder.RouterID)
	f.name = a.snapshot.NodeTitle(f.next.Node)
	if svc.Group != "" {
		f.starts, a.groups[key] = map[*api.Service]api.Verdict{}, f
	}
	return f
}

// successor is the node that ranks first once the holder is gone, eligible or not.
func (a *assessor) successor(svc *api.Service, holder routerid.ID) (best selection.Candidate, found bool) {
	for _, c := range a.candidates(svc.Unit()) {
		if c.Node == holder {
			continue
		}
		c.SameConfig = true // the reference configuration disappears with the holder
		if c.Bar == selection.BarStandby && !c.Unhealthy && !a.unfit(svc, c.Node) {
			c.Bar = selection.NoBar // it may be elected then
		}
		if order, _ := selection.Compare(&c, &best); !found || order < 0 {
			best, found = c, true
		}
	}
	return best, found
}

// unfit reports whether a node stands by because a check of the unit fails there.
func (a *assessor) unfit(svc *api.Service, id routerid.ID) bool {
	fails := func(s *api.Service) bool {
		i := s.On(id)
		return i != nil && i.Evidence.Unfit
	}
	if svc.Group == "" {
		return fails(svc)
	}
	return slices.ContainsFunc(a.members[svc.Group], fails)
}

// assessSuccessor turns its obstacles and evidence into a verdict. A definite no takes precedence over missing evidence.
func (a *assessor) assessSuccessor(svc *api.Service, holder *api.Instance, f *failover) api.Verdict {
	next, name, r := &f.next, f.name, a.report(f.next.Node)
	switch first := (next.Obstacles() & selection.ForProtection).First(); {
	case first == selection.NotLeader, first == selection.Unreached && next.Unhealthy:
		return no(api.CauseUnhealthy, "its health check fails on the standby "+name)
	case first.Any(selection.Ineligible) || !f.found:
		return a.noStandby(svc, next, f.found)
	case first == selection.Doubted:
		return no(api.CauseNotAnnounced, "the standby "+name+" has no working default route")
	case first == 0 && next.HeldOff && a.isHeldOffByTrial(svc, holder, next.Node):
		return no(api.CauseNoStandby, "the standby "+name+" would not relieve an unhealthy holder until its failed trial is cleared")
	case first != 0:
		return no(api.CauseNotAnnounced, "the standby "+name+" cannot announce its address")
	}
	v := worse(a.startable(svc, f), a.criticalStartable(svc, f))
	switch {
	case v.Answer == api.AnswerNo, r.Report == 0 && !v.Yes():
	case r.Report == 0: // its node record had no room for the evidence
		return unknown(api.CauseStale, "the standby "+name+" does not confirm its state")
	case holder.Has(api.FlagStrict) && a.src.Pair.Alone != "":
		return no(api.CauseQuorum, a.src.Pair.Alone+" continues alone, and no other node can replace it until the other server has rejoined")
	case holder.Has(api.FlagStrict) && r.Voters > 0 && !r.QuorumWithout(holder.Node):
		return no(api.CauseQuorum, a.quorumFault(holder.Title(), name, r.Usable))
	case a.stale(next.Node):
		return unknown(api.CauseStale, "the standby "+name+" has stopped confirming its state")
	case holder.Has(api.FlagStrict) && r.Voters == 0:
		return unknown(api.CausePending, "the standby "+name+" has not heard from all voters since its start")
	case svc.On(next.Node).Evidence.CannotFence:
		return no(api.CauseFencing, "it requires fencing, and the standby "+name+" could not fence "+holder.Title()+" now (srrctl fence there)")
	case v.Yes() && svc.On(next.Node).Evidence.RequiresFencing != holder.Evidence.RequiresFencing:
		return no(api.CauseDiffers, "it requires fencing on only one of "+holder.Title()+" and "+name)
	case v.Yes() && holder.Has(api.FlagStrict) && r.CannotFence(holder.Node): // last: the failover is only slower
		return no(api.CauseFencing, "the standby "+name+" cannot use the fence device of "+holder.Title()+", and would wait for the lease to expire")
	}
	return v
}

// isHeldOffByTrial reports whether a failed trial prevents a failover, as it does if either node has an earlier version.
func (a *assessor) isHeldOffByTrial(svc *api.Service, holder *api.Instance, standby routerid.ID) bool {
	isEarlier := func(id routerid.ID) bool {
		h := a.peers[id]
		return h != nil && h.Node != nil && h.Node.Node.Level < medium.LevelOfDoubts
	}
	hasFailedTrial := func(s *api.Service) bool { return s.On(standby) != nil && s.On(standby).HasFailedTrial() }
	isOfTrial := hasFailedTrial(svc) || svc.Group != "" && slices.ContainsFunc(a.members[svc.Group], hasFailedTrial)
	return isOfTrial && (isEarlier(standby) || isEarlier(holder.RouterID))
}

// quorumFault says why a standby with these usable voters would have no quorum without the holder.
func (a *assessor) quorumFault(holder, standby string, usable []uint32) string {
	if storage := a.src.Pair.Storage; storage != "" && len(usable) > 1 && !slices.Contains(usable, medium.NameHash(storage)) {
		return "the standby " + standby + " has no recent evidence that both servers can use the storage witness " + storage
	}
	return "without " + holder + ", the standby " + standby + " would have no majority of voters that answer and can write"
}

// noStandby says why no other node is eligible, by the best of them.
func (a *assessor) noStandby(svc *api.Service, best *selection.Candidate, found bool) api.Verdict {
	for k := range svc.Instances {
		if i := &svc.Instances[k]; !i.Runs() && diagnosis.Restarting(a.snapshot, i.RouterID) {
			return no(api.CauseRestarting, "no other node can take it over until srrd is running on "+i.Title()+" again")
		}
	}
	const text = "no other node could take it over"
	if !found {
		return no(api.CauseNoStandby, text)
	}
	name := a.snapshot.NodeTitle(best.Node)
	if best.Bar == selection.BarJoinGate && diagnosis.Joining(a.snapshot, best.Node) {
		return no(api.CauseRestarting, "no other node can take it over until srrd on "+name+" has joined the cluster")
	}
	return no(api.CauseNoStandby, text+" ("+name+": "+best.Bar.String()+")")
}

// startable assesses a service and its dependencies on the successor.
func (a *assessor) startable(svc *api.Service, f *failover) api.Verdict {
	v, judged := f.starts[svc]
	if judged {
		return v
	}
	v = a.member(svc, f.holder, f.next.Node, f.name)
	if f.starts == nil {
		return v
	}
	f.starts[svc] = v // ends a cycle, which the records of different nodes can form
	for _, name := range svc.DependsOn {
		if needed := a.byName[name]; needed != nil {
			v = worse(v, a.startable(needed, f))
		}
	}
	f.starts[svc] = v
	return v
}

// criticalStartable assesses the critical members of the group, without which no other member starts.
func (a *assessor) criticalStartable(svc *api.Service, f *failover) api.Verdict {
	if f.critical.Answer == "" {
		f.critical.Answer = api.AnswerYes
		for _, name := range a.critical[svc.Unit()] {
			f.critical = worse(f.critical, a.startable(a.byName[name], f))
		}
	}
	return f.critical
}

// worse prefers no to unknown, and unknown to yes. Of equal answers it returns the first.
func worse(first, second api.Verdict) api.Verdict {
	if first.Yes() || first.Answer != api.AnswerNo && second.Answer == api.AnswerNo {
		return second
	}
	return first
}

// member assesses one service on the successor.
func (a *assessor) member(svc *api.Service, holder *api.Instance, id routerid.ID, name string) api.Verdict {
	i, running := svc.On(id), svc.On(holder.RouterID)
	of := " of " + svc.Name + " on the standby " + name
	switch {
	case i != nil && i.Has(api.FlagStray):
		return no(api.CauseStray, svc.Name+" runs on the standby "+name+" although srrd has not started it")
	case i == nil || !usable(i):
		return no(api.CauseNoStandby, svc.Name+" is not active, or has failed, on the standby "+name)
	case replicaFault(svc, name) != "":
		return no(api.CauseNoStandby, replicaFault(svc, name))
	case running != nil && (i.Digest != running.Digest || i.Has(api.FlagStrict) != running.Has(api.FlagStrict)):
		return no(api.CauseDiffers, "the definition"+of+" differs from that on "+holder.Title())
	}
	for k := range svc.Instances {
		if o := &svc.Instances[k]; o.LastKnown.IsZero() && blocksStart(o) {
			return no(api.CauseNoStandby, svc.Name+" may still run on "+o.Title()+", which blocks a start on the standby "+name)
		}
	}
	switch e := &i.Evidence; {
	case e.Preflight == medium.PreflightFailed:
		return no(api.CausePreflight, "the preflight"+of+" fails: "+e.Fault)
	case e.NeedsNeighbor && a.report(id).SoleNeighbor == holder.RouterID:
		return no(api.CauseIsolation, holder.Title()+" is the only neighbor of the standby "+name+", which would be cut off without it")
	case e.ProbeFailed:
		return unknown(api.CauseProbeFailed, "the probe"+of+" fails, so it may be running there")
	case i.State == service.Stopping.String():
		return unknown(api.CausePending, "the stop"+of+" has not finished")
	case e.Preflight == medium.PreflightUnreported:
		return unknown(api.CauseOldVersion, "srrd on the standby "+name+" is an older version without preflight checks")
	case e.Preflight == medium.PreflightPending:
		return unknown(api.CausePending, "the first preflight"+of+" has not finished")
	case e.Preflight != medium.PreflightPassed:
		return unknown(api.CauseStale, "the preflight"+of+" does not finish: "+cmp.Or(e.Fault, "no reason was reported"))
	case e.Check == medium.CheckAwaited:
		return unknown(api.CausePending, "the first health check"+of+" has not returned")
	case e.Check != medium.CheckCurrent:
		return unknown(api.CauseStale, "the health check"+of+" has no recent result")
	}
	return api.Verdict{Answer: api.AnswerYes}
}

// blocksStart reports whether an instance that srrd does not run keeps the other nodes from starting the service.
func blocksStart(i *api.Instance) bool {
	unstoppable := i.State == service.FailedHeld.String() && !i.Has(api.FlagReleased)
	return i.NeedsWord || unstoppable || i.Has(api.FlagStray) && i.Has(api.FlagStrict)
}

func (a *assessor) report(id routerid.ID) *report {
	if h := a.peers[id]; h != nil {
		return &h.report
	}
	if id == a.src.RouterID {
		return a.own
	}
	return &report{}
}

func (a *assessor) stale(id routerid.ID) bool {
	r := a.report(id)
	return r.Report != 0 && a.src.Boot-r.boot > medium.StaleAfter
}

func no(cause api.Cause, reason string) api.Verdict {
	return api.Verdict{Answer: api.AnswerNo, Cause: cause, Reason: reason}
}

func unknown(cause api.Cause, reason string) api.Verdict {
	return api.Verdict{Answer: api.AnswerUnknown, Cause: cause, Reason: reason}
}

func preflightView(e *medium.InstanceEvidence) *api.Preflight {
	switch e.Preflight {
	case medium.PreflightUnreported:
		return nil
	case medium.PreflightPassed:
		return passed
	case medium.PreflightPending:
		return &api.Preflight{Result: api.PreflightPending}
	case medium.PreflightFailed:
		return &api.Preflight{Result: api.PreflightFailed, Fault: e.Fault}
	}
	return &api.Preflight{Result: api.PreflightOverdue, Fault: e.Fault}
}

// passed is shared, since snapshots are immutable.
var passed = &api.Preflight{Result: api.PreflightPassed}
