package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestStatusNamesPlannedInterruption(t *testing.T) {
	s := sharedPair(t, true, func(web *api.Service, _, _ *api.Instance) {
		web.Interruption = &api.Interruption{Planned: true, Cause: "n1 is drained"}
	})
	const want = "Planned interruption of web: n1 is drained."
	if _, out, _ := s.run(t.Context(), "status"); !strings.Contains(out, want) {
		t.Errorf("want %q in:\n%s", want, out)
	}
}

func TestTimeOnNodeIsNotThatOfOutage(t *testing.T) {
	s := sharedPair(t, true, func(web *api.Service, _, there *api.Instance) {
		web.DownSince = apitest.Now.Add(-50 * time.Second)
		there.Since = apitest.Now.Add(-12 * time.Second)
	})
	want := regexp.MustCompile(`web .* n2 +12s`)
	if _, out, _ := s.run(t.Context(), "services"); !want.MatchString(out) {
		t.Errorf("want %q in:\n%s", want, out)
	}
}
