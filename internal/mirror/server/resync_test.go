package server

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"srr/internal/mirror"
)

// resyncing makes n1 resync after a primary was lost.
func resyncing(t *testing.T) *served {
	x := newServed(t)
	x.c.record.Clean = false
	x.want.Data, x.want.Resync = x.c.record.String(), 5
	x.want.Peers = map[string]netip.AddrPort{"n2": x.c.nodes["n2"].address, "n3": x.c.nodes["n3"].address}
	return x
}

func (x *served) untilResynced() {
	x.c.t.Helper()
	x.until("all replicas are good", func(s *State) bool {
		if s.Used != 0 || s.Serving != 0 || s.Busy {
			x.c.t.Fatalf("the disk counts as running: %+v", s)
		}
		return s.Resyncing == x.want.Resync && s.Asked == "" && s.Copies[1].Good && s.Copies[2].Good
	})
}

func (x *served) untilResyncHasEnded() {
	x.c.t.Helper()
	x.until("the resync has ended", func(s *State) bool { return s.Resyncing == 0 })
	if r, err := mirror.Parse(x.want.Data); err != nil || !r.Clean || r.MayStart("n2") != nil {
		x.c.t.Errorf("the voters have %s, %v", x.want.Data, err)
	}
}

// TestResyncWithoutFrontend: a node that cannot serve the disk still resyncs the others from its replica, also across a
// suspension.
func TestResyncWithoutFrontend(t *testing.T) {
	x := resyncing(t)
	x.want.Socket = x.path // no socket can be made there
	written := bytes.Repeat([]byte("only n1 "), 512)
	x.want.Resync = 0
	x.until("the replica is open", func(s *State) bool { return s.CanResync })
	own, _ := x.unit.replicaFor("m", "n1")
	hello := mirror.Hello{Mirror: "m", ID: "n1", Epoch: 4, Number: 1}
	if _, err := own.open(hello, func() {}); err != nil {
		t.Fatal(err)
	}
	if _, err := own.do(hello, &mirror.Op{Kind: mirror.Write, Length: int64(len(written)), Durable: true}, written); err != nil {
		t.Fatal(err)
	}
	x.want.Resync = 5
	x.untilResynced()
	if got, err := os.ReadFile(x.c.nodes["n3"].path); err != nil || !bytes.Contains(got, written) {
		t.Errorf("n3 lacks the write: %v", err)
	}
	x.want.Suspend = true
	x.untilResyncHasEnded()
	x.until("it is suspended", func(s *State) bool { return s.Suspended })
	x.want.Suspend = false
	x.untilResynced()
	x.want.Resync = 0
	x.untilResyncHasEnded()
}

// TestStartEndsResync: a start under a new lease does not wait for a resync whose lease is gone.
func TestStartEndsResync(t *testing.T) {
	x := resyncing(t)
	x.until("it asks the voters", func(s *State) bool { return s.Resyncing == 5 })
	x.want.Socket = filepath.Join(t.TempDir(), "disk.sock")
	x.want.Lease.Epoch, x.want.Serve, x.want.Attempt = 6, true, 1
	x.until("it can be used", func(s *State) bool { return s.Serving == 6 && s.Resyncing == 0 })
	x.stop()
}

// TestResyncOutlastsStarts: neither a start that fails nor one that is stopped again makes it start over.
func TestResyncOutlastsStarts(t *testing.T) {
	x := resyncing(t)
	peers := x.want.Peers
	x.want.Peers = nil // so that it cannot finish yet
	x.until("it resyncs", func(s *State) bool { return s.Resyncing == 5 })
	volume := x.unit.volume
	x.want.Socket, x.want.Serve, x.want.Attempt = x.path, true, 1
	x.until("the start has failed", func(s *State) bool { return s.Tried == 1 && s.Ended != "" && s.Used == 0 })
	x.stop()
	x.want.Socket, x.want.Serve, x.want.Attempt = filepath.Join(t.TempDir(), "disk.sock"), true, 2
	x.until("it can be used", func(s *State) bool { return s.Serving == 5 && s.Used == 5 && !s.Busy })
	x.stop()
	if _, err := os.Stat(x.want.Socket); err == nil || x.unit.volume != volume {
		t.Errorf("the socket stays, or the front was replaced: %v", err)
	}
	x.want.Peers = peers
	x.untilResynced()
	x.want.Resync = 0
	x.untilResyncHasEnded()
}
