//go:build lab

package disk

import (
	"context"
	"errors"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/guest"
	"srr/lab/labtest"
)

func TestMain(m *testing.M) { labtest.Main(m) }

// TestPowerCut: a guest's file system keeps flushed data across a power loss. Without the flush it does not, which
// proves that this lab would detect a disk that drops flushes.
func TestPowerCut(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	l, g := powerOn(ctx, t, 64<<20)
	if _, err := g.Run(ctx, "mkfs.ext4", "-q", "-E", "root_owner=33:33", "/dev/vdb"); err != nil {
		t.Fatal(err)
	}
	for _, flushed := range []bool{true, false} {
		if !flushed {
			if _, err := g.Run(ctx, "sed", "-i", "s/,fsync//", "/usr/lib/cgi-bin/write"); err != nil {
				t.Fatal(err)
			}
		}
		if lost, err := cutWhileWriting(ctx, l, g); err != nil {
			t.Errorf("flushed %v: %v (see %s)", flushed, err, g.Console())
		} else if flushed != (len(lost) == 0) {
			t.Errorf("flushed %v: %d acknowledged records are lost", flushed, len(lost))
		}
	}
}

// powerOn boots a guest whose second disk has the given size. It ends with the test.
func powerOn(ctx context.Context, t *testing.T, size int64) (*lab.Lab, *guest.Guest) {
	t.Helper()
	f := up(t, "guests")
	guests, err := guest.Install(ctx, f.Lab, guest.Options{Files: labtest.Built("guest"), Data: size, Seed: 1})
	f.Must(err)
	g := guests["n1"]
	f.Must(g.PowerOn(ctx))
	return f.Lab, g
}

// address of the guest, and of its web server.
var address = lab.Guests().Nodes[1].RouterID

// cutWhileWriting cuts the power while records are written, and returns which of them are lost.
func cutWhileWriting(ctx context.Context, l *lab.Lab, g *guest.Guest) ([]int, error) {
	if err := serve(ctx, l, g); err != nil {
		return nil, err
	}
	// Each writer begins with 1, and without the sync the cut could bring the records of the last one back.
	if _, err := g.Run(ctx, "sh", "-c", "cd /srv/web && rm -f records && touch records && chown www-data records && sync"); err != nil {
		return nil, err
	}
	w := StartWriter(l, address)
	defer w.Stop()
	if err := errors.Join(w.More(ctx, 50), g.PowerOff()); err != nil {
		return nil, err
	}
	w.Stop()
	if err := errors.Join(g.PowerOn(ctx), serve(ctx, l, g)); err != nil {
		return nil, err
	}
	lost, err := w.Lost(ctx)
	if err != nil {
		return nil, err
	}
	_, err = g.Run(ctx, "sh", "-c", "kill $(cat /run/apache2.pid); until umount /srv/web; do sleep 0.2; done; e2fsck -fn /dev/vdb")
	return lost, err
}

// serve mounts the file system and starts the web server.
func serve(ctx context.Context, l *lab.Lab, g *guest.Guest) error {
	_, err := g.Run(ctx, "sh", "-c", "mkdir -p /srv/web && mount -t ext4 /dev/vdb /srv/web && apache2")
	return errors.Join(err, l.WaitReady(ctx))
}
