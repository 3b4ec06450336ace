package console

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestOverviewNamesDrift(t *testing.T) {
	s := newSite(t)
	c := s.as("viewer")
	for declared, headline := range map[bool]string{false: "Nothing is wrong", true: "1 warning"} {
		snap := healthy(apitest.Shop())
		findings := []api.DriftFinding{{Text: "/<a> differs"}}
		snap.Drift = []api.Drift{{Service: "dns", Declared: declared, Findings: findings, Total: 1}}
		s.fake.SetSnapshot(snap)
		page := s.get(c, "/").body
		for _, want := range []string{headline, "/&lt;a&gt; differs"} {
			if !strings.Contains(page, want) {
				t.Errorf("with the key %v: the overview lacks %q", declared, want)
			}
		}
	}
}
