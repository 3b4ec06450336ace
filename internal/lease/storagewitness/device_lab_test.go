//go:build lab

package storagewitness

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"srr/internal/lease"
)

func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func newImage(t *testing.T, size int) string {
	path := filepath.Join(t.TempDir(), "image")
	must(t, os.WriteFile(path, make([]byte, size), 0o600))
	return path
}

// attach returns a new loop device. Each has its own page cache, like the disk of another server.
func attach(t *testing.T, image string, options ...string) string {
	device := run(t, append([]string{"losetup", "--find", "--show", image}, options...)...)
	t.Cleanup(func() { run(t, "losetup", "--detach", device) })
	return device
}

func TestLoopDevices(t *testing.T) {
	for sector, size := range map[string]int{"512": 3<<20 + 512, "4096": areaSize} {
		t.Run(sector, func(t *testing.T) {
			image := newImage(t, size)
			a, b := attach(t, image, "--sector-size", sector), attach(t, image, "--sector-size", sector)
			keepsCache, err := os.Open(b)
			must(t, err)
			defer keepsCache.Close()
			exercise(t, newPool(t, helpers), newPool(t, helpers), a, b)
		})
	}
}

func TestUnsuitableDevices(t *testing.T) {
	p := newPool(t, helpers)
	refused := func(c Cluster, device, want string) {
		t.Helper()
		wantText(t, p.Check(t.Context(), c, device), want)
		wantText(t, p.Perform(t.Context(), c, lease.StorageRequest{Device: device, Create: true}).Fault, want)
		if !isZero(content(t, device)) {
			t.Errorf("%s: it was written", want)
		}
	}
	refused(cluster, attach(t, newImage(t, areaSize/2)), "use a larger device")
	refused(cluster, attach(t, newImage(t, areaSize), "--read-only"), "is read-only")

	device := attach(t, newImage(t, 4<<20), "--partscan")
	alias := filepath.Join(t.TempDir(), "alias")
	must(t, os.Symlink(device, alias))
	refused(Cluster{Devices: map[string]string{device: "the device of service fs"}}, alias, "the device of service fs")
	holder, err := os.OpenFile(device, os.O_RDONLY|os.O_EXCL, 0)
	must(t, err)
	refused(cluster, device, "is mounted, or in use")
	must(t, holder.Close())
	run(t, "addpart", device, "1", "2048", "4096")
	refused(cluster, device, "has partitions")
}

// TestDeviceStaysOpen: writes cause none of the events for which udev watches, and follow the path to another device.
func TestDeviceStaysOpen(t *testing.T) {
	first, second := attach(t, newImage(t, areaSize)), attach(t, newImage(t, areaSize))
	path := filepath.Join(t.TempDir(), "by-id")
	p := newPool(t, helpers)
	for _, device := range []string{first, second} {
		must(t, os.Symlink(device, path))
		events, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
		must(t, err)
		defer unix.Close(events)
		_, err = unix.InotifyAddWatch(events, device, unix.IN_CLOSE_WRITE)
		must(t, err)
		req := lease.StorageRequest{Device: path, Create: true, Read: []int{0}}
		req.StorageID = p.Perform(t.Context(), cluster, req).StorageID
		req.Write = []byte(device)
		for range 3 {
			if resp := p.Perform(t.Context(), cluster, req); resp.Fault != "" || string(resp.Blocks[0]) != device {
				t.Fatalf("%+v", resp)
			}
		}
		if _, err := unix.Read(events, make([]byte, 1024)); !errors.Is(err, unix.EAGAIN) {
			t.Errorf("%s was closed after a write: %v", device, err)
		}
		must(t, os.Remove(path))
	}
}
