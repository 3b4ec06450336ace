//go:build lab

package disk

import (
	"context"
	"os"
	"testing"
	"time"

	"srr/lab/guest"
	"srr/lab/labtest"
)

// TestDevice runs the tests of package device on a guest.
func TestDevice(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	_, g := powerOn(ctx, t, 128<<20)
	if err := g.InstallExtra(ctx, guest.Extra{Module: "dm_thin_pool"}); err != nil {
		t.Fatal(err)
	}
	tests, err := os.Open(labtest.Built("guest", "device.test"))
	if err != nil {
		t.Fatal(err)
	}
	defer tests.Close()
	if _, err := g.RunWith(ctx, tests, "sh", "-c", "cat >/tmp/device.test && chmod +x /tmp/device.test"); err != nil {
		t.Fatal(err)
	}
	out, err := g.Run(ctx, "/tmp/device.test", "-test.v", "-test.timeout", "10m")
	if err != nil {
		t.Error(err)
	}
	t.Log(out)
}
