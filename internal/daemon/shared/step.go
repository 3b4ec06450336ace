package shared

import (
	"fmt"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config/document"
	"srr/internal/sharedconfig/history"
	"srr/internal/status/diagnosis"
)

// The kinds of history.Step. Service is the ID of a mirror. In the last three, Other is the successor of a running node.
const (
	stepJoin    = "join"    // Node redeems its token
	stepVote    = "vote"    // Node takes the vote of Other
	stepVoters  = "voters"  // a quorum command on Node brings Trust.Voters and Trust.Storage into force
	stepReplica = "replica" // Node gets a replica
	stepResync  = "resync"  // that becomes up to date
	stepUndrain = "undrain" // Node stays, because its successor was removed
	stepDrain   = "drain"   // the services leave Node
	stepDrop    = "drop"    // Node loses its replica
	stepRevoke  = "revoke"  // Node is no longer a member
)

func describeStep(s history.Step) string {
	switch s.Kind {
	case stepJoin:
		return "wait for srrctl join on " + s.Node
	case stepVote:
		if s.Node == s.Other {
			return "readmit " + s.Node + " as a voter"
		}
		return "pass the vote of " + s.Other + " to " + s.Node
	case stepVoters:
		return "finish the quorum command on " + s.Node
	case stepReplica:
		return "add a replica of " + s.Service + " on " + s.Node
	case stepResync:
		return "resync the replica of " + s.Service + " on " + s.Node
	case stepDrain:
		return "drain " + s.Node
	case stepUndrain:
		return "undrain " + s.Node
	case stepDrop:
		return "remove the replica of " + s.Service + " on " + s.Node
	case stepRevoke:
		return "remove " + s.Node + " and revoke its keys"
	}
	return s.Kind + " " + s.Node + " (a step of a later version)"
}

// action is what a server does about a step. With the zero value it waits.
type action struct {
	done     bool // the step can be removed, after the command if there is one
	voters   *api.VoterChange
	mirror   *api.MirrorChange
	verb     api.Verb // for this node
	waits    string   // a condition that should end by itself
	operator string   // a command that is never automated, with its reason
	// neededVote is why the quorum cannot do without the member that leaves.
	neededVote string
}

// first returns the first reachable server among the names. It returns one to avoid only if there is no other.
func (x *situation) first(names []string, avoid ...string) (found string) {
	for _, name := range x.trust.Servers() {
		switch {
		case !x.responds(name) || !slices.Contains(names, name):
		case !slices.Contains(avoid, name):
			return name
		case found == "":
			found = name
		}
	}
	return found
}

// responsible returns the server that carries out a step. Only one that uses the storage witness can admit another to it.
func (x *situation) responsible(s history.Step) string {
	if s.Kind == stepVote && x.hasStorage() {
		if voter := x.first(x.voters(), s.Node, s.Other); voter != "" {
			return voter
		}
	}
	return x.first(x.trust.Servers(), s.Node, s.Other)
}

// decide returns this server's part in a step, other than its own drain.
func (x *situation) decide(s history.Step) action {
	m := x.trust.Member(s.Node)
	switch {
	case s.Kind == stepReplica || s.Kind == stepResync || s.Kind == stepDrop:
		return x.decideMirror(s)
	case s.Kind == stepUndrain && s.Node == x.self:
		if n := x.snapshot.NodeNamed(x.self); n == nil || n.Has(api.FlagDrained) {
			return action{verb: api.Undrain}
		}
		return action{done: true}
	case s.Kind == stepVoters && s.Node == x.self: // The command was interrupted.
		return action{done: true}
	case x.responsible(s) != x.self:
	case m == nil, s.Kind == stepJoin && !m.Vacant():
		return action{done: true}
	case s.Kind == stepRevoke && s.Node != x.self:
		return x.decideRevoke(s)
	case s.Kind == stepJoin:
	case !x.responds(s.Node):
		return action{waits: fmt.Sprintf("%s does not respond; start it, or run srrctl node remove %[1]s --down %[1]s", s.Node)}
	case s.Kind == stepVote:
		return x.decideVote(s, m)
	case s.Kind == stepRevoke:
		return action{waits: "no other server responds"}
	}
	return action{}
}

