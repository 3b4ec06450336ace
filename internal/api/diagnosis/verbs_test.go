package diagnosis_test

import (
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/diagnosis"
	"srr/internal/service"
)

// TestVerbsOfEveryState: every state offers a verb, every active instance can be deactivated unless its stop has
// failed, and every failure can be cleared.
func TestVerbsOfEveryState(t *testing.T) {
	svc := &api.Service{Name: "web", Primitives: []string{"reload"}, CheckIntervalSeconds: 1}
	for s := service.State(0); s.Valid(); s++ {
		verbs := diagnosis.InstanceVerbs(svc, &api.Instance{State: s.String()})
		leaves := slices.Contains(verbs, api.Deactivate) && slices.Contains(verbs, api.Disable)
		if len(verbs) == 0 || leaves != (s.Active() && s != service.FailedHeld || s == service.Injected) {
			t.Errorf("%s: %v", s, verbs)
		}
		if clears := s == service.Started || s == service.FailedReleased; slices.Contains(verbs, api.Clear) != clears {
			t.Errorf("%s: %v", s, verbs)
		}
		failed := diagnosis.InstanceVerbs(svc, &api.Instance{State: s.String(), Failure: &api.Failure{}})
		if slices.Contains(failed, api.Clear) == (s == service.FailedHeld) {
			t.Errorf("%s, failed: %v", s, failed)
		}
	}
	if got := diagnosis.InstanceVerbs(svc, &api.Instance{State: "unknown", Hold: api.Unknown}); !slices.Equal(got, []api.Verb{api.ConfirmStopped}) {
		t.Errorf("unknown: %v", got)
	}
	snap := apitest.Shop()
	for i := range snap.Units {
		u := &snap.Units[i]
		got := diagnosis.UnitVerbs(&snap, u)
		if u.Stopped() != slices.Contains(got, api.Run) || u.Stopped() == slices.Contains(got, api.Stop) {
			t.Errorf("%s: %v", u.Name, got)
		}
	}
}
