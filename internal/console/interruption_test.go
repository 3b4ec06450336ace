package console

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestPagesTellOutageFromPlannedInterruption(t *testing.T) {
	for _, c := range []struct {
		isPlanned  bool
		path, want string
	}{
		{false, "/", "<h1>web is down</h1>"},
		{false, "/events", "web is down"},
		{true, "/", "Planned interruption of web: n2 is drained"},
		{true, "/", partID("service", "web") + `" class="busy"`},
	} {
		snap := apitest.Healthy()
		web, err := snap.FindService("web")
		if err != nil {
			t.Fatal(err)
		}
		web.Critical = true
		web.Served = &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseUnhealthy}
		web.Interruption = &api.Interruption{Planned: c.isPlanned, Cause: "n2 is drained"}
		s := newSite(t)
		s.fake.SetSnapshot(snap)
		if body := s.get(s.as("viewer"), c.path).body; !strings.Contains(body, c.want) {
			t.Errorf("%s lacks %q:\n%s", c.path, c.want, body)
		}
	}
}
