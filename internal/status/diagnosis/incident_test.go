package diagnosis_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/status/diagnosis"
)

func outline(s *api.Snapshot) (all []string) {
	for _, in := range diagnosis.Fold(diagnosis.Problems(s)) {
		all = append(all, string(in.Severity)+" "+in.Subject+": "+string(in.Code))
		for _, p := range append(in.Causes, in.Consequences...) {
			all = append(all, "  "+p.Subject+": "+string(p.Code))
		}
	}
	return all
}

func TestFold(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*api.Snapshot)
		want   []string
	}{
		"two dead servers": {func(*api.Snapshot) {}, []string{
			"critical nodes n2, n3: unreachable",
			"  cluster: quorum", "  db: not-seen", "  web: not-protected",
		}},
		"an unrelated fault": {func(s *api.Snapshot) {
			s.Alarms = []api.Alarm{api.NewAlarm(alarm.Publish, api.Alarm{Service: "web"})}
		}, []string{
			"critical nodes n2, n3: unreachable", "  db: not-seen", "  web: not-protected",
			"warning web: publish",
		}},
		"a server that is up has a part in it": {func(s *api.Snapshot) {
			s.Nodes[1].State = api.NodeUp
			s.Services, s.Units = s.Services[1:], s.Units[1:]
		}, []string{
			"critical cluster: quorum", "warning node n3: unreachable", "warning cluster: voter", "warning web: not-protected",
		}},
		"a dead server and a dead witness": {func(s *api.Snapshot) {
			s.Nodes, s.Services, s.Units = s.Nodes[:2], nil, nil
		}, []string{"critical nodes n2, n3: unreachable", "  node n2: unreachable", "  cluster: voter", "  cluster: quorum"}},
	} {
		s := apitest.TwoDown()
		c.change(&s)
		if diff := cmp.Diff(c.want, outline(&s)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// A fault of a standby says nothing about the instance that serves.
func TestStandbyHidesNoFaultOfTheHolder(t *testing.T) {
	s := apitest.Healthy()
	dns := &s.Services[1]
	dns.Instances[0].State = "active/failed"
	dns.Served = &api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseStale, Node: "n2"}
	if diff := cmp.Diff([]string{"warning dns: failed", "warning dns: not-confirmed"}, outline(&s)); diff != "" {
		t.Error(diff)
	}
}

// A service that would stay down after the voters return has a problem of its own.
func TestLostQuorumDoesNotExplainStaleReplicas(t *testing.T) {
	s := apitest.TwoDown()
	db := &s.Services[0]
	db.Instances = db.Instances[:1]
	folded := func() bool { return slices.Contains(outline(&s), "  db: ineligible") }
	if !folded() {
		t.Fatalf("with an up-to-date replica: %q", outline(&s))
	}
	db.Instances[0].Flags = append(db.Instances[0].Flags, api.FlagOutOfDate)
	if folded() {
		t.Errorf("without an up-to-date replica: %q", outline(&s))
	}
}
