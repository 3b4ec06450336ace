package storage

import (
	"strings"
	"testing"

	"srr/internal/mirror"
)

// TestReplicaAdvice: only a device that is at fault gets the alarm's own advice, which leads to mirror add.
func TestReplicaAdvice(t *testing.T) {
	for problem, want := range map[string]string{
		(&mirror.StaleError{Header: 3, Recorded: 9}).Error(): "srrctl show disk",
		"/dev/vdb " + mirror.ErrUnrecorded.Error():           "srrctl mirror accept disk n1",
		"open /dev/vdb: no such file or directory":           "",
	} {
		if _, got, _ := strings.Cut(replicaAdvice("disk", "n1", problem), ": "); got != want {
			t.Errorf("%s: %q, want %q", problem, got, want)
		}
	}
}
