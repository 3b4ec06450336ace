package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"srr/internal/mirror/nbd"
)

// TestFormatAgain: the script refuses a device with a file system as mkfs.xfs 6.1 does, which few hosts have.
func TestFormatAgain(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\n[ \"$3\" = -f ] || { echo 'Use the -f option to force overwrite.'; exit 1; }\n[ \"$4/$5\" = '-L/my disk' ]\n"
	if err := os.WriteFile(filepath.Join(dir, "mkfs"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	if err := format(filepath.Join(dir, "disk"), "xfs", []string{"-L", "my disk"}); err != nil {
		t.Error(err)
	}
}

// TestDeviceIsLost: the use of the disk ends, and says why. That the device was detached is no failure.
func TestDeviceIsLost(t *testing.T) {
	x := newServed(t)
	x.want.Serve, x.want.Attempt, x.want.Socket = true, 1, filepath.Join(t.TempDir(), "disk.sock")
	x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
	d := &device{volume: x.unit.volume}
	d.watch(func() error { return nil })
	if d.volume.ended() != nil || d.lost.Load() {
		t.Errorf("an orderly end counts as a loss: %v", d.volume.ended())
	}
	lost := errors.New("somebody else has disconnected it")
	d.watch(func() error { return lost })
	x.until("it has failed", func(s *State) bool { return s.Ended == lost.Error() && s.Used == 0 && !s.Busy })
}

// TestCheckHost: only a disk that becomes a device needs the kernel's module.
func TestCheckHost(t *testing.T) {
	missing, there := errors.New("no module"), t.TempDir()
	loadable = func(context.Context) error { return missing }
	defer func() { loadable = nbd.Loadable }()
	for use, want := range map[Use]error{{}: missing, {Mount: "/srv"}: missing, {Socket: "/run/disk"}: nil} {
		if err := CheckHost(t.Context(), there, use); !errors.Is(err, want) {
			t.Errorf("%+v: %v", use, err)
		}
	}
}
