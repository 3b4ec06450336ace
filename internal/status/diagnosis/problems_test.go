package diagnosis

import (
	"slices"
	"testing"
	"time"

	"srr/internal/api"
)

// TestAlarmIsShownOnce: an alarm and the equivalent advertised state are one problem. An alarm with more information is
// kept.
func TestAlarmIsShownOnce(t *testing.T) {
	s := api.Snapshot{
		RouterID: 1, Medium: api.Medium{State: api.MediumDown}, Gate: api.Gate{State: api.GateCutOff},
		Nodes: []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp, Flags: []string{api.FlagNotDurable}}},
		Services: []api.Service{
			{Name: "web", Local: true, Instances: []api.Instance{{RouterID: 1, Node: "n1", State: "active/failed", Failure: &api.Failure{Code: "start failed", Text: "no disk", Count: 1}}}},
			{Name: "db", Local: true, Instances: []api.Instance{{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Held, Health: "down", Check: &api.LastCheck{Text: "refused"}}}},
		},
	}
	for _, a := range [][2]string{{"failed", "web"}, {"check", "db"}, {"last", "db"}, {"not-durable", ""}, {"medium", ""}, {"cut off", ""}, {"stray", "db"}} {
		s.Alarms = append(s.Alarms, api.Alarm{Severity: api.Warning, Code: a[0], Service: a[1], Text: "alarm " + a[0]})
	}
	var got []string
	for _, p := range Problems(&s) {
		got = append(got, p.Subject+": "+p.Text)
	}
	want := []string{
		"this node: the medium () is down", "this node: cut off: starts nothing, announces only addresses whose interface or routing session is up", "db: alarm stray",
		"web: on n1: start failed: no disk", "db: on n1: health is down: refused", "node n1: cannot write its state to the disk: alarm not-durable",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// A check problem is as old as its alarm, not as the instance.
func TestCheckProblemAge(t *testing.T) {
	started := time.Unix(1000, 0)
	failed := started.Add(time.Hour)
	s := api.Snapshot{
		RouterID: 1, Medium: api.Medium{State: api.MediumUp},
		Services: []api.Service{{Name: "db", Local: true, Instances: []api.Instance{
			{RouterID: 1, Node: "n1", State: "active/started", Since: started, Hold: api.Held, Health: "down", Check: &api.LastCheck{Text: "refused"}},
		}}},
		Alarms: []api.Alarm{{Code: "check", Service: "db", Since: failed}, {Code: "last", Service: "db", Since: failed.Add(time.Minute)}},
	}
	if got := Problems(&s); len(got) != 1 || !got[0].Since.Equal(failed) {
		t.Errorf("want one problem since %v, got %+v", failed, got)
	}
}

// A node that joins knows nothing of the others, but it does know that its own service lacks its address.
func TestJoiningNodeReportsItsOwnOutage(t *testing.T) {
	unserved := &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNotAnnounced, Node: "n1", Reason: "it runs on n1 without its address"}
	s := api.Snapshot{
		RouterID: 1, Node: "n1", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateJoining},
		Services: []api.Service{{
			Name: "web", Local: true, Served: unserved, Protected: &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNoStandby},
			Instances: []api.Instance{{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Held}},
		}},
	}
	got := Problems(&s)
	if len(got) != 2 || got[0].Severity != api.Critical || got[0].Text != "not served: "+unserved.Reason {
		t.Errorf("want the outage and the notice of the join, got %+v", got)
	}
}

// A node without a watchdog has one problem, which quotes the watchdog's alarm and no other.
func TestWatchdogIsOneProblem(t *testing.T) {
	s := api.Snapshot{
		RouterID: 1, Medium: api.Medium{State: api.MediumUp},
		Nodes: []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp, Flags: []string{api.FlagNoWatchdog}}},
		Alarms: []api.Alarm{
			{Severity: api.Warning, Code: "not-durable", Text: "the disk is full"},
			{Severity: api.Critical, Code: "watchdog", Text: "no such device"},
		},
	}
	var got []string
	for _, p := range Problems(&s) {
		got = append(got, string(p.Severity)+" "+p.Subject+": "+p.Text)
	}
	want := []string{
		"critical node n1: has no working watchdog, and starts no strict service: no such device",
		"warning cluster: the disk is full",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
