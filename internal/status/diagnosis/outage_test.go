package diagnosis_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

func firstIncident(s *api.Snapshot) diagnosis.Incident {
	return diagnosis.Fold(diagnosis.Problems(s))[0]
}

func TestNotAloneWithQuorum(t *testing.T) {
	s := apitest.TwoDown()
	s.Nodes = s.Nodes[:2] // n3 is a witness
	if diagnosis.Alone(&s) == "" {
		t.Error("not alone without quorum")
	}
	s.Quorum.Reached, s.Quorum.Voters[2].Fault = true, ""
	if why := diagnosis.Alone(&s); why != "" {
		t.Errorf("alone with quorum: %s", why)
	}
}

func TestDeadWitness(t *testing.T) {
	for fault, want := range map[string]string{"does not answer": "cannot be reached", "": "does not receive"} {
		s := apitest.Healthy()
		s.Quorum = &api.Quorum{Voters: []api.Voter{{Name: "w9", Fault: fault}}}
		s.Shared = &api.Shared{Members: []api.SharedMember{{Name: "w9", State: api.MemberUnreachable, Detail: "why", Witness: true}}}
		in := firstIncident(&s)
		if !strings.Contains(in.Text, want) || strings.Contains(in.Advice, "power") != (fault != "") {
			t.Errorf("fault %q: %s -> %s", fault, in.Text, in.Advice)
		}
	}
}

func TestHeadlineHasTheRemedies(t *testing.T) {
	s := apitest.TwoDown()
	s.Shared = &api.Shared{Members: []api.SharedMember{{Name: "n2"}, {Name: "n3"}}}
	in := firstIncident(&s)
	if !strings.HasPrefix(in.Advice, "check their power") || !strings.Contains(in.Advice, "node replace") || len(in.Alternatives) != 4 {
		t.Errorf("%q, with %d actions", in.Advice, len(in.Alternatives))
	}
}

func TestFailureLeadsItsOutage(t *testing.T) {
	s := apitest.Healthy()
	s.Units = []api.Unit{{Name: "cache", Members: []string{"cache"}}}
	failed := api.Instance{RouterID: s.RouterID, Node: s.Node, State: service.FailedReleased.String(), Hold: api.Released}
	s.Services = []api.Service{{Name: "cache", Local: true, Instances: []api.Instance{failed}}}
	if diff := cmp.Diff([]string{"critical cache: failed", "  cache: ineligible"}, outline(&s)); diff != "" {
		t.Error(diff)
	}
	if text := diagnosis.Problems(&s)[0].Text; !strings.HasSuffix(text, "cache has failed on n1") {
		t.Errorf("the outage does not name the failure: %s", text)
	}
}

func TestSplitMayRunTwice(t *testing.T) {
	s := apitest.TwoDown()
	warns := func() bool { return strings.Contains(firstIncident(&s).Text, "may run twice") }
	if !warns() {
		t.Error("no warning for a service that is not strict")
	}
	s.Services, s.Units = s.Services[:1], s.Units[:1]
	if warns() {
		t.Error("a warning for a strict service")
	}
}

func TestRejoiningDoesNotHideALostQuorum(t *testing.T) {
	s := apitest.TwoDown()
	s.Nodes[0].GateSince = s.At.Add(-time.Second)
	if why := diagnosis.LocateAll(&s)[0].Why; why != api.WhyNoQuorum {
		t.Errorf("with the alarm: %q, want %q", why, api.WhyNoQuorum)
	}
	s.Alarms = nil // a new srrd raises it only after half a lease
	if why := diagnosis.LocateAll(&s)[0].Why; why != api.WhyJoining {
		t.Errorf("before the alarm: %q, want %q", why, api.WhyJoining)
	}
}

func TestJoiningStandbyDoesNotHideAnOutage(t *testing.T) {
	s := apitest.TwoDown()
	s.Nodes[0].GateSince = s.At.Add(-time.Second)
	s.Alarms = nil
	svc := &s.Services[0]
	svc.Interruption = &api.Interruption{Began: s.At.Add(-time.Minute)}
	svc.Why = api.WhyJoining
	svc.Served = &api.Verdict{Answer: api.AnswerNo}
	isCritical := func(p api.Problem) bool { return p.Subject == svc.Name && p.Severity == api.Critical }
	for gate, want := range map[string]bool{api.GateOpen: true, api.GateJoining: false} {
		s.Gate.State = gate
		if got := slices.ContainsFunc(diagnosis.Problems(&s), isCritical); got != want {
			t.Errorf("with this node's gate %s, a critical problem: %t, want %t", gate, got, want)
		}
		if got := slices.Contains(diagnosis.Down(&s), svc.Name); got != want {
			t.Errorf("with this node's gate %s, the headline names the service: %t, want %t", gate, got, want)
		}
	}
}
