package cli

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestDriftIsAProblemOnlyWithTheKey(t *testing.T) {
	s := newShell(t)
	for _, c := range []struct {
		declared bool
		command  string
		code     int
		want     string
	}{
		{false, "status --exit-code", exitOK, "Nothing is wrong."},
		{false, "status", exitOK, "\nNote: dns: /a differs.\n"},
		{false, "status -o json", exitOK, `"problems": []`},
		{false, "show dns", exitOK, "/a differs"},
		{true, "status --exit-code", exitDegraded, "/a differs [files-differ]"},
	} {
		snap := apitest.Healthy()
		findings := []api.DriftFinding{{Text: "/a differs"}}
		snap.Drift = []api.Drift{{Service: "dns", Declared: c.declared, Findings: findings, Total: 1}}
		s.fake.SetSnapshot(snap)
		code, out, _ := s.run(t.Context(), strings.Fields(c.command)...)
		if code != c.code {
			t.Errorf("%s exits with %d, want %d", c.command, code, c.code)
		}
		if !strings.Contains(out, c.want) {
			t.Errorf("%s lacks %q:\n%s", c.command, c.want, out)
		}
	}
}
