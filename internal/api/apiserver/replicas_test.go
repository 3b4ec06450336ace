package apiserver

import (
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/service"
)

// diskSnapshot is the view of n1, which runs the group web: a disk and a service that uses it. The replica on n2 is
// resyncing.
func diskSnapshot() *api.Snapshot {
	instances := func() []api.Instance {
		return []api.Instance{
			{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Held},
			{RouterID: 2, Node: "n2", State: "active/stopped", Flags: []string{api.FlagOutOfDate}},
		}
	}
	return &api.Snapshot{
		RouterID: 1, Node: "n1", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes: []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp}, {RouterID: 2, Name: "n2", State: api.NodeUp}, {RouterID: 3, Name: "n3", State: api.NodeUp}},
		Units: []api.Unit{{Name: "web", Group: true, Members: []string{"apache", "disk"}, Eligible: 2}},
		Services: []api.Service{
			{Name: "apache", Group: "web", Local: true, Critical: true, Instances: instances()},
			{Name: "disk", Group: "web", Local: true, Critical: true, Instances: instances(), Mirror: &api.Mirror{Holder: true, Copies: []api.MirrorCopy{
				{Node: "n1", State: api.CopyGood},
				{Node: "n2", State: api.CopyCatchingUp, Since: time.Unix(1000, 0), ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 60},
			}}},
		},
	}
}

// TestMoveWaitsForCopy: a move to a node with a stale replica is refused. The refusal gives the remaining time, or
// names the node that knows it.
func TestMoveWaitsForCopy(t *testing.T) {
	web := service.Unit{Name: "web", Group: true}
	other := func(s *api.Snapshot) {
		s.Services[1].Mirror.Holder, s.Services[1].Mirror.Copies[1] = false, api.MirrorCopy{Node: "n2", State: api.CopyOutOfDate}
	}
	for name, c := range map[string]struct {
		command      api.Command
		change       func(*api.Snapshot)
		text, advice string
	}{
		"to a copy that catches up":   {api.Command{Verb: api.Move, Unit: web, Node: 2}, nil, "the replica of disk on n2 is catching up 42 %, 1 min left", "srrctl mirror wait disk n2"},
		"to a good one":               {api.Command{Verb: api.Move, Unit: web, Node: 1}, nil, "", ""},
		"another group":               {api.Command{Verb: api.Move, Unit: service.Unit{Name: "x", Group: true}, Node: 2}, nil, "", ""},
		"no move":                     {api.Command{Verb: api.Stop, Unit: web}, nil, "", ""},
		"who does not have the disk":  {api.Command{Verb: api.Move, Unit: web, Node: 2}, other, "on n2 is out of date", "n1 is the primary"},
		"start, which is a move here": {api.Command{Verb: api.Start, Unit: web}, func(s *api.Snapshot) { other(s); s.Node, s.RouterID = "n2", 2 }, "on n2 is out of date", "n1 is the primary"},
		"start, which ends a stop": {api.Command{Verb: api.Start, Unit: web}, func(s *api.Snapshot) {
			s.Node, s.RouterID, s.Units[0].Intent = "n2", 2, &api.Intent{Kind: api.IntentStopped}
		}, "", ""},
		"nobody has the disk": {api.Command{Verb: api.Move, Unit: web, Node: 2}, func(s *api.Snapshot) {
			other(s)
			s.Services[1].Instances[0].State, s.Services[1].Instances[0].Hold = "active/stopped", api.Released
		}, "out of date", "srrctl explain disk"},
	} {
		s := diskSnapshot()
		if c.change != nil {
			c.change(s)
		}
		err := refuseStaleReplica(s, &c.command)
		r, refused := errors.AsType[*api.Refusal](err)
		if refused != (c.text != "") || refused && (!strings.Contains(r.Text, c.text) || !strings.Contains(r.Advice, c.advice)) {
			t.Errorf("%s: %+v", name, err)
		}
	}
}
