package daemon

import (
	"context"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/daemon/shared"
	"srr/lab/poll"
)

// Shared returns the subsystem, for commands that bypass the API.
func (d *Daemon) Shared() *shared.Shared { return d.shared }

// Eventually is eventually for the external tests.
var Eventually = eventually

// Patience is how the tests poll, with a limit that only a defect reaches.
var Patience = poll.Policy{Timeout: 90 * time.Second, Interval: 100 * time.Millisecond}

func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	if err := Patience.WaitTrue(context.Background(), what, ok); err != nil {
		t.Fatal(err)
	}
}

// Config returns the configuration in force.
func (d *Daemon) Config() *config.Config { return d.config.Load().Config }
