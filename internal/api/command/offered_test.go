package command_test

import (
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/command"
	"srr/internal/service"
)

func offeredVerbs(scope command.Scope, t *command.Target) (verbs []api.Verb) {
	for f := range command.Forms() {
		if f.Scope == scope && f.Offered != nil && f.Offered(t) {
			verbs = append(verbs, f.Request.(*api.Request).Verb)
		}
	}
	return verbs
}

func instanceVerbs(svc *api.Service, i *api.Instance) []api.Verb {
	return offeredVerbs(command.ForInstance, &command.Target{Service: svc, Instance: i, Node: &api.Node{State: api.NodeUp}})
}

// TestVerbsOfEveryState: every state offers a verb, every active instance can be deactivated unless its stop has
// failed, and every failure can be cleared.
func TestVerbsOfEveryState(t *testing.T) {
	svc := &api.Service{Name: "web", Primitives: []string{"reload"}, CheckIntervalSeconds: 1}
	for s := service.State(0); s.Valid(); s++ {
		verbs := instanceVerbs(svc, &api.Instance{State: s.String()})
		leaves := slices.Contains(verbs, api.Deactivate) && slices.Contains(verbs, api.Disable)
		if len(verbs) == 0 || leaves != (s.Active() && s != service.FailedHeld || s == service.Injected) {
			t.Errorf("%s: %v", s, verbs)
		}
		if clears := s == service.Started || s == service.FailedReleased; slices.Contains(verbs, api.Clear) != clears {
			t.Errorf("%s: %v", s, verbs)
		}
		failed := instanceVerbs(svc, &api.Instance{State: s.String(), Failure: &api.Failure{}})
		if slices.Contains(failed, api.Clear) == (s == service.FailedHeld) {
			t.Errorf("%s, failed: %v", s, failed)
		}
	}
	if got := instanceVerbs(svc, &api.Instance{State: "unknown", Hold: api.Unknown}); !slices.Equal(got, []api.Verb{api.ConfirmStopped}) {
		t.Errorf("unknown: %v", got)
	}
	snap := apitest.Shop()
	for i := range snap.Units {
		u := &snap.Units[i]
		got := offeredVerbs(command.ForUnit, &command.Target{Snapshot: &snap, Unit: u})
		if u.Stopped() != slices.Contains(got, api.Run) || u.Stopped() == slices.Contains(got, api.Stop) {
			t.Errorf("%s: %v", u.Name, got)
		}
	}
}
