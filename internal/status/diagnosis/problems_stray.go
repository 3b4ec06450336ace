package diagnosis

import (
	"cmp"

	"srr/internal/alarm"
	"srr/internal/api"
)

// probe reports a stray, or a probe that has failed.
func (i instance) probe() []finding {
	const stray = "it is running although srrd has not started it"
	show := "there: srrctl show " + i.svc.Name
	var f finding
	switch {
	case i.Has(api.FlagStray) && i.svc.StoppedMember != "" && i.view.runsGroup(i.svc, i.Instance):
		f = i.detailed(alarm.Stray, stray).advise("stop it when the work is done, then: srrctl run " + i.svc.StoppedMember)
	case i.Has(api.FlagStray) && i.Has(api.FlagStrict):
		f = i.detailed(alarm.Stray, stray).rated(api.Critical).advise(show + "; find out what has started it, and check its data")
	case i.Has(api.FlagStray):
		f = i.detailed(alarm.Stray, stray).because(api.CauseStray).advise(show + "; stop it, and find out what has started it")
	case i.Has(api.FlagProbeFailed):
		f = i.detailed(alarm.Probe, "srrd cannot tell whether it runs on this standby").because(api.CauseProbeFailed).advise(show)
	default:
		return nil
	}
	return []finding{f}
}

// detailed returns a finding with the text and the age of its alarm. The summary stands in for one that is not known.
func (i instance) detailed(code alarm.Code, summary string) finding {
	a := i.alarm(code)
	return i.found(code, cmp.Or(a.Text, summary)).since(a.Since)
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
