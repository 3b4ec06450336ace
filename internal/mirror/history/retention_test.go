package history_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/mirror/history"
)

// follow commits a point at each interval, and prunes.
func (b *bed) follow(d, every, keep time.Duration) {
	for end := b.now.Add(d); b.now.Before(end); {
		b.now = b.now.Add(every)
		b.point()
		b.must(b.prune(keep))
	}
}

func TestRetention(t *testing.T) {
	const keep = 24 * time.Hour
	b := newBed(t, 0, 2)
	pinned := b.point()
	b.must(b.Pin(pinned, "operator"))
	b.follow(48*time.Hour, 25*time.Minute, keep)
	b.follow(70*time.Minute, 20*time.Second, keep)
	points := b.Points()
	if points[0].ID != pinned {
		t.Errorf("the oldest point is %s, want the pinned one", points[0].ID)
	}
	if age := b.now.Sub(points[1].Received); age < keep || age > keep+time.Hour {
		t.Errorf("the oldest point without a pin is %v old, want just over %v", age, keep)
	}
	for i, p := range points[2:] {
		before, most := points[i+1].Received, 90*time.Minute
		if b.now.Sub(before) < time.Hour {
			most = time.Minute
		}
		if gap := p.Received.Sub(before); gap > most {
			t.Errorf("a gap of %v before %v, want at most %v", gap, p.Received, most)
		}
	}
	if most := 24 + 60 + 4; len(points) > most {
		t.Errorf("%d points, want at most %d", len(points), most)
	}
	b.wantValid(b.ids()...)
}

// TestFloodDisplacesNoPoint: a source cannot make the points of earlier periods expire by sending many.
func TestFloodDisplacesNoPoint(t *testing.T) {
	b := newBed(t, 0, 2)
	b.follow(10*time.Hour, time.Hour, 24*time.Hour)
	before := b.ids()
	b.now = b.now.Add(time.Minute)
	b.follow(300*time.Millisecond, time.Millisecond, 24*time.Hour)
	if after := b.ids(); len(after) > len(before)+1 {
		t.Errorf("%d points after the flood, want at most %d", len(after), len(before)+1)
	}
	b.wantValid(before...)
}

// TestOutageExpiresNoPoint: the last point before an outage was the state of the disk until the next one.
func TestOutageExpiresNoPoint(t *testing.T) {
	b := newBed(t, 0, 2)
	before := b.point()
	b.follow(7*24*time.Hour, 7*24*time.Hour, time.Hour)
	if !slices.Contains(b.ids(), before) {
		t.Errorf("the points are %v, want also %s", b.ids(), before)
	}
}

// stateAt returns the last point before a time, or "".
func stateAt(points []history.Point, at time.Time) (id string) {
	for _, p := range points {
		if p.Received.Before(at) {
			id = p.ID
		}
	}
	return id
}

// TestEndOfEachPeriodIsKept, through bursts and quiet times, and whatever the clock of the source says.
func TestEndOfEachPeriodIsKept(t *testing.T) {
	const keep = 6 * time.Hour
	pauses := []time.Duration{time.Second, 20 * time.Second, 20 * time.Second, 3 * time.Minute, 20 * time.Minute, 2 * time.Hour}
	for seed := range seedtest.Count(uint64(10)) {
		b := newBed(t, seed, 1)
		var all []history.Point
		for range 80 {
			b.now = b.now.Add(time.Duration(b.random.Int64N(int64(pauses[b.random.IntN(len(pauses))]))))
			b.skew = time.Duration(b.random.IntN(200)-100) * time.Hour
			all = append(all, history.Point{ID: b.point(), Received: b.now})
			b.must(b.prune(keep))
			kept := b.Points()
			for period, span := range map[time.Duration]time.Duration{time.Minute: time.Hour, time.Hour: keep} {
				for end := b.now.Truncate(period); b.now.Sub(end) < span; end = end.Add(-period) {
					if got, want := stateAt(kept, end), stateAt(all, end); got != want {
						t.Fatalf("seed %d at %v: the point for %v is %q, want %q", seed, b.now, end, got, want)
					}
				}
			}
			if kept[0].ID != all[0].ID && b.now.Sub(kept[0].Received) < keep {
				t.Fatalf("seed %d at %v: the oldest point is from %v, want the history to cover %v", seed, b.now, kept[0].Received, keep)
			}
		}
		b.wantValid(b.ids()...)
	}
}

// TestReleasedPointsKeepTheirRule: of the points of 1.1.0, the first of each hour stays as well.
func TestReleasedPointsKeepTheirRule(t *testing.T) {
	b := newBed(t, 0, 1)
	var ids []string
	for range 6 {
		ids = append(ids, b.point())
		b.now = b.now.Add(20 * time.Minute)
	}
	b.host.Files.Catalog = bytes.ReplaceAll(b.host.Files.Catalog, []byte(`,"thinning":1`), nil)
	b.must(b.open())
	b.now = b.now.Add(3 * time.Hour)
	want := []string{ids[0], ids[2], ids[3], ids[5], b.point()}
	b.must(b.prune(24 * time.Hour))
	if !slices.Equal(b.ids(), want) {
		t.Errorf("the points are %v, want %v", b.ids(), want)
	}
}

func TestOnlyPointCanBeDropped(t *testing.T) {
	b := newBed(t, 0, 2)
	first, last := b.point(), b.point()
	if b.DropOnly(last) == nil {
		t.Fatal("the last of two points is removed, want a refusal")
	}
	b.write(0, 9)
	backup := b.host.Backup()
	b.host.Files.Full = true
	b.must(b.Drop(first))
	b.must(b.prune(time.Hour))
	b.must(b.DropOnly(last))
	if n := len(b.host.Files.Undo); n != 0 {
		t.Errorf("%d files are left, want none", n)
	}
	b.write(1, 9)
	b.host.RestoreFiles(backup)
	if b.open() == nil {
		t.Error("a catalog from before opens, want an error")
	}
}

// TestReplacedPointStandsForNoPeriod: no time selects it.
func TestReplacedPointStandsForNoPeriod(t *testing.T) {
	b := newBed(t, 0, 2)
	b.follow(3*time.Minute, time.Minute, time.Hour)
	last := b.point()
	b.write(1, 99)
	_, err := b.CommitReplaced(history.Point{ID: "00000000000000ff", Size: b.geometry().Size, Received: b.now})
	b.must(err)
	b.follow(2*time.Minute, time.Minute, time.Hour)
	if !slices.Contains(b.ids(), last) {
		t.Errorf("the points are %v, want also %s", b.ids(), last)
	}
}
