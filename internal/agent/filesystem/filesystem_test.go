package filesystem

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestSupported(t *testing.T) {
	dir := t.TempDir()
	h := Host{Registered: filepath.Join(dir, "filesystems"), Path: dir}
	write(t, h.Registered, "nodev\tfuse\n\text4\n")
	write(t, filepath.Join(dir, "mount.glusterfs"), "")
	if h.Supported(t.Context(), "xfs") == nil {
		t.Error("xfs is supported without modprobe")
	}
	// Another process writes the program: a file that this process has open while it forks cannot be executed.
	write(t, filepath.Join(dir, "text"), "#!/bin/sh\n[ \"$*\" = '--dry-run --quiet fs-xfs' ]\n")
	run(t, "install", filepath.Join(dir, "text"), filepath.Join(dir, "modprobe"))
	for kind, want := range map[string]bool{"ext4": true, "fuse.sshfs": true, "glusterfs": true, "xfs": true, "btrfs": false} {
		if err := h.Supported(t.Context(), kind); (err == nil) != want {
			t.Errorf("%s: %v, want supported %t", kind, err, want)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
}
