package hostroute

import (
	"slices"
	"testing"

	"srr/internal/doctor"
)

func TestGracefulRestartIsNamed(t *testing.T) {
	const head = "router bgp 65001"
	for text, want := range map[string][]string{
		head + "\n bgp graceful-restart\n":                                                          {head, "no bgp graceful-restart"},
		head + "\n neighbor spine graceful-restart\n":                                               {head, "no neighbor spine graceful-restart"},
		"bgp graceful-restart\n" + head + "\n":                                                      {"no bgp graceful-restart"},
		head + "\n neighbor spine graceful-restart-helper\n bgp graceful-restart restart-time 10\n": nil,
	} {
		all, err := bgpd{}.examine(t.Context(), &router{sends: true}, parseRunning(text), []family{ipv4})
		at := slices.IndexFunc(all, func(f finding) bool { return f.Name == "bgp-graceful-restart" })
		if err != nil || (at >= 0) != (want != nil) || at >= 0 && (all[at].Level != doctor.Warn || !slices.Equal(all[at].Lines, typed(want...))) {
			t.Errorf("%q: %+v, %v", text, all, err)
		}
	}
}
