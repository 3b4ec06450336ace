package sim

import (
	"io"
	"strings"
	"testing"

	"srr/internal/status/simulation"
	"srr/sim/host"
	"srr/sim/property"
)

// batch checks the status shown to operators, as srrd sim does.
func batch(out io.Writer) Batch { return Batch{Out: out, Display: simulation.Display, Audit: true} }

// TestFalseVerdictsAreFound: each script passes with the real status, and fails with one that is wrong in one way.
func TestFalseVerdictsAreFound(t *testing.T) {
	const build = "router r1\nhost n1 n2 n3\nlan lan1 r1 n1 n2 n3\nquorum n1 n2 n3\nservice web strict pref=n1:300,n2:200\nboot\n"
	yes := func(node string) property.Verdict { return property.Verdict{Yes: true, Green: true, Node: node} }
	always := func(served, protected property.Verdict) func(*property.Status) {
		return func(s *property.Status) { s.Services["web"] = property.Verdicts{Served: served, Protected: protected} }
	}
	const nowhere = "@30s address n1 web refused\n@30s do n2 deactivate web\n@30s do n3 deactivate web\n@40s behave n1 web start fail\n@40s behave n1 web restart fail\n@41s die n1 web"
	for _, c := range []struct {
		script string
		lie    func(*property.Status)
		want   string
	}{
		{"", func(s *property.Status) { s.Problems = []string{"web: trouble"} }, "the cluster is healthy"},
		{"", always(yes("n1"), property.Verdict{}), "the cluster is healthy"},
		{nowhere, always(yes("n1"), property.Verdict{}), "shows it as served"},
		{nowhere, func(s *property.Status) { s.Problems = nil }, "shows no problem"},
		{"@30s behave n2 web start cannot", always(yes("n1"), yes("n2")), "lacks the program"},
		{"@30s stale n2\n@30s behave n2 web start cannot\n@5m attend n1", always(yes("n1"), yes("n2")), "lacks the program"},
		{"@30s disk n3 full", always(yes("n1"), yes("n2")), "would have no quorum"},
		{"@30s do n1 maintenance on\n@40s die n1 web", always(yes("n1"), property.Verdict{}), "shows it as served"},
		{"@30s do n2 maintenance on\n@30s do n3 maintenance on\n@3m power-off n1", always(yes("n1"), yes("n1")), "is no standby"},
		{"@3m power-off n1", always(yes("n1"), yes("n3")), "has not taken it over"},
	} {
		replay(t, build+c.script)
		var out strings.Builder
		lying := Batch{Out: &out, Display: func() property.Screen {
			show := simulation.Display()
			return func(h *host.Host) *property.Status {
				s := show(h)
				c.lie(s)
				return s
			}
		}}
		if ok, err := lying.Replay(t.Context(), build+c.script); ok || err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("%q: %v, %v, want a violation with %q", c.script, ok, err, c.want)
		}
	}
}
