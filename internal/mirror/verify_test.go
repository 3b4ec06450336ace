package mirror_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror"
)

func (b *bed) verify(keep string) mirror.VerifyState {
	b.Helper()
	b.edit(mirror.Change{Verify: 1e9 + int64(b.now/time.Second), Keep: keep})
	return b.verified()
}

func (b *bed) verified() mirror.VerifyState {
	b.Helper()
	b.until(time.Hour, func() bool { return !b.record.Verify.Running() })
	return b.VerifyState(b.now)
}

// TestVerifyRepairsFromMajority: the primary, too. Three versions of a block are reported.
func TestVerifyRepairsFromMajority(t *testing.T) {
	b := newNetwork(t).mirror(64*mib, "n1", "n2", "n3").hold(nil)
	b.write(0, mib)
	want := maps.Clone(b.replicas["n1"].blocks)
	b.replicas["n1"].blocks[block], b.replicas["n2"].blocks[2*block], b.replicas["n3"].blocks[9*mib] = 70, 80, 90
	b.replicas["n1"].blocks[20*mib], b.replicas["n2"].blocks[20*mib] = 70, 80
	if s := b.verify(""); s.Repaired != 3 || s.Differing != 1 || !slices.Equal(s.Ranges, []mirror.Range{{Off: 20 * mib, Length: block}}) {
		t.Errorf("%+v", s)
	}
	if s := b.verify("n3"); s.Repaired != 1 || s.Differing != 0 || s.To-s.From != block {
		t.Errorf("with a replica to keep: %+v", s)
	}
	for node, r := range b.replicas {
		if !maps.Equal(r.blocks, want) {
			t.Errorf("%s has other data", node)
		}
	}
}

// TestVerifyContinues: it waits for a replica, survives its primary, and counts nothing twice.
func TestVerifyContinues(t *testing.T) {
	n := newNetwork(t)
	n.roundTrip = 500 * time.Millisecond
	b := n.mirror(2*gib, "n1", "n2").hold(nil)
	r := b.replicas["n2"]
	for i := range int64(128) {
		r.blocks[i*16*mib] = 7
	}
	b.edit(mirror.Change{Verify: 1e9})
	b.run(25 * time.Second)
	b.stall("n2", true)
	b.run(5 * time.Second)
	if !strings.Contains(b.VerifyState(b.now).Paused, "n2") {
		t.Errorf("without n2: %+v", b.VerifyState(b.now))
	}
	b.resume("n2")
	b.run(20 * time.Second)
	at := b.record.Verify.Next
	b.Leave(b.now)
	b.act()
	b.until(time.Minute, b.Left)
	r.compared = 0
	// The piece on which n2 has timed out was rewritten, with at most one of the differences.
	if s := b.hold(nil).verified(); at == 0 || at == s.To || r.compared > s.To-at || s.Differing != int64(len(r.blocks)) || s.Differing < 127 || len(s.Ranges) == 0 {
		t.Errorf("from %d on it has compared %d bytes: %+v", at, r.compared, s)
	}
}

// TestVerifySchedule: it counts from the first start, across primaries, and a cancelled run is not repeated at once.
func TestVerifySchedule(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2")
	b.settings.VerifyEvery = time.Hour
	b.hold(nil).run(40 * time.Minute)
	b.hold(nil)
	if took := b.until(time.Hour, b.record.Verify.Running); took < 20*time.Minute || took > 21*time.Minute {
		t.Errorf("it begins after %v", 40*time.Minute+took)
	}
	b.edit(mirror.Change{StopVerify: true})
	b.run(59 * time.Minute)
	if b.record.Verify.Ended != 0 || b.replicas["n2"].compared > mib {
		t.Errorf("after it was cancelled: %+v", b.record.Verify)
	}
	b.run(2 * time.Minute)
	if b.record.Verify.Ended == 0 {
		t.Errorf("an hour later: %+v", b.record.Verify)
	}
}

// TestStoppedVerifyKeepsDifferences: it has not shown that those of the last one are gone.
func TestStoppedVerifyKeepsDifferences(t *testing.T) {
	b := newNetwork(t).mirror(64*mib, "n1", "n2").hold(nil)
	b.replicas["n2"].blocks[60*mib] = 7
	b.verify("")
	for began := range int64(2) {
		b.edit(mirror.Change{Verify: 2e9 + began})
	}
	b.edit(mirror.Change{StopVerify: true})
	if b.record.Verify.Differing != 1 {
		t.Errorf("%+v", b.record.Verify)
	}
	if s := b.verify("n1"); s.Repaired != 1 || s.Differing+s.Earlier != 0 {
		t.Errorf("%+v", s)
	}
}

// TestDifferencesEndWithTheReplica: verify needs two replicas, so it could not end the alarm after a removal.
func TestDifferencesEndWithTheReplica(t *testing.T) {
	for _, change := range []mirror.Change{{Node: "n2", Remove: true}, {Node: "n2", ID: "new"}} {
		for nodes, want := range map[int]int64{2: 0, 3: 1} {
			b := newNetwork(t).mirror(64*mib, []string{"n1", "n2", "n3"}[:nodes]...).hold(nil)
			b.replicas["n1"].blocks[mib], b.replicas["n2"].blocks[mib] = 7, 8
			b.verify("")
			b.edit(change)
			b.run(time.Minute)
			if b.record.Verify.Differing != want || b.verified().Differing != want {
				t.Errorf("%d replicas, %+v: %+v", nodes, change, b.record.Verify)
			}
		}
	}
}

// TestFreshRange: the range added by a growth takes the primary's content, and is not reported as a difference.
func TestFreshRange(t *testing.T) {
	b := newNetwork(t).mirror(64*mib, "n1", "n2", "n3")
	b.record.Size = 32 * mib
	if b.record.Grow(64*mib) == nil {
		t.Error("a mirror of format 1 grows")
	}
	b.record.Upgrade()
	if b.record.Grow(mib) == nil || b.record.Grow(64*mib) != nil {
		t.Fatal("it shrinks, or does not grow")
	}
	b.replicas["n1"].blocks[40*mib], b.replicas["n2"].blocks[50*mib], b.replicas["n3"].blocks[50*mib] = 7, 8, 8
	if s := b.hold(nil).verify(""); s.Repaired+s.Differing != 0 || b.record.Fresh != 0 {
		t.Errorf("%+v, with %s", s, b.record.String())
	}
	if got := b.replicas["n3"].blocks; !maps.Equal(got, map[int64]uint64{40 * mib: 7}) {
		t.Errorf("n3 has %v", got)
	}
}

// TestRepairsArePaced: comparisons do not load the link, so their window says nothing about what it can carry.
func TestRepairsArePaced(t *testing.T) {
	n := newNetwork(t)
	n.rate = 4 * mib
	b := n.mirror(gib, "n1", "n2", "n3").hold(nil)
	r := b.replicas["n2"]
	for off := int64(512 * mib); off < 576*mib; off += block {
		r.blocks[off] = 7
	}
	if s := b.verify(""); s.Repaired != 64*mib/block || s.Differing != 0 || r.connection != 1 {
		t.Errorf("n2 has had %d connections: %+v", r.connection, s)
	}
}
