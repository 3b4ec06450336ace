package console

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// TestOverviewHasEverydayCommands, and leaves the rare ones to the pages of their subjects.
func TestOverviewHasEverydayCommands(t *testing.T) {
	s := newSite(t)
	s.fake.SetSnapshot(healthy(apitest.Shop()))
	admin := s.as("administrator")
	for path, commands := range map[string]map[string]bool{
		"/":              {"Move": true, "Stop": true, "Remove replica": false, "Set voters": false},
		"/services/disk": {"Move group": true, "Remove replica": true},
		"/nodes":         {"Drain …": true, "Set voters": true},
	} {
		body := s.get(admin, path).body
		for title, want := range commands {
			if strings.Contains(body, ">"+title+"</a>") != want {
				t.Errorf("%s offers %s: %t", path, title, !want)
			}
		}
	}
	if strings.Contains(s.get(s.as("viewer"), "/").body, "/act?") {
		t.Error("a viewer is offered a command")
	}
}

// TestOneRowPerMachine, with the worst of its states as a node, a voter and a member.
func TestOneRowPerMachine(t *testing.T) {
	v := &visit{snap: healthy(apitest.Shop())}
	v.snap.Quorum.Voters[2].Fault = "no answer"
	v.snap.Shared = &api.Shared{Members: []api.SharedMember{
		{Name: "n1", State: api.MemberCurrent},
		{Name: "n2", State: api.MemberBehind},
		{Name: "pi", State: api.MemberCurrent, Witness: true},
		{Name: "n4", State: api.MemberVacant},
	}}
	var got []string
	for _, r := range machinesOf(v).Rows {
		got = append(got, r.Name+" "+r.Class())
	}
	if want := "n1 ok, n2 busy, pi bad, n4 warn"; strings.Join(got, ", ") != want {
		t.Errorf("%q, want %s", got, want)
	}
}

func TestServicePageAnswers(t *testing.T) {
	s := newSite(t)
	s.fake.SetSnapshot(degraded(apitest.Shop()))
	s.fake.Answer.Verdict = "n1 has the highest preference"
	answers, _, _ := strings.Cut(s.get(s.as("viewer"), "/services/web").body, `class="internals"`)
	for _, want := range []string{
		"Runs on n1", "Why n1 has the highest preference", "Protected no the preflight of web",
		"Last 24 hours 2 outages, 22s down served by", "Last 30 days 2 outages, 22s down in the 20 d 0 h observed", "no record 1 d 0 h",
	} {
		if !strings.Contains(plain(answers), want) {
			t.Errorf("no %q in %s", want, plain(answers))
		}
	}
	if strings.Contains(answers, "Deciding rule") {
		t.Error("the ranking comes before the disclosure")
	}
}

// TestBarClaimsOnlyWhatWasObserved, and keeps a short outage visible.
func TestBarClaimsOnlyWhatWasObserved(t *testing.T) {
	snap := apitest.Shop()
	period := func(from, until time.Duration, state string) api.Period {
		return api.Period{From: snap.At.Add(-from), Until: snap.At.Add(-until), State: state}
	}
	for _, c := range []struct {
		periods []api.Period
		want    string
	}{
		{nil, "not observed"},
		{[]api.Period{period(48*time.Hour, 0, api.PeriodUnknown)}, "not observed; 0.00% 100.00%"},
		{[]api.Period{period(48*time.Hour, time.Second, api.PeriodUp)}, "no outage; 0.00% 100.00%"},
		{[]api.Period{period(12*time.Hour, 6*time.Hour, api.PeriodUp)}, "no outage in the 6 h 0 min observed; 50.00% 25.00%"},
		{[]api.Period{period(time.Second, 0, api.PeriodDown)}, "1 outage, 1s down in the 1s observed; 99.60% 0.40%"},
		{[]api.Period{period(-time.Hour, -2*time.Hour, api.PeriodDown)}, "not observed"}, // the clock was set back
	} {
		bar := recordOf(&snap, c.periods).Bars[0]
		got := bar.Summary
		for _, m := range bar.Marks {
			got += "; " + m.X + " " + m.Width
		}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.periods, got, c.want)
		}
	}
}
