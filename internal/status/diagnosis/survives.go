package diagnosis

import (
	"fmt"
	"slices"

	"srr/internal/api"
	"srr/internal/medium"
)

// Survives derives the outcome of the loss of each node and each voter from the verdicts and the quorum. It simulates
// nothing, so it works with every medium.
func Survives(s *api.Snapshot) api.Survives {
	v := api.Survives{
		Node: s.Node, At: s.At, EvidenceOnly: true, Differences: []string{}, Only: []api.OnlyNode{}, Failures: []api.Failed{},
		Assumptions: []string{"a start succeeds where the preflight passes"},
	}
	all := placements(s)
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.State != api.NodeDown {
			v.Failures = append(v.Failures, lossOf(s, api.FailedNode, n.Title(), all))
		}
	}
	if s.Quorum != nil {
		for i := range s.Quorum.Voters {
			voter := &s.Quorum.Voters[i]
			if voter.IsStorage() { // no lease depends on it, and it has no power to lose
				continue
			}
			// A voter that this node cannot use may still be needed by a lease holder.
			if f := lossOf(s, api.FailedVoter, voter.Name, all); findFailure(&v, f.Line) == nil && (voter.Fault == "" || len(f.Lost) > 0) {
				v.Failures = append(v.Failures, f)
			}
		}
	}
	for _, p := range all {
		only := p.protected.Cause == api.CauseSingleNode || p.protected.Cause == api.CauseNoStandby
		if only && p.critical && !slices.Contains(v.Only, api.OnlyNode{Unit: p.unit, Node: p.holder.Title()}) {
			v.Only = append(v.Only, api.OnlyNode{Unit: p.unit, Node: p.holder.Title()})
		}
		if p.strict && s.Quorum == nil && len(v.Assumptions) == 1 {
			v.Assumptions = append(v.Assumptions, "witnesses do not fail: this node has no voters in its configuration, and knows none")
		}
	}
	summarize(&v)
	return v
}

// Amend corrects the result of a simulation, which assumes that every start succeeds, by the evidence.
func Amend(v *api.Survives, s *api.Snapshot) {
	all := placements(s)
	for i := range v.Failures {
		f := &v.Failures[i]
		for _, p := range all {
			// These two causes arise only from the loss of the holder's node, not from the failure of a service.
			ofNode := p.protected.Cause == api.CauseQuorum || p.protected.Cause == api.CauseIsolation
			if slices.Contains(f.Relocated, p.unit) && (f.Kind != api.FailedService || !ofNode) {
				addVerdict(f, p.unit, p.protected)
			}
		}
	}
	for _, e := range Survives(s).Failures {
		f := findFailure(v, e.Line)
		if f == nil {
			v.Failures = append(v.Failures, e)
			continue
		}
		for _, l := range e.Lost {
			addVerdict(f, l.Unit, &api.Verdict{Answer: api.AnswerNo, Cause: l.Cause, Reason: l.Why})
		}
		for _, l := range e.Unknown {
			addVerdict(f, l.Unit, &api.Verdict{Answer: api.AnswerUnknown, Cause: l.Cause, Reason: l.Why})
		}
	}
	summarize(v)
}

// placement is a service that runs, or may run.
type placement struct {
	unit             string
	holder           *api.Node // nil: it is not known where it runs
	protected        *api.Verdict
	critical, strict bool
}

func placements(s *api.Snapshot) (all []placement) {
	v := newView(s)
	for i := range s.Services {
		svc := &s.Services[i]
		p := placement{unit: svc.Unit().Name, protected: svc.Protected, critical: OutageSeverity(svc) == api.Critical}
		if p.protected == nil {
			p.protected = &api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseOldVersion, Reason: "srrd on " + s.Node + " is an older version without verdicts"}
		}
		switch w := v.locate(svc); w.Runs {
		case api.NotKnown:
			p.protected = &api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseNotSeen, Reason: "it is not known where it runs: " + string(w.Why)}
			all = append(all, p)
		case api.Running:
			for _, on := range w.On {
				if n := svc.Anycast.On(on.RouterID); n != nil && !n.Essential {
					continue
				}
				p.holder, p.strict = v.nodes[on.RouterID], on.Has(api.FlagStrict)
				if p.holder != nil {
					all = append(all, p)
				}
			}
		}
	}
	return all
}

