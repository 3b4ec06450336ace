//go:build lab

package mirror

import (
	"bytes"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror/drbd"
	"srr/internal/mirror/drbd/drbdtest"
)

// drbdSize is no multiple of a block.
const drbdSize = size + 3*512

// pair is a bed whose devices were a DRBD resource.
type pair struct {
	*bed
	t    *testing.T
	want []byte // the content of the disk
}

func (b *pair) device(host string) string { return b.Lab.Path(host, "disk", "copy") }

func (b *pair) content(host string) []byte {
	b.Helper()
	content, err := os.ReadFile(b.device(host))
	b.Must(err)
	return content
}

func (b *pair) superblock(host string) *drbd.Superblock {
	b.Helper()
	content := b.content(host)
	s, err := drbd.Parse(content[drbd.InternalAt(int64(len(content))):])
	b.Must(err)
	return s
}

// leave makes the device of a host one that DRBD has left.
func (b *pair) leave(host string, extra int, current, bitmap uint64, flags string) {
	b.Helper()
	b.Must(os.WriteFile(b.device(host), append(bytes.Clone(b.want), make([]byte, extra)...), 0o600))
	drbdtest.Metadata{Format: "v08", Index: "internal", Size: drbdSize, Current: current, Bitmap: bitmap, Flags: flags}.Write(b.t, b.device(host))
}

// overwrite changes the first sector of a device, as a mount does.
func (b *pair) overwrite(host string, sector []byte) {
	b.Helper()
	f, err := os.OpenFile(b.device(host), os.O_WRONLY, 0)
	b.Must(err)
	defer f.Close()
	_, err = f.WriteAt(sector, 0)
	b.Must(err)
}

func (b *pair) refused(host, why string, args ...string) {
	b.Helper()
	out, code := b.Srrctl(host, args...)
	b.Logf("srrctl %s\n%s", strings.Join(args, " "), out)
	if code == 0 || !strings.Contains(strings.Join(strings.Fields(out), " "), why) {
		b.Fatalf("exit %d; want a refusal with %q", code, why)
	}
}

// use compares the disk with want, and then writes single sectors, among them the last one.
func (b *pair) use(p *program, seed uint64) {
	b.Helper()
	got := make([]byte, 1<<20)
	for off := 0; off < drbdSize; off += len(got) {
		got = got[:min(len(got), drbdSize-off)]
		p.retry("read", func() error { _, err := p.client.ReadAt(got, int64(off)); return err })
		if p.client.Size() != drbdSize || !bytes.Equal(got, b.want[off:][:len(got)]) {
			b.Fatalf("the disk on %s has %d bytes, or other data at %d", p.host, p.client.Size(), off)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for i, off := 0, drbdSize-512; i < 50; i, off = i+1, random.IntN(drbdSize/512)*512 {
		sector := b.want[off:][:512]
		sector[random.IntN(512)]++
		p.retry("write", func() error { return p.client.WriteAt(sector, int64(off), true) })
	}
}

// TestFromDRBD: a DRBD resource becomes a mirror in place. Then each replica is changed while SRR does not run.
func TestFromDRBD(t *testing.T) {
	b := &pair{bed: newBed(t, 4*time.Second, ", metadata: {dir}/metadata"), t: t, want: make([]byte, drbdSize)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(b.want)
	adopt := []string{"mirror", "adopt", service}
	b.Eventually("both nodes have the service, and it says how to begin", func() bool {
		out, _ := b.Srrctl(first, "explain", service)
		return strings.Contains(out, "srrctl mirror adopt disk") && strings.Contains(out, second) && !strings.Contains(out, "mirror create")
	})
	b.leave(first, 1<<20, 0x100, 0, drbdtest.UpToDate)
	b.leave(second, 2<<20+512, 0x200, 0x100, drbdtest.UpToDate)
	b.refused(first, "its data are newer", append(adopt, "--yes", "--overwrite")...)
	b.refused(first, "--overwrite", "mirror", "create", service)
	b.leave(second, 2<<20+512, 0x100, 0, drbdtest.UpToDate)
	before := map[string][]byte{first: b.content(first), second: b.content(second)}

	b.command(first, adopt...)
	b.Logf("it runs after %v", b.Eventually("it runs", func() bool { return b.Holder(b.Ctx, service) == first }))
	p := b.program()
	b.use(p, 1)
	b.refused(first, "end the way back", "mirror", "grow", service)
	if s := b.superblock(first); s.Compare(b.superblock(second)) != drbd.Older {
		t.Fatalf("DRBD's metadata does not show the writes: %+v", s)
	}
	b.Must(os.Remove(b.Lab.Path(first, "disk", "metadata")))
	b.Eventually("the metadata file is written again", func() bool { _, err := os.Stat(b.Lab.Path(first, "disk", "metadata")); return err == nil })
	if !bytes.Equal(b.content(second), before[second]) {
		t.Fatal("the peer was changed before it was added")
	}
	b.command(first, "mirror", "add", service, second, "--wait")
	for host := range before {
		if s := b.superblock(host); !s.Retired() {
			t.Fatalf("DRBD's metadata on %s is not Inconsistent: %+v", host, s)
		}
	}

	b.Must(b.Lab.PowerOff(first))
	b.use(p, 2)
	b.overwrite(first, make([]byte, 512))
	b.Must(b.Lab.PowerOn(first))
	b.awaitReplicas("[UU]")
	b.stop(second)
	for host, was := range before {
		end := drbd.InternalAt(int64(len(was)))
		if now := b.content(host); !bytes.Equal(now[:drbdSize], b.want) || !bytes.Equal(now[drbdSize:end], was[drbdSize:end]) {
			t.Fatalf("%s has other data, or more of DRBD's metadata than the superblock was changed", host)
		}
	}

	b.want[0]++
	for host := range before {
		b.overwrite(host, b.want[:512])
	}
	b.Srrctl(first, "start", service)
	b.Eventually("no replica counts", func() bool {
		out, _ := b.Srrctl(first, "mirror", "accept", service, first)
		return strings.Count(out, "CHANGED OUTSIDE SRR") == 2 && strings.Contains(out, "--yes")
	})
	status, _ := b.Srrctl(first, "status")
	t.Log(status)
	b.command(first, "mirror", "accept", service, first, "--yes")
	b.use(p, 3)
}
