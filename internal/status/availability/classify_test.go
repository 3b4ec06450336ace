package availability

import (
	"testing"

	"srr/internal/api"
)

// two is a cluster of two nodes with one service, which runs on the first.
func two() api.Snapshot {
	return api.Snapshot{
		Gate: api.Gate{State: api.GateOpen}, Medium: api.Medium{State: api.MediumUp},
		Nodes: []api.Node{{RouterID: 1, State: api.NodeUp, Self: true}, {RouterID: 2, State: api.NodeUp}},
		Units: []api.Unit{{Name: "shop", Group: true, Members: []string{"web"}}},
		Services: []api.Service{{Name: "web", Group: "shop", Served: &api.Verdict{Answer: api.AnswerYes}, Instances: []api.Instance{
			{RouterID: 1, State: "active/started", Hold: api.Held}, {RouterID: 2, State: "active/stopped", Hold: api.Released},
		}}},
	}
}

// interrupted is two without service.
func interrupted(x api.Interruption) api.Snapshot {
	s := two()
	s.Services[0].Served = &api.Verdict{Answer: api.AnswerNo}
	s.Services[0].Interruption = &x
	return s
}

func TestClassify(t *testing.T) {
	flags := func(first, second string) func(*api.Snapshot, *api.Service) {
		return func(s *api.Snapshot, _ *api.Service) {
			s.Nodes[0].Flags = []string{first}
			s.Nodes[1].Flags = []string{second}
		}
	}
	unseen := func(why api.Why) func(*api.Snapshot, *api.Service) {
		return func(_ *api.Snapshot, web *api.Service) {
			web.Why = why
			web.Served.Answer = api.AnswerUnknown
			web.Interruption.Uncertain = true
		}
	}
	for name, c := range map[string]struct {
		want   Kind
		change func(*api.Snapshot, *api.Service)
	}{
		"it is served":               {Up, func(s *api.Snapshot, _ *api.Service) { *s = two() }},
		"it has an outage":           {Down, func(*api.Snapshot, *api.Service) {}},
		"it moves":                   {Down, func(_ *api.Snapshot, web *api.Service) { web.Interruption.Planned = true }},
		"it lacks evidence":          {Unknown, func(_ *api.Snapshot, web *api.Service) { web.Interruption = nil }},
		"an operator stopped it":     {Planned, func(_ *api.Snapshot, web *api.Service) { web.Served.Cause = api.CauseStopped }},
		"a drain stopped it":         {Planned, func(_ *api.Snapshot, web *api.Service) { web.Interruption.Accepted = true }},
		"its nodes are not heard":    {Down, unseen(api.WhyNotHeard)},
		"this node has no quorum":    {Unknown, unseen(api.WhyNoQuorum)},
		"all is in maintenance":      {Planned, flags(api.FlagMaintenance, api.FlagMaintenance)},
		"the standby is drained":     {Planned, flags(api.FlagMaintenance, api.FlagDrained)},
		"the standby could run it":   {Down, flags(api.FlagMaintenance, "")},
		"this node is cut off":       {Unknown, func(s *api.Snapshot, _ *api.Service) { s.Gate.State = api.GateCutOff }},
		"this node joins":            {Unknown, func(s *api.Snapshot, _ *api.Service) { s.Gate.State = api.GateJoining }},
		"this node's medium is lost": {Unknown, func(s *api.Snapshot, _ *api.Service) { s.Medium.State = api.MediumDown }},
		"its nodes are unknown":      {Down, func(s *api.Snapshot, _ *api.Service) { s.Nodes = nil }},
	} {
		s := interrupted(api.Interruption{})
		c.change(&s, &s.Services[0])
		if got := classify(&s)["web"]; got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// TestClass: the class is the number of nines, and at most 7.
func TestClass(t *testing.T) {
	for unavailable, want := range map[float64]int{
		0: 7, 1: 0, 0.5: 0, 0.11: 0, 0.1: 1, 0.09: 1, 0.01: 2, 0.001: 3, 0.0011: 2, 0.0001: 4, 1e-5: 5, 1e-6: 6, 1e-7: 7, 1e-12: 7,
		52 * 60 / (365 * 86400.0): 4, 3 / (365 * 86400.0): 7, 30 / (365 * 86400.0): 6,
	} {
		if got := Class(unavailable); got != want {
			t.Errorf("%g is of class %d, want %d", unavailable, got, want)
		}
	}
}
