package apitest

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
)

// Anycast is the Healthy cluster, except that dns is an anycast service on three nodes: n1 has withdrawn its unhealthy
// instance, n2 serves, and n3 is down.
func Anycast() api.Snapshot {
	s := Healthy()
	s.Nodes = append(s.Nodes, Shop().Nodes[2])
	s.Units[0].Missing = []routerid.ID{N3}
	dns := &s.Services[1]
	n1, n2 := &dns.Instances[0], &dns.Instances[1]
	n1.State, n1.Hold, n1.Health, n1.Flags = "active/started", api.Held, "down", []string{api.FlagAnycast}
	n1.Check = &api.LastCheck{At: s.At, Text: "SERVFAIL"}
	n2.Flags = []string{api.FlagAnnounced, api.FlagAnycast}
	dns.Protected = &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNoStandby, Node: "n1", Reason: "only n2 serves it"}
	dns.Anycast = &api.Anycast{Min: 1, Serving: 1, Nodes: []api.AnycastNode{
		{RouterID: N1, Node: "n1", State: api.AnycastWithdrawn, Reason: "it is unhealthy, so its route is withdrawn"},
		{RouterID: N2, Node: "n2", State: api.AnycastServing, Reason: "it runs and is announced", Essential: true},
		{RouterID: N3, Node: "n3", State: api.AnycastUnreachable, Reason: "the node cannot be reached"},
	}}
	return s
}
