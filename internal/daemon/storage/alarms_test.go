package storage

import (
	"strings"
	"testing"

	"srr/internal/mirror"
)

// TestReplicaAdvice: only a device that is at fault gets the alarm's own advice, which leads to mirror add.
func TestReplicaAdvice(t *testing.T) {
	for problem, want := range map[mirror.FaultCode]string{
		mirror.FaultStale:      "srrctl show disk",
		mirror.FaultUnrecorded: "srrctl mirror accept disk n1",
		mirror.FaultOther:      "",
	} {
		if _, got, _ := strings.Cut(replicaAdvice("disk", "n1", problem), ": "); got != want {
			t.Errorf("%s: %q, want %q", problem, got, want)
		}
	}
}
