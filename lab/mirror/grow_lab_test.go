//go:build lab

package mirror

import (
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror/disk"
)

func (b *bed) grow(host, want string, refused bool, flags ...string) {
	b.Helper()
	out, code := b.Srrctl(host, append([]string{"mirror", "grow", service}, flags...)...)
	b.Log(out)
	if (code != 0) != refused || !strings.Contains(out, want) {
		b.Fatalf("exit %d, want %q", code, want)
	}
}

func (b *bed) hasSize(host string, size int64) bool {
	h, err := disk.ReadHead(b.Lab.Path(host, "disk", "copy"))
	return err == nil && h.Size == size
}

// TestGrow: a device that is too small is named. The disk grows under a client, also if the mirror process is
// killed in the growth, and while it is stopped.
func TestGrow(t *testing.T) {
	const room = 96 << 20
	b := newBed(t, 10*time.Second, "")
	p := b.start()
	b.Must(os.Truncate(b.Lab.Path(first, "disk", "copy"), disk.Offset(2*room)))
	b.grow(first, "the device of n2 has room for 64 MiB", true)
	b.Must(os.Truncate(b.Lab.Path(second, "disk", "copy"), disk.Offset(room)))
	b.grow(first, "the device of n2 has room for 96 MiB", true, "--size", "97M")
	b.grow(second, "give the command on n1", true)

	client := p.client
	b.grow(first, "disk has 72 MiB", false, "--size", "72M")
	p.write(50)
	if p.client != client || !b.hasSize(first, 72<<20) || !b.hasSize(second, 72<<20) {
		t.Error("the client has lost its connection, or a replica has not grown")
	}

	killed := make(chan struct{})
	go func() {
		defer close(killed)
		for b.Ctx.Err() == nil && !b.hasSize(first, 80<<20) {
			time.Sleep(time.Millisecond)
		}
		b.killServer(first)
	}()
	b.grow(first, "disk has 80 MiB", false, "--size", "80M")
	<-killed
	p.write(50)
	b.Eventually("both replicas have grown", func() bool { return b.hasSize(second, 80<<20) })
	b.awaitReplicas("[UU]")
	b.compareReplicas()

	b.Eventually("the stopped disk is grown", func() bool {
		out, _ := b.Srrctl(second, "mirror", "grow", service)
		return strings.Contains(out, "recorded as 96 MiB")
	})
	if out, code := b.Srrctl(first, "start", service); code != 0 {
		t.Fatalf("exit %d: %s", code, out)
	}
	p.check()
	if p.client.Size() != room {
		t.Errorf("the client sees %d bytes", p.client.Size())
	}
	b.Must(p.client.WriteAt(make([]byte, block), room-block, true))
	b.Eventually("both replicas have grown", func() bool { return b.hasSize(first, room) && b.hasSize(second, room) })
}
