package config

import (
	"context"
	"strings"
	"testing"

	"srr/internal/agent/kinds"
)

// TestShortTimeout: the warning names both the configured timeout and the unit's.
func TestShortTimeout(t *testing.T) {
	fine := prober(func(context.Context, kinds.Spec) error { return nil })
	for timeouts, want := range map[string][]string{
		"":                          nil,
		"{stop: 15m, reload: 1s}":   nil,
		"{stop: 30s}":               nil,
		"{start: 24h, stop: 14m}":   {"srr.yaml:7:5: start of unit mariadb.service times out after 24h0m0s"},
		"{activate: 1s, start: 2m}": {"unlimited time"},
	} {
		inDir(t, head+"services:\n  db:\n    unit: mariadb.service\n    timeouts: "+timeouts+"\n")
		c, err := Load(t.Context(), "srr.yaml", Source{Prober: fine})
		if err != nil {
			t.Fatal(err)
		}
		if len(c.Warnings) != len(want) {
			t.Errorf("%s: %v", timeouts, c.Warnings)
			continue
		}
		for i, w := range want {
			if got := c.Warnings[i].Error(); !strings.Contains(got, w) || !strings.Contains(got, "to use the unit's own timeout") {
				t.Errorf("%s: %s", timeouts, got)
			}
		}
	}
}