func (x *situation) decideVote(s history.Step, m *history.Member) action {
	q, voters := x.snapshot.Quorum, x.voters()
	switch {
	case !slices.Contains(voters, s.Other) || s.Node != s.Other && slices.Contains(voters, s.Node):
		return action{done: true}
	case q == nil:
		return action{waits: "this node has not started its voter"}
	case q.Set == 0:
		// Only the list changes, if the quorum has never formed. A storage witness refuses a second quorum by itself.
		if x.hasNeverFormed() || s.Node == s.Other || x.hasStorage() {
			return action{done: true}
		}
		return action{waits: "the quorum has not formed; see srrctl quorum"}
	case !q.Reached:
		return action{operator: "no majority of the voters responds; bring them back or, if they are lost, run " + x.recoverCommand()}
	}
	return action{done: true, voters: &api.VoterChange{Old: s.Other, New: s.Node + "=" + m.Vote.String()}}
}

// recoverCommand names as many reachable members as can be voters.
func (x *situation) recoverCommand() string {
	if len(x.reachable) < 3 {
		return "srrctl quorum recover"
	}
	others := slices.DeleteFunc(slices.Clone(x.reachable), func(name string) bool { return name == x.self })
	return "srrctl quorum recover " + strings.Join([]string{x.self, others[0], others[1]}, " ")
}

// regrowCommand returns to three voters after a recovery; empty if that is not due, or not possible.
func (x *situation) regrowCommand() string {
	q := x.formed()
	if q == nil || len(q.Voters) != 1 {
		return ""
	}
	voter := q.Voters[0].Name
	others := slices.DeleteFunc(slices.Clone(x.reachable), func(name string) bool { return name == voter })
	switch {
	case len(x.reachable) >= 3:
		return "srrctl quorum set " + strings.Join([]string{voter, others[0], others[1]}, " ")
	case len(x.trust.Members) == 2 && len(x.trust.Servers()) == 2 && len(x.reachable) == 2:
		return "srrctl quorum set " + strings.Join(x.reachable, " ") + " NAME=/PATH with a storage witness, or add a member"
	}
	return ""
}

func (x *situation) decideMirror(s history.Step) action {
	mirrors := servicesWith(x.docs, "mirror")
	i := slices.IndexFunc(mirrors, func(info document.Info) bool { return info.Mirror && info.ID == s.Service })
	if i < 0 || len(mirrors[i].Nodes) == 0 || s.Kind != stepDrop && !slices.Contains(mirrors[i].Nodes, s.Node) { // The definition has changed.
		return action{done: x.first(x.trust.Servers()) == x.self}
	}
	name, primary := mirrors[i].Name, ""
	responsible := x.first(mirrors[i].Nodes, s.Node)
	if svc, err := x.snapshot.FindService(name); err == nil && len(svc.Running()) > 0 {
		primary = svc.Running()[0].Title()
	}
	if x.responds(primary) {
		responsible = primary
	}
	if responsible == "" && x.first(x.trust.Servers()) == x.self {
		return action{waits: "no node of " + name + " responds"}
	} else if responsible != x.self {
		return action{}
	}
	m := x.mirror(name)
	if m == nil {
		return action{waits: "the voters have not reported the state of " + name + "; see srrctl quorum"}
	}
	own := m.Of(s.Node)
	switch {
	case m.Unrecorded:
		return action{operator: "the voters have no record of " + name + "; to continue from the replica on this node, run srrctl mirror accept " + name + " " + x.self}
	case len(m.Copies) == 0, s.Kind == stepDrop && own == nil, s.Kind == stepReplica && own != nil, s.Kind == stepResync && (own == nil || own.UpToDate()):
		return action{done: true}
	case s.Kind == stepDrop && primary == s.Node && slices.Contains(x.trust.Steps, history.Step{Kind: stepReplica, Node: s.Node, Service: s.Service}):
		return action{done: true} // The reinstalled host has kept its device.
	case s.Kind == stepDrop && x.hasLastReplica(s.Node, &mirrors[i]):
		return action{operator: s.Node + " has the only up-to-date replica of " + name + "; " + withoutReplica(s.Node, m, &mirrors[i])}
	case primary != "" && !x.responds(primary):
		return action{waits: "the primary, " + primary + ", does not receive or cannot store the history; repair it, or run srrctl move " + name + " NODE"}
	case s.Kind == stepDrop:
		return action{done: true, mirror: &api.MirrorChange{Service: name, Do: api.MirrorRemove, Node: s.Node}}
	case !x.responds(s.Node):
		return action{waits: s.Node + " does not respond"}
	case s.Kind == stepReplica:
		return action{mirror: &api.MirrorChange{Service: name, Do: api.MirrorAdd, Node: s.Node}}
	case own.State == api.CopyCatchingUp:
		return action{}
	}
	return action{waits: strings.TrimSuffix("the replica is "+own.Summary()+": "+own.Problem, ": ") + "; see srrctl explain " + name}
}

