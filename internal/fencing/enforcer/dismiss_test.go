package enforcer

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestDismiss: an enforcer whose services are no longer strict does not kill them.
func TestDismiss(t *testing.T) {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	Dismiss(dir, log) // there is none
	cmd := startEnforcer(t, dir)
	Dismiss(dir, log)
	if l, _ := dial(filepath.Join(dir, socket), nil); l != nil {
		t.Error("it is still there")
	}
	if err := cmd.Wait(); err == nil {
		t.Error("it ended by itself")
	}
}

// startEnforcer starts an enforcer process, and returns when it accepts connections.
func startEnforcer(t *testing.T, dir string) *exec.Cmd {
	t.Helper()
	ready, theirs, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer ready.Close()
	cmd := exec.Command(os.Args[0], Command, dir, "1")
	cmd.ExtraFiles = []*os.File{theirs}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	theirs.Close()
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return cmd
}
