package shared

import (
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/cluster/history"
)

func (x *situation) planRemove(c *api.SharedChange) (*plan, error) {
	m, err := x.member(c.Node)
	if err != nil && x.wasRevoked(c.Node) && !c.Compromised {
		return &plan{situation: x}, nil
	} else if err != nil && x.wasRevoked(c.Node) {
		return nil, refuse("member", "replace the CA: srrctl ca rotate, then srrctl ca rotate --finish", "%s was already removed", c.Node)
	} else if err != nil {
		return nil, err
	}
	live, spare := x.responds(m.Name) && !c.Compromised, x.spare(m.Name)
	if live && slices.Contains(x.trust.Steps, history.Step{Kind: stepRevoke, Node: m.Name}) {
		return &plan{situation: x}, nil
	}
	if err := x.mayRemove(c, m, spare); err != nil {
		return nil, err
	}
	p := x.newPlan("remove the member "+m.Name, c.Down)
	// Without its successor, a running predecessor stays.
	earlier := slices.DeleteFunc(slices.Clone(x.trust.Steps), func(s history.Step) bool { return s.Node == m.Name || s.Other == m.Name && s.Kind != stepVote })
	earlier = append(x.undrainPredecessor(m.Name), earlier...)
	var vote []history.Step
	switch {
	case !slices.Contains(x.voters(), m.Name), slices.ContainsFunc(earlier, func(s history.Step) bool { return s.Other == m.Name }):
	case spare != "":
		vote = []history.Step{{Kind: stepVote, Node: spare, Other: m.Name}}
	default:
		p.warnings = append(p.warnings, "no member can take the vote of "+m.Name+", so the quorum tolerates one failure less until you add a server or a witness")
	}
	if !c.Compromised {
		p.warnOfCAKey(m)
	}
	if live {
		p.change.Summary = "begin to " + p.change.Summary
		p.setSteps(earlier, departure(m, "", mirrorsOn(x.docs, m.Name), vote))
		return p, nil
	}
	p.expel(m)
	p.change.Urgent = c.Compromised
	p.setSteps(vote, earlier, forMirrors(stepDrop, m.Name, "", mirrorsOn(x.docs, m.Name)))
	return p, p.leaveDocuments(m.Name)
}

func (x *situation) mayRemove(c *api.SharedChange, m *history.Member, spare string) error {
	live, instead := x.responds(m.Name), "srrctl node replace "+m.Name+" NEW=ADDRESS"
	switch {
	case slices.Equal(x.trust.Servers(), []string{m.Name}):
		return refuse("member", instead, "%s is the only server", m.Name)
	case c.Compromised && m.Name == x.self:
		return refuse("member", "give the command on another server", "a compromised server must not create the new CA")
	case c.Compromised:
		return nil
	case !live && !m.Vacant() && !slices.Contains(c.Down, m.Name):
		return refuse("down", "bring it back; or, only if it is powered off and stays off, add --down "+m.Name, "%s does not respond, so it cannot be drained", m.Name)
	}
	if err := x.oneAtATime(m.Name); err != nil {
		return err
	}
	for _, info := range servicesWith(x.docs, m.Name) {
		others := slices.DeleteFunc(slices.Clone(info.Nodes), func(name string) bool { return name == m.Name || x.trust.Member(name) == nil })
		switch {
		case !slices.Contains(info.Nodes, m.Name):
		case len(others) == 0:
			return refuse("last-node", "change its nodes with srrctl config edit "+info.Name+", or remove it; or "+instead, "%s is the only node of %s", m.Name, info.Name)
		case !info.Mirror || m.Vacant():
		case x.hasLastReplica(m.Name, &info):
			return refuse("last-replica", "wait for the resync; if that replica is lost: srrctl mirror accept "+info.Name+" "+others[0], "%s has the only up-to-date replica of %s", m.Name, info.Name)
		case !live && x.mirror(info.Name) == nil: // For a running node the step checks it.
			return refuse("last-replica", "give the command on "+strings.Join(others, " or ")+", while that has quorum", "this node cannot tell whether %s has the only up-to-date replica of %s", m.Name, info.Name)
		}
	}
	if q := x.formed(); q != nil && !m.Vacant() && slices.Contains(x.voters(), m.Name) {
		left := slices.DeleteFunc(slices.Clone(q.Voters), func(v api.Voter) bool {
			return v.Fault != "" || !x.responds(v.Name) || v.Name == m.Name && spare == ""
		})
		if len(left) <= len(q.Voters)/2 {
			return refuse("quorum", "bring the other voters back, or add a member first; see srrctl quorum", "without %s only %d of %d voters respond, and strict services need a majority", m.Name, len(left), len(q.Voters))
		}
	}
	return nil
}

// undrainPredecessor returns the step that takes a server back into service, if it was drained for this successor.
func (x *situation) undrainPredecessor(successor string) []history.Step {
	for _, s := range x.trust.Steps {
		m, pending := x.trust.Member(s.Node), slices.Index(x.trust.Steps, history.Step{Kind: stepDrain, Node: s.Node, Other: successor}) > 0
		if s.Kind == stepRevoke && s.Other == successor && m != nil && !m.Witness() && !pending {
			return []history.Step{{Kind: stepUndrain, Node: s.Node}}
		}
	}
	return nil
}
