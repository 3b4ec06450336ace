package status

import (
	"slices"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// withoutStandby assesses a service that has an instance only on its holder. It counts as single-node by design only
// if no silent node has it, and no node lists it as inactive.
func (a *assessor) withoutStandby(svc *api.Service, holder *api.Instance) api.Verdict {
	v := api.Verdict{Answer: api.AnswerNotApplicable, Cause: api.CauseSingleNode, Node: holder.Title(), Reason: "configured on " + holder.Title() + " only"}
	if name := a.roster.unidentified; name != "" {
		v = unknown(api.CauseNotHeard, "the voter "+name+" has never been heard, and may have it, too")
		if a.src.Boot < a.roster.awaitUntil {
			v.Cause = api.CausePending
		}
		v.Node = name
	}
	for k := range a.snapshot.Nodes {
		n := &a.snapshot.Nodes[k]
		h := a.peers[n.RouterID]
		switch {
		case h == nil, n.RouterID == holder.RouterID, h.alive() && !h.report.IsInactive(svc.Name):
			continue
		case h.alive():
			v = no(api.CauseNoStandby, "no other node could take it over ("+n.Title()+": not activated)")
			v.Node, v.ConfirmedAt = n.Title(), h.report.at
			return v
		}
		has, known := a.had(h, svc)
		if known && !has || !known && v.Cause == api.CauseNotHeard {
			continue
		}
		switch {
		case h.awaited:
			v = unknown(api.CausePending, n.Title()+" has not been heard yet")
		case !known:
			v = unknown(api.CauseNotHeard, n.Title()+" is not heard, and may have it, too")
		case diagnosis.Restarting(a.snapshot, n.RouterID):
			v = no(api.CauseRestarting, "no other node can take it over until srrd is running on "+n.Title()+" again")
		default:
			v = no(api.CauseNoStandby, "no other node could take it over ("+n.Title()+": not heard)")
		}
		v.Node, v.ConfirmedAt = n.Title(), n.LastSeen
		if v.Answer == api.AnswerNo {
			break
		}
	}
	return v
}

// had reports whether a node that is not heard had the service, and whether that is known. Across a restart
// of srrd, the core remembers it for the services that are configured here.
func (a *assessor) had(h *peer, svc *api.Service) (has, known bool) {
	if h.settled {
		return hasRecord(h.offered, svc.Name), true
	}
	has = slices.Contains(a.src.Core.Missing[svc.Name], h.ID)
	return has, has || svc.Local && !h.known.LastSeen.IsZero()
}
