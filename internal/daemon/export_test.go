package daemon

import (
	"testing"
	"time"

	"srr/internal/daemon/shared"
)

// Shared returns the subsystem, for commands that bypass the API.
func (d *Daemon) Shared() *shared.Shared { return d.shared }

// Eventually is eventually for the external tests.
var Eventually = eventually

// eventually polls a condition, with a limit that only a defect reaches.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(90 * time.Second); !ok(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}
