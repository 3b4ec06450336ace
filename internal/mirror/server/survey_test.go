package server

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/drbd/drbdtest"
	"srr/internal/mirror/nbd/nbdtest"
)

// TestAdoptDevice: a unit serves a DRBD backing device in place. After a change outside SRR it waits for an operator.
func TestAdoptDevice(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	w, dir := &x.want, t.TempDir()
	w.Data, w.Device, w.Metadata, w.Socket = "", filepath.Join(dir, "device"), filepath.Join(dir, "metadata"), filepath.Join(dir, "socket")
	want := bytes.Repeat([]byte("data"), adoptedSize/4)
	x.c.check(os.WriteFile(w.Device, append(bytes.Clone(want), make([]byte, 1<<20)...), 0o600))
	drbdtest.Metadata{Format: "v08", Index: "internal", Size: adoptedSize, Current: 0x100, Flags: drbdtest.UpToDate}.Write(t, w.Device)
	x.unit.apply(x.name, x.identity, w)
	c, err := x.unit.survey(&Request{Primary: true})
	x.c.check(err)
	r := mirror.Record{Mirror: "m", Adopted: c.Fingerprint, Copies: []mirror.Replica{{Node: "n1", ID: "a", Good: true, New: true}}}
	r.Externalize(c.Size(), c.Sector)
	w.Data = r.String()
	use := func() {
		w.Serve, w.Attempt = true, w.Attempt+1
		x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
		client, err := nbdtest.Dial(w.Socket, "disk")
		x.c.check(err)
		got := make([]byte, client.Size())
		if _, err := client.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Errorf("the disk has %d bytes, or other data: %v", len(got), err)
		}
		want[adoptedSize-1]++
		x.c.check(client.WriteAt(want[adoptedSize-512:], adoptedSize-512, true))
		client.Cut()
		x.stop()
	}
	use()

	want[0]++
	f, err := os.OpenFile(w.Device, os.O_WRONLY, 0)
	x.c.check(err)
	defer f.Close()
	_, err = f.Write(want[:1])
	x.c.check(err)
	w.Serve, w.Attempt = true, w.Attempt+1
	x.until("it is stale", func(s *State) bool { return s.ProblemCode == mirror.FaultStale && s.Serving == 0 })
	h, err := w.location().ReadHead()
	x.c.check(err)
	r, err = mirror.Parse(w.Data)
	x.c.check(err)
	r.Demote("n1", h.Generation)
	x.c.check(r.Accept("n1", time.Now()))
	w.Data, w.Lease.Epoch = r.String(), w.Lease.Epoch+1
	use()
	if h, err := w.location().ReadHead(); err != nil || h.Suspect != "" || h.Generation == 0 {
		t.Errorf("after it was accepted: %+v, %v", h, err)
	}
}
