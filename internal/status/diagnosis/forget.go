package diagnosis

import (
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
