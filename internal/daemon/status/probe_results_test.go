package status

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/discovery"
	"srr/internal/service"
)

func TestWithProbeResults(t *testing.T) {
	ping := discovery.Probes{Ping: 1}
	standby := func(t discovery.ProbeResults) api.Instance {
		return api.Instance{State: service.Stopped.String(), ProbeResults: t}
	}
	silent, answered := standby(discovery.ProbeResults{Claim: 2, Silent: ping}), standby(discovery.ProbeResults{Claim: 2, Answered: ping, Proven: ping})
	dead, split := silent, standby(discovery.ProbeResults{})
	dead.LastKnown, split.Split = time.Unix(1, 0), true
	for name, c := range map[string]struct {
		own      discovery.ProbeResults
		standbys []api.Instance
		answer   api.Answer
		outside  api.Outside
	}{
		"no probe has ever succeeded":  {standbys: []api.Instance{silent}, answer: api.AnswerYes},
		"the holder's probes once did": {discovery.ProbeResults{Proven: ping}, []api.Instance{silent}, api.AnswerNo, api.OutsideSilent},
		"another standby reaches it":   {standbys: []api.Instance{silent, answered}, answer: api.AnswerYes, outside: api.OutsideAnswers},
		"the witness is down":          {own: discovery.ProbeResults{Proven: ping}, standbys: []api.Instance{dead}, answer: api.AnswerYes},
		"of the former holder": {
			standbys: []api.Instance{standby(discovery.ProbeResults{Claim: 1, Silent: ping, Proven: ping})}, answer: api.AnswerYes, outside: api.OutsidePending,
		},
		"a foreign router": {own: discovery.ProbeResults{Rival: 7}, answer: api.AnswerNo},
		"a split LAN":      {standbys: []api.Instance{split}, answer: api.AnswerUnknown},
	} {
		svc := &api.Service{Instances: append([]api.Instance{{State: service.Started.String(), Claim: 2, ProbeResults: c.own}}, c.standbys...)}
		if v := withProbeResults(api.Verdict{Answer: api.AnswerYes}, svc, &svc.Instances[0]); v.Answer != c.answer || svc.Outside != c.outside {
			t.Errorf("%s: %+v, outside %q", name, v, svc.Outside)
		}
	}
}
