package diagnosis_test

import (
	"slices"
	"strings"
	"testing"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/status/diagnosis"
)

func TestProblemsCarryActions(t *testing.T) {
	s := apitest.Shop()
	s.Services[0].Mirror.Copies = slices.Delete(s.Services[0].Mirror.Copies, 1, 2)
	var got []string
	for _, p := range diagnosis.Problems(&s) {
		if a := p.Action; a != nil {
			got = append(got, a.Title+" on "+a.On.String()+": "+a.Command())
			if !strings.HasSuffix(p.Advice, a.Command()) {
				t.Errorf("the advice %q does not end with %q", p.Advice, a.Command())
			}
		}
	}
	slices.Sort(got)
	want := []string{
		"Add replica on 0.0.0.0: srrctl mirror add disk n2",
		"Clear on 10.0.0.1: srrctl clear dns",
		"Confirm stopped on 0.0.0.0: srrctl confirm-stopped n2 mail",
		"Run on 0.0.0.0: srrctl run ftp",
		"Undrain on 10.0.0.2: srrctl undrain",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestActionOfAlarmIsItsAdvice(t *testing.T) {
	with := 0
	for _, k := range alarm.Kinds {
		s := apitest.Healthy()
		s.Alarms = []api.Alarm{api.NewAlarm(k.Code, api.Alarm{Service: "web"})}
		if p := diagnosis.Problems(&s)[0]; p.Action != nil {
			with++
			if !strings.Contains(p.Advice, p.Action.Command()) {
				t.Errorf("%s: the advice %q lacks %q", k.Code, p.Advice, p.Action.Command())
			}
		}
	}
	if with == 0 {
		t.Error("no alarm has an action")
	}
}

func TestDoctorFindsOwnFailedPreflight(t *testing.T) {
	s := apitest.Shop()
	if got := diagnosis.PreflightChecks(&s); len(got) != 1 || got[0].Name != "preflight dns" || got[0].Result != api.CheckBad {
		t.Errorf("on n1: %+v", got)
	}
	s.RouterID = apitest.N2
	if len(diagnosis.PreflightChecks(&s)) > 0 {
		t.Errorf("on n2: %+v", diagnosis.PreflightChecks(&s))
	}
}

// TestStopByFollowerOffersNoStart: the unit may run at the other site.
func TestStopByFollowerOffersNoStart(t *testing.T) {
	s := apitest.Healthy()
	s.Units[0].Intent = &api.Intent{Kind: api.IntentStopped, Author: api.FollowerAuthor}
	problems := diagnosis.Problems(&s)
	i := slices.IndexFunc(problems, func(p api.Problem) bool { return strings.Contains(p.Advice, "shows no promotion") })
	if i < 0 {
		t.Fatalf("problems %+v, want one that warns of the other site", problems)
	}
	if a := problems[i].Action; a != nil {
		t.Errorf("it offers %s, want no button", a.Command())
	}
}
