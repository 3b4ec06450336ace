//go:build lab

package disk

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"srr/lab/guest"
	"srr/lab/labtest"
)

// startOne starts a bed in which only n1 is a guest. It has the disk.
func startOne(t *testing.T, o guest.Options) (context.Context, *bed) {
	t.Helper()
	return start(t, "guest", bedOptions{Options: o})
}

// up starts a topology with guests.
func up(t *testing.T, topology string) labtest.Fixture {
	t.Helper()
	return labtest.Up(t, labtest.Options{Topology: topology, Timers: "emulated", Timeout: 20 * time.Minute})
}

// start starts a bed on a network of the lab. It ends with the test.
func start(t *testing.T, topology string, o bedOptions) (context.Context, *bed) {
	t.Helper()
	f := up(t, topology)
	o.Files, o.Seed, o.srrd = labtest.Built("guest"), 1, labtest.Built("srrd")
	b, err := newBed(f.Ctx, f.Lab, o)
	f.Must(err)
	t.Cleanup(b.writer.Stop)
	return f.Ctx, b
}

// TestKernel: a real kernel mounts a mirrored disk, loses its power while records are written, and goes
// on. Only one node is a guest.
func TestKernel(t *testing.T) {
	ctx, b := startOne(t, guest.Options{})
	err := errors.Join(b.awaitInSync(ctx, len(nodes)), b.writer.More(ctx, 50), b.power(ctx, false, "n1"), b.power(ctx, true, "n1"), b.writer.More(ctx, 50), b.awaitInSync(ctx, len(nodes)))
	if err != nil {
		t.Fatal(err)
	}
	b.expectNoLoss(ctx, t)
}

// expectNoLoss checks that nothing was lost.
func (b *bed) expectNoLoss(ctx context.Context, t *testing.T) {
	t.Helper()
	out, err := b.verify(ctx, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	t.Log(out)
	if out.Lost > 0 || !out.Clean || !out.Equal {
		t.Error("the disk has lost something")
	}
}

// TestCutOff: the primary is cut off with much dirty data. No write can complete, yet the file system is unmounted and
// the device released, without a reboot.
func TestCutOff(t *testing.T) {
	ctx, b := startOne(t, guest.Options{})
	g := b.guests["n1"]
	boot, err := g.ReadFile(ctx, "/proc/sys/kernel/random/boot_id")
	if err == nil {
		err = b.awaitInSync(ctx, len(nodes))
	}
	if err == nil {
		_, err = g.Run(ctx, "dd", "if=/dev/zero", "of=/srv/web/dirty", "bs=1M", "count=20")
	}
	if err := errors.Join(err, b.lab.Drop("n1", "eth0", true)); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	err = polling.Wait(ctx, "the disk to be given back", func() error {
		left, err := g.Run(ctx, "sh", "-c", "grep /srv/web /proc/mounts; ls /sys/block/nbd*/pid 2>/dev/null; ps | grep ' D ' | grep -v grep; true")
		if err == nil && left != "" {
			err = errors.New(strings.TrimSpace(left))
		}
		return err
	})
	t.Logf("given back after %.1f s; the lease is 10 s long", time.Since(began).Seconds())
	if err := errors.Join(err, b.lab.Drop("n1", "eth0", false), b.writer.More(ctx, 20), b.awaitInSync(ctx, len(nodes))); err != nil {
		t.Fatal(err)
	}
	if now, err := g.ReadFile(ctx, "/proc/sys/kernel/random/boot_id"); err != nil || now != boot {
		t.Errorf("the guest has booted again: %v", err)
	}
	b.expectNoLoss(ctx, t)
}

// TestSlowLink: a large file is written over a link of 25 Mbit/s to each of the other replicas. They keep responding,
// and stay good.
func TestSlowLink(t *testing.T) {
	ctx, b := startOne(t, guest.Options{})
	g := b.guests["n1"]
	losses := func() int {
		log, err := os.ReadFile(g.Console())
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(log), "not all replicas of the disk are up to date")
	}
	if err := errors.Join(b.awaitInSync(ctx, len(nodes)), g.InstallExtra(ctx, guest.Extra{Module: "sch_tbf", Host: []string{"sbin/tc"}})); err != nil {
		t.Fatal(err)
	}
	before := losses()
	_, err := g.Run(ctx, "sh", "-c", "/sbin/tc qdisc add dev eth0 root tbf rate 50mbit burst 128k latency 100ms && "+
		"dd if=/dev/zero of=/srv/web/large bs=1M count=24 conv=fsync")
	if err != nil {
		t.Fatal(err)
	}
	if losses() > before {
		t.Error("a copy was left out")
	}
	b.expectNoLoss(ctx, t)
}

// TestMemory: the host runs out of memory. The OOM killer must spare the process that serves the disk.
func TestMemory(t *testing.T) {
	ctx, b := startOne(t, guest.Options{})
	g := b.guests["n1"]
	serving := func() string {
		out, err := g.Run(ctx, "sh", "-c", "ps -o pid,args | grep '[m]irror-helper'")
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	before := serving()
	// The ninth field has the flags of a thread, and 0x80000 is PF_MEMALLOC_NOIO.
	waiting, err := g.Run(ctx, "sh", "-c", "awk 'int($9 / 524288) % 2 == 0 { print $1 }' /proc/"+strings.Fields(before)[0]+"/task/*/stat")
	if err != nil || waiting != "" {
		t.Errorf("threads %q may wait for writes to get memory: %v", waiting, err)
	}
	for range 3 {
		// Doubles until it is killed.
		if out, err := g.Run(ctx, "sh", "-c", `awk 'BEGIN { for (s = "x"; ; ) s = s s }'`); err == nil {
			t.Errorf("it was not killed: %s", out)
		}
		if err := b.writer.More(ctx, 5); err != nil {
			t.Fatal(err)
		}
	}
	if now := serving(); now != before {
		t.Errorf("%q served the disk, now %q does", before, now)
	}
	b.expectNoLoss(ctx, t)
}
