package diagnosis_test

import (
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/status/diagnosis"
)

func TestSharedProblems(t *testing.T) {
	for _, c := range []struct{ node, member, want string }{
		{api.NodeUp, api.MemberCurrent, ""},
		{api.NodeUp, api.MemberBehind, ""},
		{api.NodeUp, api.MemberFailing, "cannot apply"},
		{api.NodeUp, api.MemberDiverged, "another branch"},
		{api.NodeUp, api.MemberUnreachable, "does not receive"},
		{api.NodeDown, api.MemberUnreachable, "cannot be reached"},
		{api.NodeDown, api.MemberVacant, "no host has joined"},
	} {
		s := apitest.Shop()
		s.Shared = apitest.ShopShared()
		s.Nodes = append(slices.Clone(s.Nodes), api.Node{Name: "n4", RouterID: 4, State: c.node})
		s.Shared.Members = append(s.Shared.Members, api.SharedMember{Name: "n4", State: c.member, Detail: "why"})
		got := slices.DeleteFunc(diagnosis.Problems(&s), func(p api.Problem) bool { return p.Subject != "node n4" })
		if len(got) != min(len(c.want), 1) || c.want != "" && (!strings.Contains(got[0].Text, c.want) || got[0].Advice == "") {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

// TestFirstServiceOfASharedCluster: a reload would define the service on one server only.
func TestFirstServiceOfASharedCluster(t *testing.T) {
	s := &api.Snapshot{
		RouterID: 1, Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes:  []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp, NoServices: true}},
		Shared: &api.Shared{},
	}
	problems := diagnosis.Problems(s)
	if len(problems) != 1 || !strings.Contains(problems[0].Advice, "srrctl config apply") {
		t.Errorf("got %+v", problems)
	}
}

// TestLostMember: checking the links of a host that no longer exists leads nowhere.
func TestLostMember(t *testing.T) {
	s := apitest.Shop()
	s.Shared = apitest.ShopShared()
	s.Nodes = append(slices.Clone(s.Nodes), api.Node{Name: "n4", RouterID: 4, State: api.NodeDown, Expected: api.ExpectedPeer})
	s.Shared.Members = append(s.Shared.Members,
		api.SharedMember{Name: "n4", State: api.MemberUnreachable, Detail: "why"},
		api.SharedMember{Name: "w9", State: api.MemberUnreachable, Detail: "why", Witness: true})
	for _, name := range []string{"n4", "w9"} {
		advises := func(p api.Problem) bool { return strings.HasSuffix(p.Advice, "srrctl node replace "+name) }
		if problems := diagnosis.Problems(&s); !slices.ContainsFunc(problems, advises) {
			t.Errorf("no way out for %s: %+v", name, problems)
		}
	}
}

// TestServerThatStartsAlone: srrctl activate does not end the wait for the shared history.
func TestServerThatStartsAlone(t *testing.T) {
	for peer, want := range map[string]string{api.MemberUnreachable: "join.alone-after", api.MemberCurrent: "srrctl activate db"} {
		s := &api.Snapshot{
			RouterID: 1, Node: "n1", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
			Nodes:    []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp}},
			Services: []api.Service{{Name: "db"}},
			Shared:   &api.Shared{Members: []api.SharedMember{{Name: "n1", Self: true, State: api.MemberCurrent}, {Name: "n2", State: peer}}},
		}
		severity := api.Notice
		if peer == api.MemberUnreachable {
			s.Shared.Withheld = []string{"db"}
			severity = api.Critical
		}
		problems := diagnosis.Problems(s)
		if !slices.ContainsFunc(problems, func(p api.Problem) bool { return strings.Contains(p.Advice, want) && p.Severity == severity }) {
			t.Errorf("n2 is %s: got %+v", peer, problems)
		}
	}
}
