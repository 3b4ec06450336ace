package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
)

// protectedPair is two nodes and the witness pi. The strict db runs on n1, web on n2, and both are protected.
func protectedPair() *api.Snapshot {
	now := time.Unix(1e9, 0)
	s := &api.Snapshot{
		Node: "n1", RouterID: 1, At: now, Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes:  []api.Node{{RouterID: 1, Name: "n1", Self: true}, {RouterID: 2, Name: "n2"}},
		Quorum: &api.Quorum{Set: 1, Voters: []api.Voter{{Name: "n1"}, {Name: "n2"}, {Name: "pi"}}},
		Services: []api.Service{
			{Name: "db", Protected: &api.Verdict{Answer: api.AnswerYes}, Instances: []api.Instance{{RouterID: 1, State: "active/started", Hold: api.Held, Flags: []string{api.FlagStrict}}}},
			{Name: "web", Protected: &api.Verdict{Answer: api.AnswerYes}, Instances: []api.Instance{{RouterID: 2, State: "active/started", Hold: api.Held}}},
		},
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.State, n.ConfirmedAt, n.Evidence = api.NodeUp, now, usableVoters("n1", "n2", "pi")
	}
	return s
}

func usableVoters(names ...string) medium.NodeEvidence {
	e := medium.NodeEvidence{Report: 1, Voters: 3}
	for _, name := range names {
		e.Usable = append(e.Usable, medium.NameHash(name))
	}
	return e
}

// outcomes lists the failures, each with its lost (-), unknown (?) and relocated (>) units.
func outcomes(t *testing.T, v *api.Survives) string {
	t.Helper()
	var all []string
	for _, f := range v.Failures {
		text := strings.TrimPrefix(f.Line, "power-off ")
		for _, l := range f.Lost {
			text += fmt.Sprintf(" -%s:%s", l.Unit, l.Cause)
		}
		for _, l := range f.Unknown {
			text += fmt.Sprintf(" ?%s:%s", l.Unit, l.Cause)
		}
		for _, unit := range f.Relocated {
			text += " >" + unit
		}
		if f.Survived == strings.ContainsAny(strings.TrimPrefix(text, f.Line), "-?") || f.Moved != len(f.Relocated) {
			t.Errorf("%s: %+v", text, f)
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

func TestSurvivesByEvidence(t *testing.T) {
	web := func(a api.Answer, c api.Cause) func(*api.Snapshot) {
		return func(s *api.Snapshot) { s.Services[1].Protected = &api.Verdict{Answer: a, Cause: c} }
	}
	for name, tt := range map[string]struct {
		change   func(*api.Snapshot)
		want     string
		degraded bool
	}{
		"healthy":        {func(*api.Snapshot) {}, "n1 >db, n2 >web, pi", false},
		"broken standby": {web(api.AnswerNo, api.CausePreflight), "n1 >db, n2 -web:preflight, pi", true},
		"one node":       {web(api.AnswerNotApplicable, api.CauseSingleNode), "n1 >db, n2 -web:single-node, pi", true},
		"stale standby":  {web(api.AnswerUnknown, api.CauseStale), "n1 >db, n2 ?web:stale, pi", true},
		"old standby":    {web(api.AnswerUnknown, api.CauseOldVersion), "n1 >db, n2 ?web:old-version, pi", false},
		"witness cannot write": {func(s *api.Snapshot) {
			s.Nodes[0].Evidence, s.Quorum.Voters[2].Fault = usableVoters("n1", "n2"), "cannot write"
		}, "n1 >db, n2 -db:quorum >web", true},
		"holder cannot use n2": {func(s *api.Snapshot) { s.Nodes[0].Evidence = usableVoters("n1", "pi") }, "n1 >db, n2 >web, pi -db:quorum", true},
		"old holder":           {func(s *api.Snapshot) { s.Nodes[0].Evidence.Report = 0 }, "n1 >db, n2 ?db:old-version >web, pi ?db:old-version", false},
		"holder has started":   {func(s *api.Snapshot) { s.Nodes[0].Evidence.Voters = 0 }, "n1 >db, n2 ?db:pending >web, pi ?db:pending", false},
		"stale holder":         {func(s *api.Snapshot) { s.Nodes[0].ConfirmedAt = s.At.Add(-time.Hour) }, "n1 >db, n2 ?db:stale >web, pi ?db:stale", true},
		"blind": {func(s *api.Snapshot) {
			s.Gate.State, s.Nodes[1].State, s.Services[1].Instances[0].LastKnown = api.GateCutOff, api.NodeDown, s.At
		}, "n1 ?web:not-seen >db, n2 ?web:not-seen, pi ?web:not-seen", true},
	} {
		s := protectedPair()
		tt.change(s)
		if v := Survives(s); outcomes(t, &v) != tt.want || v.Degraded() != tt.degraded {
			t.Errorf("%s: %s, degraded %t; want %s", name, outcomes(t, &v), v.Degraded(), tt.want)
		}
	}
}

// TestEvidenceAmendsSimulation: a simulated start always succeeds, which must not count where the evidence says otherwise.
func TestEvidenceAmendsSimulation(t *testing.T) {
	s := protectedPair()
	s.Services[0].Protected = &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseQuorum}
	s.Services[1].Protected = &api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseStale}
	var v api.Survives
	for _, f := range [][3]string{{"node", "power-off n1", "db"}, {"link", "link-down n1 lan", "db"}, {"service", "fail db on n1", "db"}, {"router", "power-off r", "web"}} {
		v.Failures = append(v.Failures, api.Failed{Kind: f[0], Line: f[1], Survived: true, Moved: 1, Relocated: []string{f[2]}})
	}
	Amend(&v, s)
	const want = "n1 -db:quorum, link-down n1 lan -db:quorum, fail db on n1 >db, r ?web:stale >web, n2 ?web:stale, pi"
	if got := outcomes(t, &v); got != want || v.Total != 6 || v.Survived != 2 || v.Unknown != 2 {
		t.Errorf("%s, want %s; %d survived and %d unknown of %d", got, want, v.Survived, v.Unknown, v.Total)
	}
}