// lossOf evaluates the loss of a node or witness: its services must be protected, and the other holders of strict
// services must keep their quorum.
func lossOf(s *api.Snapshot, kind, name string, all []placement) api.Failed {
	f := api.Failed{Kind: kind, Line: "power-off " + name}
	votes := s.Quorum == nil || slices.ContainsFunc(s.Quorum.Voters, func(v api.Voter) bool { return v.Name == name })
	for _, p := range all {
		if p.holder != nil && p.holder.Title() == name && p.protected.Yes() && !slices.Contains(f.Relocated, p.unit) {
			f.Relocated = append(f.Relocated, p.unit)
		}
	}
	f.Moved = len(f.Relocated)
	for _, p := range all {
		switch {
		case p.holder == nil:
			addVerdict(&f, p.unit, p.protected)
		case p.holder.Title() != name:
			if p.strict && votes {
				addVerdict(&f, p.unit, quorumWithout(s, p.holder, name))
			}
		case p.protected.Cause != api.CauseSingleNode:
			addVerdict(&f, p.unit, p.protected)
		case p.critical:
			addVerdict(&f, p.unit, &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseSingleNode, Reason: p.protected.Reason})
		}
	}
	return f
}

// quorumWithout determines from the holder's own report whether it keeps its leases without a voter.
func quorumWithout(s *api.Snapshot, holder *api.Node, voter string) *api.Verdict {
	unknown := func(cause api.Cause, format string) *api.Verdict {
		return &api.Verdict{Answer: api.AnswerUnknown, Cause: cause, Reason: fmt.Sprintf(format, holder.Title())}
	}
	switch e := &holder.Evidence; {
	case e.Report == 0:
		return unknown(api.CauseOldVersion, "srrd on %s is an older version that does not report its voters")
	case s.At.Sub(holder.ConfirmedAt) > medium.StaleAfter:
		return unknown(api.CauseStale, "%s has stopped confirming its state")
	case e.Voters == 0:
		return unknown(api.CausePending, "%s has not heard from all voters since its start")
	case !e.QuorumWithout(voter) && s.Quorum != nil && s.Quorum.Alone == voter:
		return &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseQuorum, Reason: voter + " continues alone, and is the only voter"}
	case !e.QuorumWithout(voter):
		return &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseQuorum, Reason: "without " + voter + ", " + holder.Title() + " would have no majority of voters that answer and can write"}
	}
	return &api.Verdict{Answer: api.AnswerYes}
}

// addVerdict adds a verdict on a unit. The first no counts, and replaces an unknown.
func addVerdict(f *api.Failed, unit string, v *api.Verdict) {
	same := func(l api.LostUnit) bool { return l.Unit == unit }
	if v.Green() || v.Cause == api.CauseFencing || slices.ContainsFunc(f.Lost, same) { // without fencing it only takes longer
		return
	}
	l := api.LostUnit{Unit: unit, Why: v.Reason, Cause: v.Cause}
	if v.Answer != api.AnswerNo {
		if !slices.ContainsFunc(f.Unknown, same) {
			f.Unknown = append(f.Unknown, l)
		}
		return
	}
	f.Lost, f.Unknown = append(f.Lost, l), slices.DeleteFunc(f.Unknown, same)
	if i := slices.Index(f.Relocated, unit); i >= 0 {
		f.Relocated, f.Moved = slices.Delete(f.Relocated, i, i+1), f.Moved-1
	}
}

func findFailure(v *api.Survives, line string) *api.Failed {
	if i := slices.IndexFunc(v.Failures, func(f api.Failed) bool { return f.Line == line }); i >= 0 {
		return &v.Failures[i]
	}
	return nil
}

func summarize(v *api.Survives) {
	v.Total, v.Survived, v.Unknown = len(v.Failures), 0, 0
	for i := range v.Failures {
		f := &v.Failures[i]
		f.Survived = len(f.Lost)+len(f.Unknown) == 0 && f.Error == ""
		if f.Survived {
			v.Survived++
		} else if f.Undecided() {
			v.Unknown++
		}
	}
}
