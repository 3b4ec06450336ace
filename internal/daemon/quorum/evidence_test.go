package quorum

import (
	"strings"
	"testing"
	"time"

	"srr/internal/lease"
)

func TestUsableVoters(t *testing.T) {
	const now = time.Minute
	for name, tt := range map[string]struct {
		change func(s *status, pi *lease.VoterStatus)
		want   string
	}{
		"healthy":        {func(*status, *lease.VoterStatus) {}, "n1 n2 pi"},
		"restarting":     {func(_ *status, pi *lease.VoterStatus) { pi.Responding, pi.Since = false, now-2*time.Second }, "n1 n2 pi"},
		"silent":         {func(_ *status, pi *lease.VoterStatus) { pi.Responding, pi.Since = false, now-unusableAfter }, "n1 n2"},
		"never answered": {func(_ *status, pi *lease.VoterStatus) { pi.Responding = false }, "n1 n2"},
		"lost its state": {func(_ *status, pi *lease.VoterStatus) { pi.StorageLost = true }, "n1 n2"},
		"cannot write":   {func(_ *status, pi *lease.VoterStatus) { pi.WriteFault = "read-only file system" }, "n1 n2"},
		"not asking":     {func(s *status, _ *lease.VoterStatus) { s.hasQuorum = false }, ""},
		"no enforcer":    {func(s *status, _ *lease.VoterStatus) { s.unenforced = "it keeps exiting" }, ""},
	} {
		s := &status{hasQuorum: true}
		for _, node := range []string{"n1", "n2", "pi"} {
			s.voters = append(s.voters, lease.VoterStatus{Member: lease.Member{Node: node}, Responding: true})
		}
		tt.change(s, &s.voters[2])
		if got := usableVoters(s, now); got.Total != 3 || strings.Join(got.Usable, " ") != tt.want {
			t.Errorf("%s: %+v, want %q of 3", name, got, tt.want)
		}
		if responded := name == "healthy" || name == "lost its state" || name == "cannot write"; awaitsVoters(s) == responded {
			t.Errorf("%s: awaitsVoters is %t", name, responded)
		}
	}
}
