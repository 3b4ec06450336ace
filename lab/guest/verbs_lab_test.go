//go:build lab

package guest

import (
	"context"
	"errors"
	"testing"
	"time"

	"srr/lab/labtest"
)

// TestVerbs: each fault takes effect on a guest, and ends with its repair.
func TestVerbs(t *testing.T) {
	f := labtest.Up(t, labtest.Options{Topology: "guest", Timers: "emulated", Timeout: 10 * time.Minute})
	ctx, l := f.Ctx, f.Lab
	guests, err := Install(ctx, l, Options{Files: labtest.Built("guest")})
	f.Must(err)
	g := guests["n1"]
	f.Must(errors.Join(g.PowerOn(ctx), l.WaitReady(ctx)))

	reaches := func(from string) bool {
		_, err := l.Exec(ctx, from, "ping", "-c", "1", "-W", "2", "10.0.0.1")
		return err == nil
	}
	soon := func(from string) {
		t.Helper()
		for !reaches(from) {
			if ctx.Err() != nil {
				t.Fatalf("%s does not reach the guest any more", from)
			}
		}
	}
	soon("n2")
	soon("n3")
	f.Must(l.Between("n2", "n1", true))
	if reaches("n2") {
		t.Error("packets of n2 still come")
	}
	soon("n3")
	f.Must(l.Between("n2", "n1", false))
	soon("n2")
	f.Must(l.Drop("n1", "eth0", true))
	if reaches("n3") {
		t.Error("a guest that is cut off still answers")
	}
	f.Must(l.Drop("n1", "eth0", false))
	soon("n3")

	f.Must(g.Pause())
	short, over := context.WithTimeout(ctx, 3*time.Second)
	defer over()
	if _, err := g.Run(short, "true"); err == nil {
		t.Error("a paused guest answers")
	}
	f.Must(g.Continue())
	if name, err := g.ReadFile(ctx, "/proc/sys/kernel/hostname"); err != nil || name != "n1\n" {
		t.Errorf("its name is %q: %v", name, err)
	}
	if _, err := g.Run(ctx, "sh", "-c", "echo cause >&2; exit 3"); err == nil {
		t.Error("a command that fails has worked")
	} else {
		t.Log(err)
	}

	f.Must(errors.Join(g.PowerOff(), g.PowerOn(ctx)))
	soon("n2")
}
