package daemon

import (
	"context"

	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/doctor/hostcheck"
)

// PlatformError is a host on which srrd cannot run, which a retry cannot fix.
type PlatformError struct{ Err error }

func (e *PlatformError) Error() string { return e.Err.Error() }
func (e *PlatformError) Unwrap() error { return e.Err }

// checkKernel judges the facts that decide whether a server starts.
func checkKernel(ctx context.Context, inspect hostcheck.Inspector, c *config.Config) (hostcheck.Facts, error) {
	needs := c.PlatformNeeds()
	facts := inspect.Facts(ctx, needs)
	if err := hostcheck.Judge(facts, needs).Err(doctor.Fatal); err != nil {
		return facts, &PlatformError{err}
	}
	return facts, nil
}

// logPlatform logs the faults of the host. It runs in the background, because it queries other programs.
func (d *Daemon) logPlatform(ctx context.Context, c *config.Config) {
	for _, f := range d.opt.Inspect.Check(ctx, c.PlatformNeeds()).AtLeast(doctor.Warn) {
		d.log.Warn("this host does not meet a requirement", "what", f.Name, "why", f.Is, "do", f.Want)
	}
}
