package mirror_test

import (
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/mirror"
)

// TestResyncSendsWhatWasMissed: after a stall nothing else is even read. After a crash the recently written
// regions are compared. A third replica that is away for long changes neither amount that is sent.
func TestResyncSendsWhatWasMissed(t *testing.T) {
	for _, crash := range []bool{false, true} {
		b := newNetwork(t).mirror(1024*gib, "n1", "n2", "n3")
		b.replicas["n3"].up = false
		b.hold(nil)
		for i := range int64(300) {
			b.write(i*gib, 2*block)
		}
		b.stall("n2", crash)
		for i := range int64(100) {
			b.write((500+i)*gib, block)
		}
		b.resume("n2")
		b.resynced("n2", time.Minute)
		r, s, compared := b.replicas["n2"], b.Replicas(b.now)[1], int64(0)
		if crash {
			compared = 301 * mib
		}
		if r.received != 100*block || r.compared != compared || s.Sent != r.received || s.Missed != r.received || s.Done != s.Total {
			t.Errorf("crash %v: it has received %d bytes and compared %d; %+v", crash, r.received, r.compared, s)
		}
	}
}

// TestResyncAfterFailover: the new primary knows only the dirty bitmaps.
func TestResyncAfterFailover(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
	for i := range int64(200) {
		b.write(i*mib, 16*block)
	}
	n2 := b.replicas["n2"]
	n2.blocks[5*mib], n2.blocks[900*mib], n2.received = 1<<40, 1<<40, 0 // writes of the last primary
	n2.marks.Set(900)
	b.hold(nil).resynced("n2", time.Minute)
	if n2.received != 2*block {
		t.Errorf("it has received %d bytes", n2.received)
	}
}

// TestResyncResumes: whatever interrupts it, little is sent twice, and the progress does not start over.
func TestResyncResumes(t *testing.T) {
	for name, interrupt := range map[string]func(*bed){
		"stall":       func(b *bed) { b.stall("n2", false); b.run(3 * time.Second); b.resume("n2") },
		"crash":       func(b *bed) { b.stall("n2", true); b.run(3 * time.Second); b.resume("n2") },
		"new primary": func(b *bed) { b.hold(nil); b.replicas["n2"].received, b.replicas["n2"].compared = 0, 0 },
	} {
		n := newNetwork(t)
		n.budget.SetRate(4 * mib)
		b := n.mirror(256*mib, "n1", "n2").outdated().hold(nil)
		b.run(45 * time.Second)
		r, s := b.replicas["n2"], b.Replicas(b.now)[1]
		if left := 256*mib - r.received; !r.gate.Head().Resyncing || s.Left < 17*time.Second || s.Left > 21*time.Second || left > 80*mib {
			t.Fatalf("%s: after 45 s of 64, %d bytes are left: %+v", name, left, s)
		}
		interrupt(b)
		if now := b.Replicas(b.now)[1]; name == "stall" && now.Done < s.Done-mib { // a comparison that timed out is copied, too
			t.Errorf("%s: %d bytes were done, and now %d", name, s.Done, now.Done)
		}
		b.resynced("n2", time.Minute)
		if r.received > 82*mib || r.compared > 110*mib || r.gate.Head().Resyncing {
			t.Errorf("%s: it has received %d MiB, and compared %d", name, r.received/mib, r.compared/mib)
		}
	}
}

// TestRestoredReplicaResumes: it takes a current generation at once, so only its dirty bitmap can tell the next primary
// which regions it lacks.
func TestRestoredReplicaResumes(t *testing.T) {
	n := newNetwork(t)
	n.budget.SetRate(4 * mib)
	b := n.mirror(64*mib, "n1", "n2").outdated()
	clear(b.replicas["n2"].marks)
	b.record.Of("n2").Generation = 7
	b.hold(nil).run(5 * time.Second)
	if b.record.Of("n2").Full {
		t.Errorf("the next primary would start over: %s", b.record.String())
	}
	b.hold(nil).resynced("n2", time.Minute)
}

// TestZerosBehindWrite: a region is still zeros when the resync gets to it, but a write to it is queued.
func TestZerosBehindWrite(t *testing.T) {
	b := newNetwork(t).mirror(2*mib, "n1", "n2", "n3")
	b.record.Of("n2").Good, b.replicas["n2"].up, b.replicas["n2"].marks = false, false, mirror.DirtyBitmap{2}
	b.replicas["n3"].delay = time.Second
	b.hold(mirror.All(2))
	b.replicas["n2"].up = true
	b.connect("n2")
	b.Write(b.now, 100, mib-block, block, false)
	b.Write(b.now, 101, mib-block, 2*block, false)
	b.act()
	b.resynced("n2", time.Minute)
}

// TestEmptyMirror: known zeros are neither read nor sent, while applications write.
func TestEmptyMirror(t *testing.T) {
	b := newNetwork(t).mirror(16<<40, "n1", "n2")
	r := b.replicas["n2"]
	b.record.Of("n2").Good, r.marks, r.blocks[7<<40] = false, mirror.All(b.geometry.Regions()), 1<<40
	b.hold(mirror.All(b.geometry.Regions()))
	for i := range int64(100) {
		b.write(i*100*gib, block)
	}
	b.resynced("n2", 30*time.Second)
	if r.received > 200*block || r.compared > 110*b.geometry.Region {
		t.Errorf("it has received %d bytes, and compared %d", r.received, r.compared)
	}
}

