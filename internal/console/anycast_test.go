package console

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

func TestAnycastPages(t *testing.T) {
	s := newSite(t)
	snap := apitest.Anycast()
	s.fake.SetSnapshot(snap)
	s.fake.Answer = api.Explain{Unit: "dns", Node: "n1", Anycast: snap.Services[1].Anycast}
	operator := s.as("operator")
	for path, want := range map[string][]string{
		"/":                      {"1 of 3 serving", "n1 <small>unhealthy and withdrawn", "n3 <small>unreachable"},
		"/services":              {"1 of 3 serving", "n1 <small>unhealthy and withdrawn", "n3 <small>unreachable", "unit=dns&amp;verb=stop"},
		"/services/dns/10.0.0.1": {"1 of 3 serving", `<td data-l="reason">the node cannot be reached`},
	} {
		body := s.get(operator, path).body
		for _, text := range want {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %q", path, text)
			}
		}
		for _, text := range []string{"n1 and n2 at once", "unit=dns&amp;verb=move", "<th>Rank", "no other node may start it"} {
			if strings.Contains(body, text) {
				t.Errorf("%s has %q", path, text)
			}
		}
	}
	got := readMetrics(t, s.get(operator, "/metrics").body)
	for key, want := range map[string]float64{
		`srr_service_running{service="dns",group=""}`: 1, `srr_instance_flag{service="dns",flag="anycast"}`: 1,
		`srr_anycast_serving{service="dns"}`: 1, `srr_anycast_instances{service="dns"}`: 3, `srr_anycast_min{service="dns"}`: 1,
	} {
		if got[key] != want {
			t.Errorf("%s is %v, want %v", key, got[key], want)
		}
	}
}
