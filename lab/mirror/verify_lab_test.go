//go:build lab

package mirror

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/mirror/nbd/nbdtest"
)

// mirrorOn is the mirror as a host shows it.
func (b *bed) mirrorOn(host string) *api.Mirror {
	b.Helper()
	var svc api.Service
	b.Must(json.Unmarshal([]byte(b.ExpectSrrctl(host, 0, `"mirror"`, "show", service, "-o", "json")), &svc))
	return svc.Mirror
}

// corrupt changes a block on the device of a host, bypassing the mirror.
func (b *bed) corrupt(host string, number int64) {
	b.Helper()
	f, err := os.OpenFile(b.Lab.Path(host, "disk", "copy"), os.O_WRONLY, 0)
	b.Must(err)
	_, err = f.WriteAt([]byte("corrupt"), 1<<20+number*block+100)
	b.Must(errors.Join(err, f.Sync(), f.Close()))
}

// reconfigure replaces a text in the configuration of a host, and reloads.
func (b *bed) reconfigure(host, old, next string) {
	b.Helper()
	path := b.Lab.Path(host, "srr.yaml")
	text, err := os.ReadFile(path)
	b.Must(err)
	if !bytes.Contains(text, []byte(old)) {
		b.Fatalf("no %q in\n%s", old, text)
	}
	b.Must(os.WriteFile(path, bytes.Replace(text, []byte(old), []byte(next), 1), 0o644))
	b.command(host, "reload-config")
}

// filled is how much of the disk has data in TestVerifyAndResync. The writer keeps to its first MiB.
const filled = 32 << 20

// whileWriting has a client overwrite the first MiB again and again.
func (b *bed) whileWriting(c *nbdtest.Client, do func()) {
	b.Helper()
	enough, failed := make(chan struct{}), make(chan error, 1)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-enough:
				failed <- nil
				return
			default:
			}
			if err := c.WriteAt(bytes.Repeat([]byte{byte(n%255 + 1)}, block), int64(n*7%256)*block, false); err != nil {
				failed <- err
				return
			}
		}
	}()
	func() { defer close(enough); do() }()
	b.Must(<-failed)
}

// TestVerifyAndResync goes from three replicas to two and back. Its parts share one cluster, to save time.
func TestVerifyAndResync(t *testing.T) {
	b := newBedOfThree(t)
	b.ExpectSrrctl(first, 0, "all replicas of disk are up to date [UUU]", "mirror", "create", service, "--wait")
	p, data := b.program(), bytes.Repeat([]byte{0xa5}, 1<<20)
	for off := int64(0); off < filled; off += 1 << 20 {
		p.retry("write", func() error { return p.client.WriteAt(data, off, true) })
	}
	b.whileWriting(p.client, func() {
		b.repairFromMajority()
		b.command(first, "mirror", "remove", service, third)
		b.keepOneOfTwo()
	})
	b.resumeResync()
	b.ExpectSrrctl(third, 0, "no differences", "mirror", "verify", service, "--wait")
	for off := int64(1 << 20); off < filled; off += 1 << 20 {
		got := make([]byte, len(data))
		p.retry("read", func() error { _, err := p.client.ReadAt(got, off); return err })
		if !bytes.Equal(got, data) {
			t.Errorf("the MiB at %d has other data than were written", off)
		}
	}
	b.compareReplicas()
	b.ExpectSrrctl(first, 4, "disk does not run", "mirror", "verify", service)
}

func (b *bed) repairFromMajority() {
	b.corrupt(first, 1000)
	b.corrupt(third, 2000)
	b.ExpectSrrctl(first, 0, "complete, 64 MiB compared: 8 KiB repaired\n", "mirror", "verify", service, "--wait")
	b.AwaitSrrctl(first, "8 KiB repaired", "events", "--all")
}

func (b *bed) keepOneOfTwo() {
	b.corrupt(second, 3000)
	out := b.ExpectSrrctl(second, 5, "srrctl mirror verify disk --keep n1 --wait", "mirror", "verify", service, "--wait")
	if !strings.Contains(out, "4 KiB differ") || !strings.Contains(out, fmt.Sprint(3000*block, "  4096")) {
		b.Errorf("the range is not listed:\n%s", out)
	}
	for _, host := range []string{first, second} {
		b.AwaitSrrctl(host, "the replicas differ in 4 KiB", "status")
	}
	b.ExpectSrrctl(second, 0, "4 KiB repaired\n", "mirror", "verify", service, "--keep", first, "--wait")
	b.awaitStatus("the replicas differ", false)
}

// resumeResync: a standby shows the progress of a slow resync, which loses none when either side is killed.
func (b *bed) resumeResync() {
	const limit = "resync-rate: 2MiB/s, "
	old := b.server(first)
	b.reconfigure(first, "node: {", "node: {"+limit)
	b.reconfigure(first, "disk.sock}", "disk.sock, timeout: 5s, verify-every: 7d}")
	if b.server(first) != old || !b.mirrorOn(first).Holder {
		b.Fatal("the reload has restarted the disk")
	}
	b.blankInPlace(third)
	b.command(first, "mirror", "add", service, third, "--overwrite")
	var seen api.MirrorCopy
	progresses := func(host string, beyond int64) {
		b.Helper()
		b.Eventually(host+" shows the progress", func() bool {
			c := b.mirrorOn(host).Of(third)
			if c == nil || c.State != api.CopyCatchingUp {
				return false
			}
			if c.CopiedBytes < seen.CopiedBytes/2 {
				b.Fatalf("the resync has started over: %+v after %+v", c, seen)
			}
			seen = *c
			return c.SentBytes > beyond && c.LeftSeconds > 0
		})
	}
	progresses(second, 8<<20) // the tolerance of 4 MiB is 2 s of resync; the primary's status lags by up to 1 s
	b.ExpectSrrctl(second, 4, " left; until it is up to date", "move", service, third)
	b.ExpectSrrctl(second, 4, "the replica of n3 is not up to date", "mirror", "verify", service)
	b.ExpectSrrctl(second, 5, "resync n3  ", "mirror", "wait", service, "--timeout", "200ms")
	b.killServer(third)
	progresses(first, seen.SentBytes+2<<20)
	b.killServer(first)
	b.reconfigure(first, limit, "")
	b.Eventually("the new process is the primary", func() bool { return b.mirrorOn(first).Holder })
	b.ExpectSrrctl(first, 0, "[UUU]", "mirror", "wait", service)
	if sent := b.mirrorOn(first).Of(third).SentBytes; sent > filled-seen.SentBytes/2 {
		b.Errorf("%d bytes were sent before the primary was killed, and %d of %d after it", seen.SentBytes, sent, filled)
	}
}

// blankInPlace erases the data of a replica that its process may still have open.
func (b *bed) blankInPlace(host string) {
	b.Helper()
	path := b.Lab.Path(host, "disk", "copy")
	b.Must(errors.Join(os.Truncate(path, 1<<20), os.Truncate(path, size+1<<20)))
}
