//go:build lab

package daemon

import (
	"log/slog"
	"testing"
	"time"
)

// TestLabEndFrozen: a predecessor that stays stopped is killed, but not at once.
func TestLabEndFrozen(t *testing.T) {
	cmd, pidFile := predecessor(t)
	stop(t, cmd)
	began := time.Now()
	if err := endFrozen(t.Context(), pidFile, slog.New(slog.NewTextHandler(t.Output(), nil))); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took < 3*time.Second {
		t.Errorf("after %v", took)
	}
	if err := cmd.Wait(); err == nil || err.Error() != "signal: killed" {
		t.Error(err)
	}
}
