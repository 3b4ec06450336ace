package diagnosis

import (
	"cmp"
	"time"

	"srr/internal/api"
)

// probeProblems reports a stray, or a probe that has failed. Only the instance's own node knows the details.
func (v *view) probeProblems(svc *api.Service, i *api.Instance) []problem {
	show := "srrctl show " + svc.Name
	var p problem
	switch {
	case i.Has(api.FlagStray) && svc.StoppedMember != "" && v.runsGroup(svc, i):
		p.Problem = api.Problem{Severity: api.Warning, Text: strayText, Advice: "stop it when the work is done, then: srrctl run " + svc.StoppedMember}
		p.alarm.code = "stray"
	case i.Has(api.FlagStray) && i.Has(api.FlagStrict):
		p.Problem = api.Problem{Severity: api.Critical, Text: strayText, Advice: "there: " + show + "; find out what has started it, and check its data"}
		p.alarm.code = "stray"
	case i.Has(api.FlagStray):
		p.Problem = api.Problem{Severity: api.Warning, Text: strayText, Advice: "there: " + show + "; stop it, and find out what has started it"}
		p.alarm.code = "stray"
		p.cause = api.CauseStray
	case i.Has(api.FlagProbeFailed):
		p.Problem = api.Problem{Severity: api.Warning, Text: "srrd cannot tell whether it runs on this standby", Advice: "there: " + show}
		p.alarm.code = "probe"
		p.cause = api.CauseProbeFailed
	default:
		return nil
	}
	p.Subject, p.node = svc.Name, i.Title()
	if i.RouterID == v.RouterID {
		p.alarm.service = svc.Name
		text, since := v.alarmAbout(p.alarm)
		p.Text, p.Since = cmp.Or(text, p.Text), since
	} else {
		p.alarm = alarmKey{}
	}
	p.Text = "on " + i.Title() + ": " + p.Text
	return []problem{p}
}

// runsGroup reports whether another member of the service's group runs on the node of an instance.
func (v *view) runsGroup(svc *api.Service, i *api.Instance) bool {
	for k := range v.Services {
		m := &v.Services[k]
		if there := m.On(i.RouterID); m.Group == svc.Group && there != nil && there.Runs() {
			return true
		}
	}
	return false
}

const strayText = "it is running although srrd has not started it"

func (v *view) alarmAbout(key alarmKey) (text string, since time.Time) {
	for k := range v.Alarms {
		if a := &v.Alarms[k]; (alarmKey{a.Code, a.Service}) == key {
			return a.Text, a.Since
		}
	}
	return "", time.Time{}
}
