package notify

import (
	"testing"
	"time"

	"srr/internal/api"
)

func settledWorld(t *testing.T) (*world, *api.Service) {
	x := newWorld(t, n3)
	x.protect(api.AnswerYes, "")
	x.want(time.Minute)
	return x, &x.s.Services[0]
}

func TestOutageOfAGroupIsOneFailure(t *testing.T) {
	x, web := settledWorld(t)
	x.s.Units[0] = api.Unit{Name: "shop", Group: true, Members: []string{"web"}, Eligible: 3}
	web.Group = "shop"
	web.Interruption = &api.Interruption{}
	x.run(0)
	x.want(time.Minute, "failure: web: runs nowhere")
	for _, eligible := range []int{0, 3, 0, 3} {
		x.s.Units[0].Eligible = eligible
		x.want(time.Minute)
	}
	x.run(n1)
	web.Interruption = nil
	x.s.Services[0].Instances[1].State = "active/failed"
	x.want(time.Minute, "return: web: resolved: runs nowhere", "degraded: web: on n2: failed")
}

func TestPlannedInterruptionIsSilentUntilItFails(t *testing.T) {
	x, web := settledWorld(t)
	web.Interruption = &api.Interruption{Planned: true}
	x.run(0)
	x.want(time.Minute)
	web.Interruption = &api.Interruption{}
	x.want(time.Minute, "failure: web: runs nowhere")
}

func TestLastServerReportsTheOutageThatItLeaves(t *testing.T) {
	x, web := settledWorld(t)
	x.node(n3).Flags = []string{api.FlagLeaving}
	web.Interruption = &api.Interruption{Cause: "n3 shuts down"}
	const want = "failure: web: not served: n3 shuts down"
	if got := x.w.Leave(&x.s); len(got) != 1 || got[0].String() != want {
		t.Errorf("the last notices are %v, want %q", got, want)
	}
}

func TestPowerLossOfAllServersIsReportedOnce(t *testing.T) {
	x, web := settledWorld(t)
	web.Served.Node = "n3"
	web.Interruption = &api.Interruption{Began: time.Unix(0, 0), Ended: time.Unix(42, 0), Cause: "why", Restored: true, Uncertain: true}
	x.want(time.Minute, "failure: web: not served for at most 42s: why", "return: web: resolved: not served for at most 42s: why")
}

func TestFailedPlanIsReportedAlthoughTheServiceReturnsAtOnce(t *testing.T) {
	x, web := settledWorld(t)
	web.Interruption = &api.Interruption{Began: time.Unix(0, 0), Planned: true}
	x.run(0)
	x.want(time.Minute)
	web.Interruption = &api.Interruption{Began: time.Unix(0, 0), Ended: time.Unix(60, 0), Cause: "why"}
	x.run(n1)
	x.want(time.Minute, "failure: web: not served for 1m0s: why", "return: web: resolved: not served for 1m0s: why")
}

func TestFormerSpeakerFollowsItsReturnWithTheWarningThatRemains(t *testing.T) {
	x := newWorld(t, n2)
	x.node(n3).State = api.NodeDown
	x.after(time.Minute)
	web := &x.s.Services[0]
	web.Interruption = &api.Interruption{}
	x.run(0)
	x.want(time.Minute, "failure: web: runs nowhere")
	x.node(n3).State = api.NodeUp
	x.after(time.Minute)
	x.run(n1)
	web.Interruption = nil
	x.s.Services[0].Instances[1].State = "active/failed"
	x.want(time.Minute, "return: web: resolved: runs nowhere", "degraded: web: on n2: failed")
}
