package diagnosis

import (
	"slices"
	"strings"

	"srr/internal/api"
)

// MayForget returns an *api.Refusal if the responding node must keep expecting n.
func MayForget(s *api.Snapshot, n *api.Node) error {
	name := n.Title()
	refuse := func(rule, text, advice string) error { return &api.Refusal{Rule: rule, Text: text, Advice: advice} }
	switch {
	case n.Self:
		return refuse("node-up", name+" is this node", "stop srrd here, then run the command on each remaining node")
	case n.State == api.NodeUp, n.State == api.NodeSuspect:
		return refuse("node-up", name+" is "+n.State, "on "+name+": srrctl drain && systemctl disable --now srrd")
	case n.Expected == api.ExpectedPeer:
		return refuse("peer", name+" is one of the peers", "delete it from peers in srr.yaml, then: srrctl reload-config")
	case n.Expected == api.ExpectedVoter:
		return refuse("voter", name+" is a voter",
			"srrctl quorum replace "+name+" NEW, or srrctl quorum set; delete it from quorum.voters in srr.yaml, then: systemctl restart srrd")
	}
	var held []string
	for i := range s.Services {
		if inst := s.Services[i].On(n.RouterID); inst != nil && inst.Hold == api.Unknown {
			held = append(held, s.Services[i].Name)
		}
	}
	if len(held) > 0 {
		return refuse("holds", name+" may still run "+strings.Join(held, ", "),
			"power it off; or make sure that the service does not run there, then: srrctl confirm-stopped "+name+" "+held[0])
	}
	return nil
}

// memberProblems returns the problems of a node, adjusted for the reason why it is expected.
func (v *view) memberProblems(n *api.Node) []problem {
	if n.State == api.NodeDown && isVacant(v.Snapshot, n) {
		return nil // reported as a vacancy
	}
	found := v.nodeProblems(n)
	if n.ActivationFailed && !n.Self { // that node lists them itself
		p := api.Problem{Severity: api.Warning, Subject: "node " + n.Title(), Text: "has failed to activate one or more services", Advice: "there: srrctl status"}
		return append(found, single(p)...)
	}
	if n.State != api.NodeDown || len(found) == 0 {
		return append(found, v.idleProblems(n)...)
	}
	p := &found[0] // the "cannot be reached" problem
	if n.Awaited {
		p.Severity, p.Text, p.Advice = api.Notice, "not heard yet: srrd on this node has just started", ""
		return found
	}
	if n.Source == api.SourceNotHeard {
		p.Text += ", or its srrd does not run"
	}
	if m := v.Shared.Member(n.Name); m != nil && !m.Witness {
		p.Advice += ifLost(n.Name)
		return found
	}
	if n.Expected == "" && (n.Source == api.SourceNotHeard || !n.LastSeen.IsZero()) { // an older srrd sets neither, and cannot forget
		word := n.Title()
		if found, _ := v.FindNode(word); found == nil { // several nodes have the name
			word = n.RouterID.String()
		}
		r := actionRemedy(api.RequestAction("Forget", 0, api.Request{Verb: api.Forget, Node: word}), p.Advice+"; if it is retired: ")
		p.Advice, p.Action = r.advice, r.action
	}
	return found
}

// idleProblems reports a node without services, which cannot be a failover target. For a voter it is only a notice,
// since voting may be its sole purpose.
func (v *view) idleProblems(n *api.Node) []problem {
	if !n.NoServices || v.blind {
		return nil
	}
	p := api.Problem{Severity: api.Warning, Subject: "node " + n.Title()}
	switch {
	case slices.ContainsFunc(v.Services, func(s api.Service) bool { return len(s.Select((*api.Instance).Offered)) > 0 }):
		p.Text = "has no activated service, so it cannot take over from any node"
		p.Advice = "there: add the services to the configuration and run srrctl reload-config, or srrctl activate SERVICE"
		if v.Shared != nil {
			p.Advice = "add it to the nodes of a service with srrctl config edit SERVICE; or there: srrctl activate SERVICE"
		}
	case n.Self && len(v.Services) == 0: // a service that no node has activated has its own notice
		p.Severity, p.Text, p.Advice = api.Notice, "has no services, nor has any other node", "add a service to the configuration, then: srrctl reload-config"
		if v.Shared != nil {
			p.Advice = "define a service in a file, then: srrctl config apply FILE"
		}
	default:
		return nil
	}
	if q := v.Quorum; q != nil && slices.ContainsFunc(q.Voters, func(o api.Voter) bool { return o.Name == n.Name }) {
		p.Severity = api.Notice
	}
	return single(p)
}
