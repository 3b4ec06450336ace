package mirror_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/mirror"
)

// distant is the follower of a bed.
type distant struct {
	bed       *bed
	blocks    map[int64]uint64            // as in replica
	reads     map[uint64]map[int64]uint64 // the data of the Reads that have not been answered
	inbox     []mirror.FeedOp
	stopped   bool
	received  int64
	bytesRead int64 // by the primary
	points    int
	final     string // of the last point
	held      int64  // the bytes of reads
	mostHeld  int64
	// The Reads in flight.
	reading, mostReading int
}

// followed returns a mirror with one replica, and a follower that has a point.
func followed(t *testing.T, size int64) (*bed, *distant) {
	b := newNetwork(t).mirror(size, "n1")
	return b, b.follow()
}

// follow starts a primary with a follower.
func (b *bed) follow() *distant {
	b.follower = &distant{bed: b, blocks: map[int64]uint64{}, reads: map[uint64]map[int64]uint64{}}
	b.record.Follower = mirror.Follower{Key: "key", Point: mirror.Point{ID: "first"}}
	b.hold(nil)
	b.follower.connect()
	return b.follower
}

// connect begins a session in which the follower has no changes of its own, and waits for a point.
func (d *distant) connect() {
	b := d.bed
	if err := b.FollowerConnected(b.now, "key", mirror.NewDirtyBitmap(b.geometry.Regions())); err != nil {
		b.Fatal(err)
	}
	b.act()
	d.awaitPoint(10 * time.Second)
}

// restart loses the messages in flight, attaches again, and waits for a point.
func (d *distant) restart(a *mirror.Attachment) {
	b := d.bed
	b.Helper()
	b.FollowerDisconnected(b.now)
	d.inbox = nil
	if err := b.FollowerAttached(b.now, "key", a); err != nil {
		b.Fatal(err)
	}
	b.act()
	d.awaitPoint(10 * time.Second)
}

// read performs a Read of the local replica.
func (d *distant) read(op *mirror.Op) []mirror.Sum {
	from := d.bed.replicas["n1"].blocks
	d.reading--
	d.bytesRead += op.Length
	if op.Summed {
		return sumsOf(from, op)
	}
	d.reads[op.Number] = map[int64]uint64{}
	for off := op.Off; off < op.Off+op.Length; off += block {
		d.reads[op.Number][off] = from[off]
	}
	d.held += op.Length
	d.mostHeld = max(d.mostHeld, d.held)
	return nil
}

func sumsOf(blocks map[int64]uint64, op *mirror.Op) []mirror.Sum {
	sums := make([]mirror.Sum, op.Length/block)
	for i := range sums {
		binary.BigEndian.PutUint64(sums[i][:], blocks[op.Off+int64(i)*block])
	}
	return sums
}

func (d *distant) receive(out *mirror.Effects) {
	for _, s := range out.Sends {
		if s.Op.Kind == mirror.Read {
			d.reading++
			d.mostReading = max(d.mostReading, d.reading)
		}
	}
	if len(out.Feed) > 0 {
		d.inbox = append(d.inbox, out.Feed...)
		d.bed.at(d.bed.now+40*time.Millisecond, d.answer)
	}
}

func (d *distant) answer() {
	b, inbox := d.bed, d.inbox
	if d.stopped {
		return
	}
	d.inbox = nil
	for _, op := range inbox {
		a := mirror.FeedResponse{Number: op.Number}
		switch op.Kind {
		case mirror.Resync:
			maps.Copy(d.blocks, d.reads[op.Number])
			delete(d.reads, op.Number)
			d.held -= op.Length
			d.received += op.Length
		case mirror.Zero:
			maps.DeleteFunc(d.blocks, func(off int64, _ uint64) bool { return off >= op.Off && off < op.Off+op.Length })
		case mirror.Compare:
			a.Sums = sumsOf(d.blocks, &op.Op)
		case mirror.Commit:
			maps.DeleteFunc(d.blocks, func(_ int64, n uint64) bool { return n == 0 })
			d.points++
			d.final = op.Final
			a.Point = fmt.Sprintf("%016x", d.points)
		}
		if err := b.FollowerResponded(b.now, a); err != nil {
			b.Fatal(err)
		}
	}
	b.act()
}

// awaitPoint waits for the next point, which has to have the present content of the disk.
func (d *distant) awaitPoint(limit time.Duration) time.Duration {
	b, before := d.bed, d.points
	b.Helper()
	took := b.until(limit, func() bool { return d.points > before })
	if !maps.Equal(d.blocks, b.replicas["n1"].blocks) {
		b.Error("the point differs from the disk")
	}
	return took
}

func (b *bed) fill() {
	for off := int64(0); off < b.geometry.Size; off += mib {
		b.write(off, mib)
	}
}

// TestFeedMemoryIsBounded: writes to a round that a stopped follower holds up neither wait nor use more than 64 MiB.
func TestFeedMemoryIsBounded(t *testing.T) {
	b, d := followed(t, 128*mib)
	b.fill()
	d.stopped = true
	b.run(mirror.DefaultEvery + time.Second)
	if d.mostHeld > mirror.FeedWindow+mirror.MaxPiece {
		t.Errorf("%d bytes were read ahead, want about %d", d.mostHeld, mirror.FeedWindow)
	}
	began := b.now
	b.fill()
	if took := b.now - began; took > 100*time.Millisecond {
		t.Errorf("the writes took %v, want no wait for the follower", took)
	}
	if d.mostHeld < 60*mib || d.mostHeld > 64*mib {
		t.Errorf("%d bytes were saved, want nearly 64 MiB", d.mostHeld)
	}
	d.stopped = false
	d.answer()
	d.awaitPoint(time.Minute)
}

