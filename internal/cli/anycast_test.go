package cli

import (
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestAnycastViews(t *testing.T) {
	s := newShell(t)
	snap := apitest.Anycast()
	s.fake.SetSnapshot(snap)
	s.fake.Answer = api.Explain{
		Unit: "dns", Node: "n1", Verdict: "dns is an anycast service: 1 of 3 serving, and the minimum is 1",
		Anycast: snap.Services[1].Anycast, Avoids: []string{"mail, which runs on n2"},
	}
	code, status, _ := s.run(t.Context(), "status", "--exit-code")
	if code != exitDegraded {
		t.Errorf("exit code %d", code)
	}
	_, show, _ := s.run(t.Context(), "show", "dns", "--no-status")
	_, explain, _ := s.run(t.Context(), "explain", "dns")
	golden(t, "testdata/anycast.txt", status+"\n"+show+"\n"+explain)
}
