package mirror_test

import (
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestCommitTakesOneRoundTrip: but only while every write is flushed at once.
func TestCommitTakesOneRoundTrip(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
	if b.flush() == 0 {
		t.Error("the first flush is skipped, though an earlier process may have written")
	}
	var took time.Duration
	for range 5 {
		b.write(0, block)
		took = b.flush()
	}
	if took != 0 {
		t.Errorf("the flush of a lone writer takes %v", took)
	}
	b.write(0, block)
	b.write(block, block)
	if b.flush() == 0 {
		t.Error("a flush is skipped after a write that was not durable")
	}
	b.write(0, block)
	if b.flush() == 0 {
		t.Error("writes stay durable for a program that does not flush each")
	}
	b.End(b.now, mirror.ErrLease)
	b.Flush(b.now, 1)
	if a := b.Effects().Responses; len(a) != 1 || a[0].OK {
		t.Errorf("after the end a flush is answered with %+v", a)
	}
}

// TestZero: a long range takes few ops, none when it is repeated, and an absent replica gets it later.
func TestZero(t *testing.T) {
	b := newNetwork(t).mirror(64*gib, "n1", "n2", "n3").hold(nil)
	zero := func(allocate bool) int {
		had := b.replicas["n2"].ops[mirror.Zero]
		b.ask(func(id uint64) { b.Zero(b.now, id, block, 64*gib-block, allocate, true) })
		return b.replicas["n2"].ops[mirror.Zero] - had
	}
	for _, off := range []int64{0, block, 40 * gib} {
		b.write(off, block)
	}
	b.stall("n3", false)
	b.write(0, block)
	if first, again, allocating := zero(false), zero(false), zero(true); first > 80 || again != 1 || allocating < 64 {
		t.Errorf("%d ops, %d when it is repeated, and %d to allocate", first, again, allocating)
	}
	b.resume("n3")
	b.resynced("n3", 10*time.Second)
	if len(b.replicas["n3"].blocks) != 1 || len(b.replicas["n2"].blocks) != 1 {
		t.Errorf("the replicas have %v and %v", b.replicas["n2"].blocks, b.replicas["n3"].blocks)
	}
}

// TestZeroForOldVersion: an old replica is sent writes of zeros, in sizes that it accepts.
func TestZeroForOldVersion(t *testing.T) {
	d := newDisk(t)
	d.Connected(d.now, "n2", mirror.Welcome{})
	d.Zero(d.now, 1, 0, 8*region, false, false)
	for range 8 {
		d.answer("n1", 1)
		if op := d.sent["n2"][0]; op.Kind != mirror.Write || op.Request != 0 || op.Length != mirror.MaxPiece {
			t.Fatalf("it is sent %+v", op)
		}
		d.answer("n2", 1)
	}
	if a := d.Effects().Responses; len(a) != 1 || !a[0].OK {
		t.Errorf("the program gets %+v", a)
	}
}

// TestZeroPiecesStartSmall: how quickly ranges were freed says nothing about allocating them, or about the device of
// another replica. A long piece could look like a hung device there.
func TestZeroPiecesStartSmall(t *testing.T) {
	b := newNetwork(t).mirror(64*gib, "n1", "n2", "n3")
	b.record.Of("n3").Good, b.replicas["n3"].up = false, false
	b.hold(nil)
	pieces := func(off, length int64, allocate bool) int {
		had := b.replicas["n2"].ops[mirror.Zero]
		b.ask(func(id uint64) { b.Zero(b.now, id, off, length, allocate, false) })
		return b.replicas["n2"].ops[mirror.Zero] - had
	}
	pieces(0, 8*gib, false)
	if freeing, allocating := pieces(8*gib, gib, false), pieces(9*gib, gib, true); freeing != 1 || allocating < 10 {
		t.Errorf("a GiB is freed in %d pieces, and allocated in %d", freeing, allocating)
	}
	b.resume("n3")
	b.resynced("n3", time.Minute)
	if pieces(10*gib, gib, false) < 10 {
		t.Error("a replica that has joined is sent long pieces at once")
	}
}
