package statuscheck

import (
	"context"
	"errors"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/base/routerid"
)

// settledView is the snapshot of n1 or n2 in a shared cluster with a witness, in which web runs on n1.
func settledView(self routerid.ID) api.Snapshot {
	revision := api.RevisionRef{Number: 2, ID: "b"}
	return api.Snapshot{
		RouterID: self,
		Gate:     api.Gate{State: api.GateOpen},
		Nodes:    []api.Node{{RouterID: 1, Name: "n1", State: api.NodeUp}, {RouterID: 2, Name: "n2", State: api.NodeUp}},
		Quorum:   &api.Quorum{Set: 1, Voters: []api.Voter{{Name: "n1"}, {Name: "n2"}, {Name: "w"}}},
		Shared: &api.Shared{Revision: revision, Members: []api.SharedMember{
			{Name: "n1", State: api.MemberCurrent}, {Name: "n2", State: api.MemberCurrent},
		}},
		Units: []api.Unit{{Name: "web", Members: []string{"web"}, Ranking: []routerid.ID{1, 2}}},
		Services: []api.Service{{
			Name: "web",
			Instances: []api.Instance{
				{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Held, Addresses: []api.Address{{Announced: true}}},
				{RouterID: 2, Node: "n2", State: "active/stopped", Hold: api.Released},
			},
			Served:    &api.Verdict{Answer: api.AnswerYes},
			Protected: &api.Verdict{Answer: api.AnswerYes},
		}},
	}
}

func TestSettled(t *testing.T) {
	unprotected := func(cause api.Cause) func(*api.Snapshot) {
		return func(s *api.Snapshot) { s.Services[0].Protected = &api.Verdict{Answer: api.AnswerUnknown, Cause: cause} }
	}
	standbyIs := func(state string) func(*api.Snapshot) {
		return func(s *api.Snapshot) { s.Services[0].Instances[1].State = state }
	}
	witnessSilent := func(s *api.Snapshot) { s.Quorum.Voters[2].Fault = "no response" }
	for name, c := range map[string]struct {
		edit    func(*api.Snapshot) // the snapshot of n1
		down    []string
		anycast map[string]int
		want    string // part of the error; "": settled
		// withFault: the error persists if the cluster is declared faulty.
		withFault bool
	}{
		"settled":       {edit: func(*api.Snapshot) {}},
		"joining":       {edit: func(s *api.Snapshot) { s.Gate.State = api.GateJoining }, want: "the gate is joining", withFault: true},
		"peer unheard":  {edit: func(s *api.Snapshot) { s.Nodes[1].State = api.NodeSilent }, want: "are up", withFault: true},
		"no quorum yet": {edit: func(s *api.Snapshot) { s.Quorum.Set = 0 }, want: "has not formed", withFault: true},
		"silent voter":  {edit: witnessSilent, want: "the voter w", withFault: true},
		"voter is down": {edit: witnessSilent, down: []string{"w"}},
		"peer has no quorum": {
			edit: func(s *api.Snapshot) { s.Nodes[1].Flags = []string{api.FlagNoQuorum} },
			want: "n2 has no quorum", withFault: true,
		},
		"old revision":  {edit: func(s *api.Snapshot) { s.Shared.Revision.Number = 1 }, want: "the shared configuration"},
		"not shared":    {edit: func(s *api.Snapshot) { s.Shared = nil }, want: "the shared configuration"},
		"steps remain":  {edit: func(s *api.Snapshot) { s.Shared.Steps = []string{"add n3"} }, want: "add n3"},
		"applying":      {edit: func(s *api.Snapshot) { s.Shared.Members[1].State = api.MemberApplying }, want: "n2 is not current"},
		"mirror":        {edit: func(s *api.Snapshot) { s.Services[0].Mirror = &api.Mirror{Unheard: true} }, want: "the mirror web"},
		"no service":    {edit: func(s *api.Snapshot) { s.Services = nil }, want: "web", withFault: true},
		"twice":         {edit: standbyIs("active/started"), want: "runs on 2 nodes", withFault: true},
		"two voters":    {edit: func(s *api.Snapshot) { s.Quorum.Voters = s.Quorum.Voters[:2] }, want: "2 voters, want 3", withFault: true},
		"no voters":     {edit: func(s *api.Snapshot) { s.Quorum = nil }, want: "has not formed", withFault: true},
		"anycast":       {edit: func(*api.Snapshot) {}, anycast: map[string]int{"web": 2}, want: "runs on 1 nodes, want 2", withFault: true},
		"failback due":  {edit: func(s *api.Snapshot) { s.Units[0].Ranking = []routerid.ID{2, 1} }, want: "n2 ranks first"},
		"not served":    {edit: func(s *api.Snapshot) { s.Services[0].Served.Answer = api.AnswerNo }, want: "is not served"},
		"preflight due": {edit: unprotected(api.CausePending), want: "is not protected"},
		"old standby":   {edit: unprotected(api.CauseOldVersion)},
		"member down":   {edit: unprotected(api.CauseNotHeard), down: []string{"w"}},
		"not announced": {
			edit: func(s *api.Snapshot) { s.Services[0].Instances[0].Addresses[0].Announced = false },
			want: "is not announced", withFault: true,
		},
		"offer not flooded": {
			edit: func(s *api.Snapshot) { s.Services[0].Instances = s.Services[0].Instances[:1] },
			want: "but n2 reports", withFault: true,
		},
		"peer still joins": {edit: func(s *api.Snapshot) { s.Nodes[1].Flags = []string{api.FlagJoinGate} }, want: "but n2 reports", withFault: true},
		"standby stopping": {edit: standbyIs("active/stopping"), want: "n2", withFault: true},
	} {
		t.Run(name, func(t *testing.T) {
			views := map[string]api.Snapshot{"n1": settledView(1), "n2": settledView(2)}
			edited := views["n1"]
			c.edit(&edited)
			views["n1"] = edited
			cluster := Cluster{
				Servers: []string{"n1", "n2"}, Down: c.down, Services: []string{"web"}, Anycast: c.anycast, Voters: 3,
				Snapshot: func(_ context.Context, server string) (api.Snapshot, error) { return views[server], nil },
			}
			err := cluster.Settled(t.Context())
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			cluster.Faulty = true
			if err := cluster.Settled(t.Context()); (err != nil) != c.withFault {
				t.Errorf("with a fault: got %v", err)
			}
		})
	}
}

func TestSettledNeedsEveryResponse(t *testing.T) {
	refused := errors.New("connection refused")
	cluster := Cluster{Servers: []string{"n1"}, Snapshot: func(context.Context, string) (api.Snapshot, error) { return api.Snapshot{}, refused }}
	if err := cluster.Settled(t.Context()); !errors.Is(err, refused) {
		t.Errorf("got %v", err)
	}
}
