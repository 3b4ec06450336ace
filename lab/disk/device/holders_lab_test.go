//go:build lab

package device

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror/blockdev"
	"srr/internal/mirror/nbd"
	"srr/lab/labtest"
	"srr/lab/poll"
)

func mappedDevices() (names []string) {
	files, _ := filepath.Glob("/sys/block/dm-*/dm/name")
	for _, file := range files {
		name, _ := os.ReadFile(file)
		names = append(names, strings.TrimSpace(string(name)))
	}
	slices.Sort(names)
	return names
}

// TestStackedDevices: after a forced detach, an unused logical volume is removed at once. One that is mounted stays so,
// and is removed by the unmount, together with the device below it.
func TestStackedDevices(t *testing.T) {
	const size = 32 << 20
	server, path := start(t, disk)
	newMapped(t, "unused", size, "linear", path+" 0")
	below := newMapped(t, "below", size, "linear", fmt.Sprint(path, " ", size/512))
	top := newMapped(t, "top", size, "linear", below.path+" 0")
	run(t, "mkfs.ext4", "-q", "-b", "4096", top.path)
	dir := t.TempDir()
	mount(t, top.path, dir)

	holders := blockdev.Device(filepath.Base(path)).Holders()
	kill(server)
	list, err := nbd.List()
	labtest.Must(t, err)
	labtest.Must(t, errors.Join(nbd.Detach(t.Context(), list[0].Index), holders.Remove()))
	if left := mappedDevices(); !slices.Equal(left, []string{"below", "top"}) {
		t.Errorf("before the unmount there are %v", left)
	}
	labtest.Must(t, unix.Unmount(dir, 0))
	p := poll.Policy{Timeout: time.Minute, Interval: 100 * time.Millisecond}
	labtest.Must(t, p.WaitTrue(t.Context(), "the removal of all devices", func() bool {
		list, err := nbd.List()
		return err == nil && list == nil && mappedDevices() == nil
	}))
}

// TestQueueLimits: the kernel accepts them in their order.
func TestQueueLimits(t *testing.T) {
	server, path := start(t, disk)
	list, err := nbd.List()
	labtest.Must(t, err)
	labtest.Must(t, nbd.LimitQueue(list[0].Index))
	for name, want := range map[string]string{"scheduler": "[none]", "nr_requests": "32\n"} {
		if got, err := os.ReadFile(filepath.Join("/sys/block", filepath.Base(path), "queue", name)); !strings.Contains(string(got), want) {
			t.Errorf("%s is %q: %v", name, got, err)
		}
	}
	detach(t, server)
}
