package shared

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// plan is a change of the members.
type plan struct {
	*situation
	change            *sharedconfig.Change // nil: nothing is to be committed
	invite            string               // the vacancy that gets a token
	effects, warnings []string
}

func (x *situation) newPlan(summary string, down []string) *plan {
	t := x.trust.Clone()
	t.Down = x.stillDown(slices.Concat(t.Down, down))
	return &plan{situation: x, change: &sharedconfig.Change{Summary: summary, Trust: t, Documents: map[string]string{}}}
}

// edited returns the documents after the edits so far.
func (p *plan) edited() map[string]string {
	docs := maps.Clone(p.docs)
	maps.Copy(docs, p.change.Documents)
	return docs
}

// editAll edits the documents that mention a node.
func (p *plan) editAll(node string, edit func(text string) (string, error)) (err error) {
	for name, text := range p.edited() {
		if strings.Contains(text, node) {
			p.change.Documents[name], err = edit(text)
			if err != nil {
				return fmt.Errorf("edit %s: %w", name, err)
			}
		}
	}
	return nil
}

func (p *plan) insert(m *history.Member) {
	t := p.change.Trust
	m.Invitation = rand.Text()
	t.Members = append(t.Members, *m)
	slices.SortFunc(t.Members, func(a, b history.Member) int { return strings.Compare(a.Name, b.Name) })
	p.invite = m.Name
}

// expel removes a member and revokes its keys. Its seat among the voters stays until another member takes it.
func (p *plan) expel(m *history.Member) {
	t := p.change.Trust
	t.Members = slices.DeleteFunc(t.Members, func(o history.Member) bool { return o.Name == m.Name })
	t.Down = slices.DeleteFunc(t.Down, func(name string) bool { return name == m.Name })
	if !m.Vacant() {
		p.change.Revoked, p.change.Affected = []history.Member{*m}, []string{m.Name}
	}
}

// mayDissolve reports whether the members of a trust are too few for voters, and can do without them.
func (x *situation) mayDissolve(t *history.Trust) bool {
	if len(t.Voters) == 0 || len(t.Members) >= 3 || x.olderMember(sharedconfig.LevelAddresses) != "" {
		return false
	}
	if t.HasStorage() && !slices.ContainsFunc(t.Voters, func(name string) bool { return t.Member(name) == nil }) {
		return false
	}
	absent := func(m history.Member) bool { return !x.responds(m.Name) } // It must discard its votes, and report its local services.
	return !slices.ContainsFunc(t.Members, absent) && !x.needsLeases()
}

const dissolution = "the remaining members are too few for voters, and no service is strict, so the voters are dissolved"

// dissolveIfPossible ends the voters with the third member, who has founded them.
func (p *plan) dissolveIfPossible() (dissolved bool) {
	t := p.change.Trust
	if !p.mayDissolve(t) {
		return false
	}
	dissolve(t)
	return true
}

func dissolve(t *history.Trust) {
	voterList{}.store(t)
	t.Dissolved = true
}

func (p *plan) leaveDocuments(node string) error {
	return p.editAll(node, func(text string) (string, error) { return document.RemoveNode(text, node) })
}

// setSteps records the remaining steps, each once.
func (p *plan) setSteps(steps ...[]history.Step) {
	t := p.change.Trust
	t.Steps = nil
	for _, s := range slices.Concat(steps...) {
		if !slices.Contains(t.Steps, s) {
			t.Steps, p.effects = append(t.Steps, s), append(p.effects, "then: "+describeStep(s))
		}
	}
	if hasQuorumCommand(p.trust) && !hasQuorumCommand(t) && !t.Dissolved { // Its server has left.
		p.actualVoters().store(t)
	}
}

func hasQuorumCommand(t *history.Trust) bool {
	return slices.ContainsFunc(t.Steps, func(s history.Step) bool { return s.Kind == stepVoters })
}

func forMirrors(kind, node, other string, mirrors []document.Info) (steps []history.Step) {
	for _, info := range mirrors {
		steps = append(steps, history.Step{Kind: kind, Node: node, Other: other, Service: info.ID})
	}
	return steps
}

func replicate(node string, mirrors []document.Info) []history.Step {
	return slices.Concat(forMirrors(stepReplica, node, "", mirrors), forMirrors(stepResync, node, "", mirrors))
}

// afterJoining makes steps wait for a new member.
func afterJoining(node string, steps ...[]history.Step) []history.Step {
	if all := slices.Concat(steps...); len(all) > 0 {
		return slices.Insert(all, 0, history.Step{Kind: stepJoin, Node: node})
	}
	return nil
}

// oneAtATime refuses a change while steps remain, unless it concerns a node that they may wait for.
func (x *situation) oneAtATime(node string) error {
	steps := x.trust.Steps
	named := slices.ContainsFunc(steps, func(s history.Step) bool { return s.Node == node || s.Other == node })
	m := x.trust.Member(node)
	isAbsent := m != nil && !m.Vacant() && !x.responds(node)
	mayBeAwaited := node != "" && named || isAbsent
	if len(steps) == 0 || mayBeAwaited {
		return nil
	}
	remedy := cmp.Or(waysOutOfRemoval(x.trust), "wait for it, see srrctl status; or remove or replace the node that it waits for")
	return refuse("busy", remedy, "another change of the members is in progress: %s", describeStep(steps[0]))
}

// warnOfCAKey advises a rotation if a member that leaves has the key of the CA.
func (p *plan) warnOfCAKey(m *history.Member) {
	if !m.Vacant() && !m.Witness() {
		p.warnings = append(p.warnings, m.Name+" has a copy of the CA key; unless its disk is erased, run srrctl ca rotate afterwards")
	}
}

// departure returns the steps by which a running member leaves. They name its successor, if it has one.
func departure(m *history.Member, successor string, mirrors []document.Info, vote []history.Step) (steps []history.Step) {
	if !m.Witness() {
		steps = []history.Step{{Kind: stepDrain, Node: m.Name, Other: successor}}
	}
	return slices.Concat(steps, forMirrors(stepDrop, m.Name, successor, mirrors), vote, []history.Step{{Kind: stepRevoke, Node: m.Name, Other: successor}})
}

// expireDown ends the operator's statement with the change that it was made for.
func expireDown(t *history.Trust) {
	if len(t.Steps) == 0 && !hasVacancy(t) {
		t.Down = nil
	}
}
