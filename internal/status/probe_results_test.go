package status

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/service"
)

func TestWithProbeResults(t *testing.T) {
	ping := medium.Probes{Ping: 1}
	standby := func(t medium.ProbeResults) api.Instance {
		return api.Instance{State: service.Stopped.String(), ProbeResults: t}
	}
	silent, answered := standby(medium.ProbeResults{Claim: 2, Silent: ping}), standby(medium.ProbeResults{Claim: 2, Answered: ping, Proven: ping})
	dead, split := silent, standby(medium.ProbeResults{})
	dead.LastKnown, split.Split = time.Unix(1, 0), true
	for name, c := range map[string]struct {
		own      medium.ProbeResults
		standbys []api.Instance
		answer   api.Answer
		outside  api.Outside
	}{
		"no probe has ever succeeded":  {standbys: []api.Instance{silent}, answer: api.AnswerYes},
		"the holder's probes once did": {medium.ProbeResults{Proven: ping}, []api.Instance{silent}, api.AnswerNo, api.OutsideSilent},
		"another standby reaches it":   {standbys: []api.Instance{silent, answered}, answer: api.AnswerYes, outside: api.OutsideAnswers},
		"the witness is down":          {own: medium.ProbeResults{Proven: ping}, standbys: []api.Instance{dead}, answer: api.AnswerYes},
		"of the former holder": {
			standbys: []api.Instance{standby(medium.ProbeResults{Claim: 1, Silent: ping, Proven: ping})}, answer: api.AnswerYes, outside: api.OutsidePending,
		},
		"a foreign router": {own: medium.ProbeResults{Rival: 7}, answer: api.AnswerNo},
		"a split LAN":      {standbys: []api.Instance{split}, answer: api.AnswerUnknown},
	} {
		svc := &api.Service{Instances: append([]api.Instance{{State: service.Started.String(), Claim: 2, ProbeResults: c.own}}, c.standbys...)}
		if v := new(sumProbes(svc, &svc.Instances[0])).amend(api.Verdict{Answer: api.AnswerYes}, svc, &svc.Instances[0]); v.Answer != c.answer || svc.Outside != c.outside {
			t.Errorf("%s: %+v, outside %q", name, v, svc.Outside)
		}
	}
}
