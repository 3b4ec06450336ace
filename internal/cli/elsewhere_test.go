package cli

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/service"
)

// sharedPair returns a shell on n1, whose daemon relays nothing. The service web is stopped there, and runs on n2.
func sharedPair(t *testing.T, n2Relays bool, change func(web *api.Service, here, there *api.Instance)) *shell {
	s, snap := newShell(t), apitest.Shop()
	snap.Shared = &api.Shared{Members: []api.SharedMember{{Name: "n1", Self: true, Relays: true}, {Name: "n2", Relays: n2Relays}}}
	web, err := snap.FindService("web")
	if err != nil {
		t.Fatal(err)
	}
	web.Instances = []api.Instance{
		{RouterID: apitest.N1, Node: "n1", State: service.Stopped.String(), Hold: api.Released},
		{RouterID: apitest.N2, Node: "n2", State: service.Started.String(), Hold: api.Held},
	}
	change(web, &web.Instances[0], &web.Instances[1])
	s.fake.SetSnapshot(snap)
	return s
}

// During a rolling upgrade, clear works as in the older version.
func TestClearBesideOlderServer(t *testing.T) {
	s := sharedPair(t, false, func(_ *api.Service, _, there *api.Instance) { there.Failure = &api.Failure{} })
	code, _, errOut := s.run(t.Context(), "clear", "web")
	if code != exitOK {
		t.Errorf("exit code %d, want 0: %s", code, errOut)
	}
	if n := len(s.fake.Commands()); n != 1 {
		t.Errorf("this node got %d commands, want 1", n)
	}
	if want := "on n2: srrctl clear web"; !strings.Contains(errOut, want) {
		t.Errorf("stderr is %q, want %q in it", errOut, want)
	}
}

func TestRestartIsNotRedirected(t *testing.T) {
	t.Run("to an older server", func(t *testing.T) {
		s := sharedPair(t, false, func(*api.Service, *api.Instance, *api.Instance) {})
		if _, _, errOut := s.run(t.Context(), "restart", "web"); !strings.Contains(errOut, "on n2: srrctl restart web") {
			t.Errorf("stderr is %q, want the advice to run it on n2", errOut)
		}
	})
	t.Run("to the last instance of an anycast service", func(t *testing.T) {
		s := sharedPair(t, true, func(web *api.Service, _, _ *api.Instance) { web.Anycast = &api.Anycast{} })
		if _, _, errOut := s.run(t.Context(), "restart", "web"); !strings.Contains(errOut, "srrctl --on n2 restart web") {
			t.Errorf("stderr is %q, want the advice to name n2", errOut)
		}
	})
	t.Run("while the service starts here", func(t *testing.T) {
		s := sharedPair(t, true, func(_ *api.Service, here, _ *api.Instance) {
			here.State = service.Starting.String()
			here.Hold = api.Held
		})
		s.run(t.Context(), "restart", "web")
		if n := len(s.fake.Commands()); n != 1 {
			t.Errorf("this node got %d commands, want 1", n)
		}
	})
}
