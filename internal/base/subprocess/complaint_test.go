package subprocess

import (
	"os/exec"
	"testing"
)

// TestComplaintIsBounded: srrd does not grow by what a helper prints.
func TestComplaintIsBounded(t *testing.T) {
	err := Run(exec.CommandContext(t.Context(), "sh", "-c", "head -c 1000000 /dev/zero >&2; exit 1"), func() error { return nil })
	if err == nil {
		t.Fatal("it has not failed")
	}
	if n := len(err.Error()); n > 2*maxStderr {
		t.Errorf("%d bytes were kept", n)
	}
}