// TestSavingReadsAreBounded: large writes over a round of scattered blocks do not flood the local replica with reads.
func TestSavingReadsAreBounded(t *testing.T) {
	b, d := followed(t, 16*mib)
	for off := int64(0); off < b.geometry.Size; off += 2 * block {
		b.write(off, block)
	}
	b.until(time.Minute, func() bool { return d.reading > 0 })
	b.ask(func(id uint64) {
		for i := range uint64(16) {
			b.Write(b.now, id+i, int64(15-i)*mib, mib, false)
		}
		b.request += 16
	})
	if d.mostReading > 512 {
		t.Errorf("%d reads were in flight, want at most 512", d.mostReading)
	}
	d.awaitPoint(time.Minute)
}

// TestNewTokenForgetsTimeOfPoint: the point of a previous follower has no age until the present one confirms it.
func TestNewTokenForgetsTimeOfPoint(t *testing.T) {
	b, d := followed(t, 8*mib)
	b.run(time.Minute)
	b.edit(mirror.Change{Follower: mirror.FollowerChange{Key: "token", Expires: 9}})
	b.edit(mirror.Change{Follower: mirror.FollowerChange{Key: "key"}})
	d.inbox = nil
	b.run(time.Minute)
	if got := b.record.Follower.Point; got != (mirror.Point{ID: got.ID}) || got.ID == "" {
		t.Errorf("the recorded point is %+v, want only its ID", got)
	}
	if got := b.Feed().Point; got.Time != 0 {
		t.Errorf("the primary shows the point %+v, want no time", got)
	}
	d.connect()
	b.run(time.Minute)
	if got := b.record.Follower.Point; got.Time == 0 {
		t.Errorf("the recorded point is %+v after a confirmation, want a time", got)
	}
}

func TestFeedKeepsRateLimit(t *testing.T) {
	b, d := followed(t, 32*mib)
	b.budget.SetRate(2 * mib)
	b.fill()
	b.until(time.Minute, func() bool { return d.received > 0 })
	if took := d.awaitPoint(time.Minute); took < 15*time.Second || took > 18*time.Second {
		t.Errorf("32 MiB at 2 MiB/s took %v, want about 16 s", took)
	}
}

// TestFeedBacklogIsExact: however many writes a follower has missed, nothing else is read.
func TestFeedBacklogIsExact(t *testing.T) {
	seedtest.Long(t)
	const chunk, chunks = 64 * block, 1<<17 + 64
	b, d := followed(t, chunks*chunk)
	b.FollowerDisconnected(b.now)
	for i := range int64(chunks) {
		b.write(i*chunk, block)
	}
	if err := b.FollowerConnected(b.now, "key", nil); err != nil {
		t.Fatal(err)
	}
	b.act()
	d.awaitPoint(10 * time.Minute)
	if d.bytesRead != chunks*block {
		t.Errorf("%d bytes were read, want %d", d.bytesRead, chunks*block)
	}
	if d.mostReading > 64 {
		t.Errorf("%d small reads were in flight, want at most 64", d.mostReading)
	}
}

// TestFeedAfterLargeZeroing: a zeroing spoils the round that it overlaps, and the next point has it.
func TestFeedAfterLargeZeroing(t *testing.T) {
	b, d := followed(t, 64*mib)
	b.fill()
	b.until(time.Minute, func() bool { return d.received > 0 })
	b.ask(func(id uint64) { b.Zero(b.now, id, 0, 64*mib, false, false) })
	d.awaitPoint(time.Minute)
}

// TestFinalPointHasEveryWrite: the round that is running when the application stops is not the final one.
func TestFinalPointHasEveryWrite(t *testing.T) {
	b, d := followed(t, 32*mib)
	b.fill()
	b.until(time.Minute, func() bool { return d.received > 0 })
	b.write(0, block)
	b.SetFinal(b.now, "stop")
	b.act()
	b.until(time.Second, func() bool { return d.final == "stop" })
	if !maps.Equal(d.blocks, b.replicas["n1"].blocks) {
		t.Error("the final point differs from the disk")
	}
}

// TestOfferOutlivesPoint: the follower is revoked and admitted again before it answers an offer.
func TestOfferOutlivesPoint(t *testing.T) {
	b, d := followed(t, 8*mib)
	if _, _, err := b.OfferFeed(b.now); err != nil {
		t.Fatal(err)
	}
	b.write(0, block)
	b.edit(mirror.Change{Follower: mirror.FollowerChange{Remove: true}})
	b.run(time.Minute)
	b.edit(mirror.Change{Follower: mirror.FollowerChange{Key: "key"}})
	d.connect()
}

// TestFeedComparesGrownRange: a point from before a growth was in sync may have the new range of another replica.
func TestFeedComparesGrownRange(t *testing.T) {
	b := newNetwork(t).mirror(8*mib, "n1", "n2")
	b.record.Fresh = 4 * mib
	b.replicas["n2"].delay = time.Second // The new range stays unequal for a while.
	d := b.follow()
	point := b.Feed().Point
	if point.Fresh != 4*mib {
		t.Fatalf("the point is %+v, want the start of the new range in it", point)
	}
	b.record.Fresh = 0
	b.record.Follower.Point = point
	b.replicas["n1"].blocks[6*mib] = 7
	b.hold(nil)
	d.connect()
}
