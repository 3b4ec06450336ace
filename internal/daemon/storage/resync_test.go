package storage

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/service"
)

// TestResyncTargets: n1 alone has a good replica, and has failed to start the disk.
func TestResyncTargets(t *testing.T) {
	var s *api.Snapshot
	var r *mirror.Record
	var begun bool
	app := func(node int, state service.State) *api.Instance {
		at := &s.Services[1].Instances[node]
		at.State, at.Hold = state.String(), api.Held
		return at
	}
	for _, c := range []struct {
		name   string
		change func()
		want   string
	}{
		{"stranded", func() {}, "n2 n3"},
		{"n2 is set aside", func() { r.Copies[1].Aside = true }, "n3"},
		{"n2 is good", func() { r.Copies[1].Good = true }, "n3"},
		{"n2 is down", func() { s.Nodes[1].State = api.NodeDown }, "n3"},
		{"n2 is in maintenance", func() { s.Nodes[1].Flags = []string{api.FlagMaintenance} }, "n3"},
		{"n2 does not offer it", func() { s.Services[0].Instances[1].State = service.Disabled.String() }, "n3"},
		{"a lost node ran the group", func() { app(1, service.Started).LastKnown = time.Now() }, "n2 n3"},
		{"n2 claims the group", func() { app(1, service.Starting); begun = true }, ""},
		{"n1 claims the group", func() { app(0, service.Starting) }, ""},
		{"n1 claims it during the resync", func() { app(0, service.Starting); begun = true }, "n2 n3"},
		{"n1 is outdated", func() { r.Copies[0].Good = false }, ""},
		{"n1 is joining", func() { s.Gate.State = api.GateJoining }, ""},
		{"n1 shuts down", func() { s.Nodes[0].Flags = []string{api.FlagLeaving} }, ""},
		{"another mirror of the group is not created", func() { s.Services[1].Mirror = &api.Mirror{} }, ""},
		{"an operator has stopped it", func() { s.Units[0].Intent = &api.Intent{Kind: api.IntentStopped} }, ""},
	} {
		r = &mirror.Record{Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2"}, {Node: "n3"}}}
		s = &api.Snapshot{
			Node: "n1", Gate: api.Gate{State: api.GateOpen}, Units: []api.Unit{{Name: "web", Group: true}},
			Services: []api.Service{{Name: "disk", Group: "web"}, {Name: "httpd", Group: "web"}},
		}
		for _, replica := range r.Copies {
			s.Nodes = append(s.Nodes, api.Node{Name: replica.Node, State: api.NodeUp})
			for i := range s.Services {
				s.Services[i].Instances = append(s.Services[i].Instances, api.Instance{Node: replica.Node, State: service.Stopped.String(), Hold: api.Released})
			}
		}
		s.Services[0].Instances[0].State = service.FailedReleased.String()
		begun = false
		c.change()
		if got := strings.Join(resyncTargets(s, "disk", r, begun), " "); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
