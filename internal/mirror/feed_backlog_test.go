package mirror_test

import (
	"maps"
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestRestartCostsTheChanges: a follower restarts within a round. What it has kept of that is compared, and not sent again.
func TestRestartCostsTheChanges(t *testing.T) {
	const changed = 256 * block
	for _, losesCache := range []bool{false, true} {
		b, d := followed(t, 256*mib)
		b.budget.SetRate(changed)
		for off := int64(0); off < b.geometry.Size; off += mib {
			b.write(off, block)
		}
		b.until(time.Minute, func() bool { return d.received > changed/2 })
		want := int64(changed)
		if losesCache {
			clear(d.blocks)
			want += d.received
		}
		d.restart(&mirror.Attachment{Zeroes: true})
		if d.received != want {
			t.Errorf("cache lost: %v: it has received %d bytes, want %d", losesCache, d.received, want)
		}
		if d.bytesRead > 3*changed {
			t.Errorf("cache lost: %v: %d bytes were read, want at most %d", losesCache, d.bytesRead, 3*changed)
		}
	}
}

// TestFollowersOwnChangesAreUndone: blocks that were written at the follower outside the feed get the content of the disk.
func TestFollowersOwnChangesAreUndone(t *testing.T) {
	_, d := followed(t, 8*mib)
	var a mirror.Attachment
	a.Blocks.Add(mib, block)
	d.blocks[mib] = 7
	d.restart(&a)
}

// TestZeroingIsNotRead: only the blocks that were written after a zeroing are read, and its parts of regions.
func TestZeroingIsNotRead(t *testing.T) {
	b, d := followed(t, 16*mib)
	b.fill()
	d.restart(&mirror.Attachment{Zeroes: true})
	d.bytesRead = 0
	b.ask(func(id uint64) { b.Zero(b.now, id, mib-block, 14*mib+2*block, false, false) })
	b.write(5*mib, block)
	d.awaitPoint(time.Minute)
	if d.bytesRead != 3*block {
		t.Errorf("%d bytes were read, want %d", d.bytesRead, 3*block)
	}
}

// TestPointWaitsForZeroing: a point has no zeroing that a failover could still lose without a trace.
func TestPointWaitsForZeroing(t *testing.T) {
	b := newNetwork(t).mirror(8*mib, "n1", "n2")
	d := b.follow()
	b.fill()
	d.restart(&mirror.Attachment{Zeroes: true})
	b.replicas["n2"].delay = 300 * time.Millisecond
	b.Zero(b.now, 1000, 0, mib, false, false)
	d.restart(&mirror.Attachment{Zeroes: true})
	if !maps.Equal(d.blocks, b.replicas["n2"].blocks) {
		t.Error("the point has a zeroing that the other replica lacks")
	}
}

// TestFirstCopyReadsOnlyData: it skips holes, and the start of the verifications' schedule causes no second comparison.
func TestFirstCopyReadsOnlyData(t *testing.T) {
	b, d := followed(t, 64*mib)
	b.record.Follower.Point = mirror.Point{}
	b.settings.VerifyEvery = time.Hour
	b.hold(mirror.All(b.geometry.Regions()))
	b.write(0, block)
	d.blocks[9*mib] = 7
	d.restart(&mirror.Attachment{Zeroes: true})
	b.run(time.Minute)
	if d.bytesRead != mib+block {
		t.Errorf("%d bytes were read, want one region and one block", d.bytesRead)
	}
}

// TestAuditBlamesOnlyTheFollower: neither a new write nor a corrupt block of the primary counts as corruption of the copy.
func TestAuditBlamesOnlyTheFollower(t *testing.T) {
	for _, nodes := range [][]string{{"n1", "n2"}, {"n1", "n2", "n3"}} {
		b := newNetwork(t).mirror(8*mib, nodes...)
		d := b.follow()
		b.replicas["n2"].delay = 100 * time.Millisecond
		b.replicas["n1"].blocks[7*mib] = 7
		d.blocks[2*mib] = 7
		b.write(0, block)
		b.Edit(b.now, func(r *mirror.Record) { _ = r.StartVerify(time.Unix(1e9, 0), "") })
		b.act()
		b.until(time.Minute, func() bool { return b.Feed().Unverified == 0 })
		d.awaitPoint(time.Minute)
		if got := b.Feed().Corrected; got != block {
			t.Errorf("%d replicas: %d bytes are reported, want one block", len(nodes), got)
		}
	}
}

func TestPointFollowsCorrectedClock(t *testing.T) {
	b, d := followed(t, 8*mib)
	for _, corrected := range []int64{2e9, 15e8} {
		b.SetWall(b.now, time.Unix(corrected, 0))
		d.awaitPoint(time.Minute)
		if late := b.Feed().Point.Time - corrected; late < 0 || late > 10 {
			t.Errorf("the point is %d s after the corrected time, want at most one interval", late)
		}
	}
}

// TestRestartRepeatsZeroing: a follower has acknowledged a zeroing, and is then restored from a snapshot without it.
func TestRestartRepeatsZeroing(t *testing.T) {
	b, d := followed(t, 8*mib)
	b.fill()
	d.restart(&mirror.Attachment{Zeroes: true})
	snapshot := maps.Clone(d.blocks)
	b.budget.SetRate(mib)
	b.ask(func(id uint64) { b.Zero(b.now, id, 0, mib, false, false) })
	b.write(4*mib, mib)
	b.until(time.Minute, func() bool { return d.blocks[0] == 0 })
	d.blocks = snapshot
	d.restart(&mirror.Attachment{Zeroes: true})
}

// TestInterruptedZeroingResumes: the connection ends while a zeroing that exceeds the window is only partly sent.
func TestInterruptedZeroingResumes(t *testing.T) {
	const size = 8192 * mib
	b, d := followed(t, size)
	b.write(size-block, block)
	d.restart(&mirror.Attachment{Zeroes: true})
	d.stopped = true
	b.ask(func(id uint64) { b.Zero(b.now, id, 0, size, false, false) })
	b.until(time.Minute, func() bool { return len(d.inbox) > 0 })
	d.stopped = false
	d.restart(nil)
}
