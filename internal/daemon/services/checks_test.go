package services

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/config"
	"srr/internal/service"
)

// TestCommandIsLookedAt: a check program runs as root, so its permissions are verified before each call.
func TestCommandIsLookedAt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "look")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	d, _ := newServices(t, "")
	c, err := d.makeChecker(&config.Service{
		Spec: service.Spec{Name: "web"}, Check: config.CheckSpec{Kind: config.CheckCommand, Command: []string{path}},
	}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if r := c.Check(t.Context()); r.Health != service.Up {
		t.Errorf("%+v", r)
	}
	if err := os.Chmod(path, 0o777); err != nil {
		t.Fatal(err)
	}
	if r := c.Check(t.Context()); r.Health != service.Unknown || !strings.Contains(r.Text, "writable by users other than root") {
		t.Errorf("a program writable by everybody was run: %+v", r)
	}
}
