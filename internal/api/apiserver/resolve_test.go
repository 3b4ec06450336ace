package apiserver

import (
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/service"
)

func smallSnapshot() *api.Snapshot {
	return &api.Snapshot{
		Node:  "n1",
		Nodes: []api.Node{{RouterID: 1, Name: "n1"}, {RouterID: 2, Name: "n2"}, {RouterID: 3, Name: "n2"}},
		Units: []api.Unit{{Name: "shop", Group: true, Members: []string{"web"}}, {Name: "dns"}, {Name: "x", Group: true}, {Name: "x"}},
		Services: []api.Service{
			{Name: "web", Group: "shop", Local: true},
			{Name: "dns", Instances: []api.Instance{{RouterID: 2, Node: "n2"}}},
			{Name: "x"},
		},
	}
}

func TestResolve(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		req  api.Request
		want string // expected error text; "": none
	}{
		{api.Request{Verb: "explode"}, "unknown verb"},
		{api.Request{Verb: api.Restart}, "restart needs a service"},
		{api.Request{Verb: api.Restart, Service: "web"}, ""},
		{api.Request{Verb: api.Restart, Service: "web", Node: "n1"}, "restart does not take a node"},
		{api.Request{Verb: api.Restart, Service: "dns"}, "not configured on n1"},
		{api.Request{Verb: api.Restart, Service: "shop"}, `no service "shop"`},
		{api.Request{Verb: api.Start, Unit: "dns"}, "not configured on n1"},
		{api.Request{Verb: api.Start, Unit: "web"}, ""},
		{api.Request{Verb: api.Move, Unit: "shop"}, "move needs a node"},
		{api.Request{Verb: api.Move, Unit: "shop", Node: "0.0.0.2"}, ""},
		{api.Request{Verb: api.Move, Unit: "shop", Node: "n2"}, "several nodes"},
		{api.Request{Verb: api.Move, Unit: "shop", Node: "n9"}, `no node "n9"`},
		{api.Request{Verb: api.Move, Unit: "shop", Node: "n1", Until: now}, "in the past"},
		{api.Request{Verb: api.Move, Unit: "x", Node: "n1"}, "both a service and a group"},
		{api.Request{Verb: api.Move, Unit: "group/x", Node: "n1"}, ""},
		{api.Request{Verb: api.Move, Unit: "service/x", Node: "n1"}, ""},
		{api.Request{Verb: api.Move, Unit: "sopp/x", Node: "n1"}, "want NAME"},
		{api.Request{Verb: api.Stop, Unit: "web", Member: true}, ""},
		{api.Request{Verb: api.Stop, Unit: "shop", Member: true}, "a service in a group"},
		{api.Request{Verb: api.Stop, Unit: "dns", Member: true}, "a service in a group"},
		{api.Request{Verb: api.Run, Unit: "web", Member: true}, "does not take member"},
		{api.Request{Verb: api.Stop, Unit: "dsn"}, `did you mean "dns"`},
		{api.Request{Verb: api.Stop, Unit: "dns", Reason: "a\nb"}, "printable"},
		{api.Request{Verb: api.Stop, Unit: "dns", Reason: strings.Repeat("x", 65)}, "64 bytes"},
		{api.Request{Verb: api.ConfirmStopped, Service: "dns", Node: "n1"}, "runs twice"},
		{api.Request{Verb: api.ConfirmStopped, Service: "dns", Node: "n1", Confirmed: true}, ""},
		{api.Request{Verb: api.Undrain, StopRest: true}, "does not take stop_rest"},
		{api.Request{Verb: api.Maintenance, On: true}, ""},
	} {
		_, err := resolve(&c.req, smallSnapshot(), now, "root")
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %q", c.req, err, c.want)
		}
	}
}

func TestResolvedUnits(t *testing.T) {
	s := smallSnapshot()
	for word, want := range map[string]service.Unit{
		"web": {Name: "shop", Group: true}, "shop": {Name: "shop", Group: true}, "dns": {Name: "dns"}, "service/x": {Name: "x"},
	} {
		if got, err := s.FindUnit(word); err != nil || got != want {
			t.Errorf("%s is %v, %v", word, got, err)
		}
	}
	if _, err := s.FindUnit("nothing"); !errors.Is(err, api.ErrNotFound) {
		t.Error(err)
	}
}

// Every verb that the doc comment names is in the table.
func TestEveryVerbHasItsRow(t *testing.T) {
	all := []api.Verb{
		api.Activate, api.Deactivate, api.Enable, api.Disable, api.Start, api.Move, api.Unmove, api.Stop, api.Run, api.Restart, api.Reload, api.CheckNow,
		api.Clear, api.ConfirmStopped, api.Forget, api.Drain, api.Undrain, api.Maintenance, api.ReloadConfig, api.Detach, api.Shutdown,
	}
	for _, v := range all {
		if command.OfVerb(v) == nil {
			t.Errorf("%s is missing", v)
		}
	}
}

func TestStrangersAreRefused(t *testing.T) {
	if ownerOnly(^uint32(0) - 7) {
		t.Error("a stranger is let in")
	}
}
