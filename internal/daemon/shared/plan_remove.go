package shared

import (
	"slices"

	"srr/internal/api"
	"srr/internal/sharedconfig/history"
)

func (x *situation) planRemove(c *api.SharedChange) (*plan, error) {
	if x.hasStorage() && c.Node == x.storage().Name {
		return x.planRemoveStorage()
	}
	m, err := x.member(c.Node)
	if err != nil && x.wasRevoked(c.Node) && !c.Compromised {
		return x.planDissolution(), nil
	} else if err != nil && x.wasRevoked(c.Node) {
		return nil, refuse("member", "replace the CA: srrctl ca rotate, then srrctl ca rotate --finish", "%s was already removed", c.Node)
	} else if err != nil {
		return nil, err
	}
	live, spare := x.responds(m.Name) && !c.Compromised, x.spare(m.Name)
	if live && isBeingRemoved(x.trust, m.Name) {
		return &plan{situation: x}, nil
	}
	if err := x.mayRemove(c, m); err != nil {
		return nil, err
	}
	p := x.newPlan("remove the member "+m.Name, c.Down)
	// Without its successor, a running predecessor stays.
	earlier := slices.DeleteFunc(slices.Clone(x.trust.Steps), func(s history.Step) bool { return s.Node == m.Name || s.Other == m.Name && s.Kind != stepVote })
	earlier = append(x.undrainPredecessor(m.Name), earlier...)
	var vote []history.Step
	remaining := x.trust.Clone()
	remaining.Members = slices.DeleteFunc(remaining.Members, func(o history.Member) bool { return o.Name == m.Name })
	switch {
	case x.mayDissolve(remaining):
		p.effects = append(p.effects, dissolution)
	case !slices.Contains(x.voters(), m.Name), slices.ContainsFunc(earlier, func(s history.Step) bool { return s.Other == m.Name }):
	case spare != "":
		vote = []history.Step{{Kind: stepVote, Node: spare, Other: m.Name}}
	default:
		p.warnings = append(p.warnings, "no member can take the vote of "+m.Name+", so the quorum tolerates one failure less until you "+x.seatAdvice(remaining, m.Name))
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
	p.dissolveIfPossible()
	p.change.Urgent = c.Compromised
	p.setSteps(vote, earlier, forMirrors(stepDrop, m.Name, "", mirrorsOn(x.docs, m.Name)))
	return p, p.leaveDocuments(m.Name)
}

// planDissolution is the repeated removal of a member. It dissolves the voters if that was not possible the first time.
func (x *situation) planDissolution() *plan {
	p := x.newPlan("dissolve the voters", nil)
	if len(x.trust.Steps) > 0 || !p.dissolveIfPossible() {
		return &plan{situation: x}
	}
	p.effects = []string{dissolution}
	return p
}

// planRemoveStorage gives up the storage witness, and with it the voters.
func (x *situation) planRemoveStorage() (*plan, error) {
	name, without := x.storage().Name, x.trust.Clone()
	without.Storage = history.Storage{}
	if !x.mayDissolve(without) {
		return nil, refuse("quorum", "exchange it: srrctl quorum replace "+name+" MEMBER, or srrctl quorum replace "+name+" NAME=/PATH",
			"%s is the storage witness, which can be removed only if no service is strict, the cluster has no third member, and both servers respond", name)
	}
	p := x.newPlan("remove the storage witness "+name, nil)
	dissolve(p.change.Trust)
	p.effects = []string{dissolution, x.storage().Device + " keeps its content, and must be cleared before it can vote again"}
	return p, x.oneAtATime("")
}

// seatAdvice says how to fill the seat of a voter that is no member of a trust.
func (x *situation) seatAdvice(t *history.Trust, seat string) string {
	if x.hasStorage() {
		return "add a server with srrctl node add NAME=ADDRESS"
	}
	advice := "add a server or a witness with srrctl node add NAME=ADDRESS"
	others := slices.DeleteFunc(slices.Clone(x.voters()), func(name string) bool { return name == seat })
	if len(others) == 2 && slices.Contains(t.Servers(), others[0]) && slices.Contains(t.Servers(), others[1]) {
		advice += ", or a storage witness with srrctl quorum replace " + seat + " NAME=/PATH"
	}
	return advice
}

// mayRemove checks the command. The guard checks what the removal would do to services.
func (x *situation) mayRemove(c *api.SharedChange, m *history.Member) error {
	switch {
	case slices.Equal(x.trust.Servers(), []string{m.Name}):
		return refuse("member", "srrctl node replace "+m.Name+" NEW=ADDRESS", "%s is the only server", m.Name)
	case c.Compromised && m.Name == x.self:
		return refuse("member", "give the command on another server", "a compromised server must not create the new CA")
	case c.Compromised:
		return nil
	case m.Name == x.self && !x.responds(m.Name):
		return refuse("disk", "repair its disk; or stop srrd here, and give the command on another server", "this server cannot store the history, so it cannot be drained")
	case !x.responds(m.Name) && !m.Vacant() && !slices.Contains(c.Down, m.Name):
		return &api.Refusal{
			Rule: "down", Text: m.Name + " does not respond or cannot store the history, so it cannot be drained", Down: []string{m.Name},
			Advice: "bring it back; or, only if it is powered off and stays off, add --down " + m.Name,
		}
	}
	return x.oneAtATime(m.Name)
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