// withoutReplica says how a mirror continues if the replica of a node is lost.
func withoutReplica(node string, m *api.Mirror, info *document.Info) string {
	for _, c := range m.Copies {
		if c.Node != node && c.State != api.CopyIncomplete {
			return "if that is lost, run srrctl mirror accept " + info.Name + " " + c.Node
		}
	}
	return diagnosis.Recreation(info.Name, len(info.Nodes))
}

// planFinished removes the first step.
func (x *situation) planFinished() (*plan, error) {
	s := x.trust.Steps[0]
	p := x.newPlan("done: "+describeStep(s), nil)
	t := p.change.Trust
	t.Steps = t.Steps[1:]
	defer expireDown(t)
	switch s.Kind {
	case stepVote:
		t.Voters = votersAfter(t, s)
	case stepVoters:
		x.actualVoters().store(t)
	}
	if m := x.trust.Member(s.Node); s.Kind == stepRevoke && m != nil {
		p.expel(m)
		p.dissolveIfPossible()
		return p, p.leaveDocuments(m.Name)
	}
	return p, nil
}

// votersAfter returns the voters of a trust after a stepVote.
func votersAfter(t *history.Trust, s history.Step) []string {
	voters := slices.Clone(t.Voters)
	if i := slices.Index(voters, s.Other); i >= 0 && t.Member(s.Node) != nil && !slices.Contains(voters, s.Node) {
		voters[i] = s.Node
		slices.Sort(voters)
	}
	return voters
}

// emptySeat returns a voter that is no longer a member; empty if there is none.
func (x *situation) emptySeat() string {
	for _, name := range x.voters() {
		if x.trust.Member(name) == nil {
			return name
		}
	}
	return ""
}

// planIdle makes the trust follow the actual voters, and fills an empty seat. It returns nil if neither is due.
func (x *situation) planIdle() *plan {
	q := x.formed()
	if len(x.trust.Steps) > 0 || x.first(x.trust.Servers()) != x.self || q != nil && (!q.Reached || q.Changing != "") {
		return nil
	}
	p := x.newPlan("the voters are "+x.actualVoters().String(), nil)
	t := p.change.Trust
	x.actualVoters().store(t)
	if seat, spare := x.emptySeat(), x.spare(""); seat != "" && spare != "" {
		p.setSteps([]history.Step{{Kind: stepVote, Node: spare, Other: seat}})
		p.change.Summary = "begin to " + describeStep(t.Steps[0])
	} else if votersOf(t).equal(votersOf(x.trust)) && len(t.Down) == len(x.trust.Down) {
		return nil
	} else if len(t.Down) != len(x.trust.Down) {
		p.change.Summary = "a server that was declared down has returned"
	}
	expireDown(t)
	return p
}
