package config

import (
	"context"
	"testing"

	"srr/internal/agent"
)

// A validation that timed out at startup must not lose its warning when it is repeated.
func TestRecheckKeepsWarnings(t *testing.T) {
	warn := func(context.Context) error { return &agent.Warning{Why: "the strict service may run twice"} }
	r := &Recheck{check: hostCheck{run: warn}, document: "web"}
	remaining, warnings := r.Validate(t.Context())
	if len(remaining) > 0 || len(warnings) != 1 || warnings[0].Document != "web" {
		t.Errorf("problems %v, warnings %v", remaining, warnings)
	}
}
