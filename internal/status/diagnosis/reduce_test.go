package diagnosis

import (
	"slices"
	"testing"

	"srr/internal/alarm"
	"srr/internal/api"
)

func TestReduce(t *testing.T) {
	web := aboutService("web")
	n1 := api.Subject{Kind: api.SubjectService, Service: "web", Node: "n1", RouterID: 1}
	n2 := api.Subject{Kind: api.SubjectService, Service: "web", Node: "n2", RouterID: 2}
	raised := func(code alarm.Code, about api.Subject) finding {
		f := found(code, about, "alarm")
		f.raised = true
		return f
	}
	unprotected := found(alarm.NotProtected, n2, "verdict").because(api.CauseStray)
	unprotected.effect = "not protected"
	for name, c := range map[string]struct {
		all  []finding
		want []string
	}{
		"an alarm and its counterpart": {[]finding{found(alarm.Failed, n1, "state"), raised(alarm.Failed, n1)}, []string{"state"}},
		"a preferred alarm":            {[]finding{found(alarm.ConfigApply, n1, "state"), raised(alarm.ConfigApply, n1)}, []string{"alarm"}},
		"another node":                 {[]finding{found(alarm.Failed, n2, "state"), raised(alarm.Failed, n1)}, []string{"state", "alarm"}},
		"no particular node":           {[]finding{found(alarm.Check, n2, "state"), found(alarm.NotConfirmed, web, "verdict")}, []string{"state"}},
		"another service":              {[]finding{found(alarm.Check, n2, "state"), found(alarm.NotConfirmed, aboutService("db"), "verdict")}, []string{"state", "verdict"}},
		"an alarm hides no verdict":    {[]finding{raised(alarm.Check, n1), found(alarm.NotConfirmed, web, "verdict")}, []string{"alarm", "verdict"}},
		"the cause of a verdict":       {[]finding{found(alarm.Stray, n2, "state").because(api.CauseStray), unprotected}, []string{"not protected: state"}},
		"another cause":                {[]finding{found(alarm.Differs, n2, "state").because(api.CauseDiffers), unprotected}, []string{"state", "verdict"}},
	} {
		var got []string
		for _, f := range reduce(c.all) {
			got = append(got, f.Text)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
