//go:build lab

package disk

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
)

func program(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v: %s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func loopDevice(t *testing.T, size int64) string {
	t.Helper()
	loop := program(t, "losetup", "--find", "--show", file(t, size))
	t.Cleanup(func() { program(t, "losetup", "--detach", loop) })
	return loop
}

// TestAdoptedBlockDevice: the kernel enforces the claim, and counts the writes of other programs.
func TestAdoptedBlockDevice(t *testing.T) {
	l, dir := Location{loopDevice(t, 32<<20+512), loopDevice(t, 1<<20)}, t.TempDir()
	program(t, "mkfs.ext4", "-q", l.Device)
	program(t, "mount", l.Device, dir)
	_, err := l.Survey(false)
	program(t, "umount", dir)
	if mirror.CodeOf(err) != mirror.FaultInUse {
		t.Errorf("while it is mounted: %v", err)
	}
	d := l.adopted(t)
	if exec.Command("mount", l.Device, dir).Run() == nil {
		program(t, "umount", dir)
		t.Error("it can be mounted while it is a replica")
	}
	last := d.Head().Size - mirror.BlockSize
	for range 20 {
		check(t, errors.Join(d.WriteAt(blockOf(1), last, false), d.Zero(last-mirror.BlockSize, 2*mirror.BlockSize, false), d.Sync(), d.Flush(), d.Sync()))
	}
	writeOutside(t, l.Device, blockOf(1), 20<<20)
	if err := d.Sync(); err == nil || !strings.Contains(err.Error(), "counted") {
		t.Errorf("a write to a block without a checksum: %v", err)
	}
	check(t, d.Close())
	if _, err := (Location{loopDevice(t, 64<<20), l.Metadata}).Open(); mirror.CodeOf(err) != mirror.FaultForeign {
		t.Errorf("another device: %v", err)
	}
}

func TestSectorsMustEndWithTheDisk(t *testing.T) {
	loop := program(t, "losetup", "--find", "--show", "--sector-size", "4096", file(t, 8<<20))
	t.Cleanup(func() { program(t, "losetup", "--detach", loop) })
	l := Location{loop, filepath.Join(t.TempDir(), "metadata")}
	check(t, l.Fit(8<<20, 4<<20))
	if l.Fit(8<<20, adoptedSize) == nil {
		t.Error("a disk that ends within a sector fits")
	}
}

func TestPlaceOfMetadata(t *testing.T) {
	for options, want := range map[string]string{"size=4m": "in memory", "size=512k": "is full", "ro": "read-only"} {
		dir := t.TempDir()
		program(t, "mount", "-t", "tmpfs", "-o", options, "none", dir)
		l := Location{Metadata: filepath.Join(dir, "metadata")}
		warning, refusal := l.CheckMetadataPlace(), l.CheckMetadata(true)
		program(t, "umount", dir)
		if warning == nil || !strings.Contains(warning.Error(), want) {
			t.Errorf("%s: %v, want %q", options, warning, want)
		}
		if (refusal == nil) != (want == "in memory") {
			t.Errorf("%s: %v, want a refusal only if the file cannot be written", options, refusal)
		}
	}
}

// TestMountIsNoticed: the checksums suffice, as they must after a reboot.
func TestMountIsNoticed(t *testing.T) {
	for _, mkfs := range []string{"mkfs.ext4", "mkfs.xfs"} {
		l, dir := Location{loopDevice(t, 320<<20), filepath.Join(t.TempDir(), "metadata")}, t.TempDir()
		program(t, mkfs, "-q", l.Device)
		d := l.adopted(t)
		check(t, errors.Join(d.WriteAt(blockOf(0), 300<<20, false), d.Close()))
		program(t, "mount", l.Device, dir)
		program(t, "touch", dir+"/file")
		program(t, "umount", dir)
		if why := l.opened(t).Head().Suspect; !strings.Contains(why, "byte 0") {
			t.Errorf("%s: %q", mkfs, why)
		}
	}
}
