package daemon

import (
	"context"
	"io"

	"srr/internal/config"
	"srr/internal/daemon/notices"
	"srr/internal/daemon/pki"
	"srr/internal/doctor/hostcheck"
	"srr/internal/platform"
)

// This file has the commands of srrd that use the configuration without starting a daemon.

// CheckStartup returns the error in the configuration or the platform with which New would fail. It changes nothing.
func CheckStartup(ctx context.Context, path string, inspectKernel hostcheck.Inspector) error {
	c, err := config.Load(ctx, path, atStart(platform.Linux()))
	if err == nil && !c.Witness() {
		err = pki.CheckStartup(c)
	}
	if err != nil {
		return &ConfigError{Path: path, Err: err}
	}
	if !c.Witness() {
		_, err = checkKernel(ctx, inspectKernel, c)
	}
	return err
}

// TestNotices sends a test notice through every sink, and prints the results.
func TestNotices(ctx context.Context, path string, out io.Writer) error {
	c, err := config.Load(ctx, path, atReload(platform.Linux()))
	if err != nil {
		return &ConfigError{Path: path, Err: err}
	}
	return notices.SendTest(ctx, c, out)
}
