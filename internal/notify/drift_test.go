package notify

import (
	"testing"
	"time"

	"srr/internal/api"
)

func worldWithDrift(t *testing.T) (*world, *api.Drift) {
	x := newWorld(t, n3)
	x.want(time.Minute)
	x.s.Drift = []api.Drift{{Service: "web", Total: 1, Findings: []api.DriftFinding{{Text: "/a differs"}}}}
	return x, &x.s.Drift[0]
}

func TestDriftWithoutTheKeyIsNotNotified(t *testing.T) {
	x, drift := worldWithDrift(t)
	drift.Lasting = true
	x.want(time.Hour)
}

func TestLastingDriftIsNotifiedAndHidesNoOtherWarning(t *testing.T) {
	x, drift := worldWithDrift(t)
	drift.Declared = true
	x.want(time.Hour)
	drift.Lasting = true
	x.want(time.Minute, "degraded: web: /a differs")
	x.protect(api.AnswerNo, api.CauseNoStandby)
	x.want(time.Minute, "degraded: "+unprotected)
	x.s.Drift = nil
	x.want(time.Minute, "return: web: resolved: /a differs")
}
