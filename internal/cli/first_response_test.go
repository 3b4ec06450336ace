package cli

import (
	"testing"
	"time"

	"srr/internal/api"
)

// TestStandbyWithTheFormerAddresses: it counts as no prober until its record of the new definition has arrived.
func TestStandbyWithTheFormerAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		protected api.Answer
		waited    time.Duration
		want      bool
	}{
		"just after the change":     {api.AnswerNo, 0, true},
		"a standby that stays away": {api.AnswerNo, startsWithin, false},
		"a service of one node":     {api.AnswerNotApplicable, 0, false},
	} {
		svc := &api.Service{
			Local:     true,
			Protected: &api.Verdict{Answer: c.protected},
			Responds:  &api.Verdict{Answer: api.AnswerUnknown, Cause: api.CauseNoProber},
		}
		if got := mayRespondSoon(svc, c.waited); got != c.want {
			t.Errorf("%s: the command waits: %t, want %t", name, got, c.want)
		}
	}
}