// TestResyncYields: commits keep a good part of their rate, and the resync still makes progress. Without them
// it fills the link.
func TestResyncYields(t *testing.T) {
	for _, link := range []struct {
		rate      int64
		roundTrip time.Duration
	}{{120 * mib, 300 * time.Microsecond}, {12 * mib, 2 * time.Millisecond}, {120 * mib, 20 * time.Millisecond}} {
		n := newNetwork(t)
		n.rate, n.roundTrip = link.rate, link.roundTrip
		b := n.mirror(gib, "n1", "n2").outdated().hold(nil)
		r := b.replicas["n2"]
		b.run(2 * time.Second)
		if r.received < link.rate*2*7/10 {
			t.Errorf("%+v: %d bytes in 2 s without programs", link, r.received)
		}
		commits, began, had := 0, b.now, r.received
		for ; b.now < began+3*time.Second; commits++ {
			b.write(0, block)
			b.flush()
		}
		if normal := int(3 * time.Second / link.roundTrip); commits < normal*3/10 || r.received-had < link.rate {
			t.Errorf("%+v: %d commits instead of %d, and %d bytes in 3 s", link, commits, normal, r.received-had)
		}
	}
}

// TestSharedBudget: twenty mirrors resync over one slow link without a timeout, and together keep the rate limit.
func TestSharedBudget(t *testing.T) {
	for _, limit := range []int64{0, mib} {
		n := newNetwork(t)
		n.rate = 2 * mib
		n.budget.SetRate(limit)
		var beds []*bed
		for range 20 {
			beds = append(beds, n.mirror(4*mib, "n1", "n2").outdated().hold(nil))
		}
		began := n.now
		for _, b := range beds {
			b.resynced("n2", 2*time.Minute)
			if b.replicas["n2"].connection != 1 {
				t.Errorf("limit %d: a replica was disconnected", limit)
			}
		}
		if took, want := n.now-began, map[int64]time.Duration{0: 40 * time.Second, mib: 80 * time.Second}[limit]; took < want*95/100 || took > want*11/10 {
			t.Errorf("limit %d: it took %v, want %v", limit, took, want)
		}
	}
}

// TestBacklogIsExact: however many writes a replica has missed, nothing else is read.
func TestBacklogIsExact(t *testing.T) {
	seedtest.Long(t)
	const writes = 1<<17 + 50
	b := newNetwork(t).mirror(1024*gib, "n1", "n2").hold(nil)
	b.write(0, block)
	b.stall("n2", false)
	for i := range int64(writes) {
		b.write(i*mib, block)
	}
	b.resume("n2")
	b.resynced("n2", time.Hour)
	if r := b.replicas["n2"]; r.received != writes*block || r.compared != 0 {
		t.Errorf("it has received %d bytes, and compared %d", r.received, r.compared)
	}
}

// TestTimeout: writes wait as long as it is set to, and a replica that is only slow is named.
func TestTimeout(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2", "n3")
	b.settings.Timeout = 5 * time.Second
	b.hold(nil)
	b.replicas["n2"].delay = 3 * time.Second
	b.write(0, block)
	if b.Replicas(b.now)[1].Slow != 0 {
		t.Error("one late answer makes a replica slow")
	}
	b.write(0, block)
	if s := b.Replicas(b.now); !b.good("n2") || s[1].Slow < 3*time.Second || s[0].Slow+s[2].Slow != 0 {
		t.Errorf("%+v", s)
	}
	b.replicas["n2"].delay = 0
	b.run(time.Minute)
	if b.Replicas(b.now)[1].Slow != 0 {
		t.Error("it stays slow")
	}
	b.Configure(mirror.Settings{Timeout: time.Second})
	b.stall("n2", false)
	if took := b.write(0, block); took < time.Second || took > 1300*time.Millisecond {
		t.Errorf("a write has waited for %v", took)
	}
}

// TestNewReplicaOfOldPrimary: 1593725 records a new replica as mixed, and leaves it new. Once its dirty bitmap is being
// cleared, the primary has to keep its own dirty bits for it.
func TestNewReplicaOfOldPrimary(t *testing.T) {
	n := newNetwork(t)
	n.budget.SetRate(4 * mib)
	b := n.mirror(256*mib, "n1", "n2").outdated()
	b.record.Of("n2").New, b.record.Of("n2").Mixed = true, true
	b.hold(nil).run(45 * time.Second)
	b.stall("n2", false)
	b.write(0, block)
	b.run(time.Minute)
	b.replicas["n2"].up = true
	b.hold(nil).resynced("n2", 2*time.Minute)
}

// TestCopiesAfterComparisons: a long run of equal data must not open the window for more than a slow link carries.
func TestCopiesAfterComparisons(t *testing.T) {
	n := newNetwork(t)
	n.rate = 2 * mib
	b := n.mirror(gib, "n1", "n2")
	r := b.replicas["n2"]
	b.record.Of("n2").Good, r.marks = false, mirror.All(b.geometry.Regions())
	for off := int64(512 * mib); off < 544*mib; off += block {
		b.replicas["n1"].blocks[off] = 7
	}
	b.hold(nil).resynced("n2", time.Minute)
	if r.connection != 1 {
		t.Errorf("it has had %d connections", r.connection)
	}
}

// TestProgressBeyondSize: a resync that has to start over works off more than the disk has. It is not shown as
// complete before it is.
func TestProgressBeyondSize(t *testing.T) {
	n := newNetwork(t)
	n.budget.SetRate(4 * mib)
	b := n.mirror(64*mib, "n1", "n2").outdated().hold(nil)
	b.run(10 * time.Second)
	b.stall("n2", true)
	clear(b.replicas["n2"].blocks)
	b.resume("n2")
	b.run(10 * time.Second)
	if s := b.Replicas(b.now)[1]; !s.Joining || s.Total != 64*mib || s.Done < 32*mib || s.Done > 56*mib {
		t.Errorf("%+v", s)
	}
}
