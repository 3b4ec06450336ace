// Package drbdtest writes real DRBD metadata for tests, with drbdmeta of drbd-utils.
package drbdtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Flags in the form of drbdmeta set-gi.
const (
	UpToDate     = "1:1:0"
	Outdated     = "1:0:0"
	Inconsistent = "0:0:0"
	Primary      = "1:1:1"
)

// Metadata is the state of a DRBD replica.
type Metadata struct {
	Format   string // v08 or v09
	Index    string // internal, flex-external, or a number
	Size     int64  // of the DRBD device
	Current  uint64
	Bitmap   uint64
	History  uint64
	Flags    string
	DeviceID uint64
}

// Run runs a command of drbdmeta on the metadata, and returns its output. It skips the test without drbdmeta.
func (m Metadata) Run(t testing.TB, path string, command ...string) []byte {
	t.Helper()
	program, err := exec.LookPath("drbdmeta")
	if err != nil {
		t.Skip("it needs drbdmeta, of the package drbd-utils")
	}
	// The minor "-" stands for no DRBD device, so that the host's DRBD is left alone.
	args := append([]string{"--force", "-", m.Format, path, m.Index}, command...)
	if m.Format == "v09" && strings.HasSuffix(command[0], "-gi") {
		args = append([]string{"--node-id=1"}, args...)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	out, err := cmd.Output()
	if failed, is := err.(*exec.ExitError); is {
		t.Fatalf("%v: %v: %s", cmd, err, failed.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return out
}

// Write creates the metadata on a device or in a file.
func (m Metadata) Write(t testing.TB, path string) {
	t.Helper()
	create := []string{"create-md"}
	if m.Format == "v09" {
		create = append(create, "2")
	}
	m.Run(t, path, create...)
	dump := m.Run(t, path, "dump-md")
	dump = regexp.MustCompile(`la-size-sect \d+`).ReplaceAll(dump, fmt.Appendf(nil, "la-size-sect %d", m.Size/512))
	dump = regexp.MustCompile(`device-uuid 0x\w+`).ReplaceAll(dump, fmt.Appendf(nil, "device-uuid 0x%016X", m.DeviceID))
	file := filepath.Join(t.TempDir(), "dump")
	if err := os.WriteFile(file, dump, 0o600); err != nil {
		t.Fatal(err)
	}
	m.Run(t, path, "restore-md", file)
	m.Run(t, path, "set-gi", fmt.Sprintf("%X:%X:%X:0:%s", m.Current, m.Bitmap, m.History, m.Flags))
}
