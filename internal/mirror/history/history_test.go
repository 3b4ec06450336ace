package history_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/mirror"
	"srr/internal/mirror/history"
	"srr/internal/mirror/history/historytest"
)

const (
	block = mirror.BlockSize
	piece = mirror.MaxPiece / block
)

// bed is a history with a plain model: a copy of the disk for each point.
type bed struct {
	*testing.T
	*history.History
	host   *historytest.Host
	random *rand.Rand
	size   int // in blocks
	now    time.Time
	skew   time.Duration // of the source's clock
	serial int
	model  map[string][]int
}

func newBed(t *testing.T, seed uint64, size int) *bed {
	b := &bed{T: t, random: rand.New(rand.NewPCG(seed, 1)), size: size, now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), model: map[string][]int{}}
	b.host = historytest.NewHost(b.random)
	b.must(history.Create(&b.host.Files, &b.host.Image, "image", nil))
	b.must(b.open())
	return b
}

func (b *bed) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b *bed) open() (err error) {
	b.History, err = history.Open(&b.host.Files, &b.host.Image, "image")
	return err
}

func (b *bed) geometry() mirror.Geometry {
	return mirror.Geometry{Size: int64(b.size) * block, Region: 16 * block}
}

func extent(at int, numbers ...int) history.Extent {
	return history.Extent{Off: int64(at) * block, Data: historytest.Blocks(numbers...)}
}

func (b *bed) write(at int, numbers ...int) {
	b.Helper()
	b.must(b.Write([]history.Extent{extent(at, numbers...)}))
}

func (b *bed) readAll(read func(p []byte, off int64) error) (numbers []int, err error) {
	data := make([]byte, min(b.size, piece)*block)
	for at := 0; at < b.size && err == nil; at += piece {
		p := data[:min(piece, b.size-at)*block]
		err = read(p, int64(at)*block)
		numbers = append(numbers, historytest.Numbers(p)...)
	}
	return numbers, err
}

func (b *bed) read(id string) ([]int, error) {
	return b.readAll(func(p []byte, off int64) error { return b.ReadAt(id, p, off) })
}

// image has zeros for unreadable blocks.
func (b *bed) image() []int {
	numbers, _ := b.readAll(func(p []byte, off int64) error {
		b.host.Image.Read([]history.Extent{{Off: off, Data: p}})
		return nil
	})
	return numbers
}

func (b *bed) tryCommit() (string, error) {
	b.serial++
	id := fmt.Sprintf("%016x", b.serial)
	b.model[id] = b.image()
	return b.Commit(history.Point{ID: id, Size: b.geometry().Size, Time: b.now.Add(b.skew), Received: b.now}, id)
}

// point changes the first block, and commits.
func (b *bed) point() string {
	b.Helper()
	b.write(0, b.serial+1)
	id, err := b.tryCommit()
	b.must(err)
	return id
}

func (b *bed) prune(keep time.Duration) (err error) {
	for more := true; more && err == nil; {
		more, err = b.Prune(keep)
	}
	return err
}

func (b *bed) wantValid(ids ...string) {
	b.Helper()
	for _, id := range ids {
		got, err := b.read(id)
		b.must(err)
		if !slices.Equal(got, b.model[id]) {
			b.Fatalf("the point %s has %v, want %v", id, got, b.model[id])
		}
	}
}

func (b *bed) ids() (ids []string) {
	for _, p := range b.Points() {
		ids = append(ids, p.ID)
	}
	return ids
}

func (b *bed) intact() (ids []string) {
	for _, p := range b.Points() {
		if !p.Damaged {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// randomExtents may overlap, cross chunks, and have zeros.
func (b *bed) randomExtents() []history.Extent {
	extents := make([]history.Extent, 1+b.random.IntN(4))
	for i := range extents {
		at := b.random.IntN(b.size)
		numbers := make([]int, 1+b.random.IntN(min(b.size-at, 1+b.random.IntN(100))))
		for j := range numbers {
			numbers[j] = b.random.IntN(4)
		}
		extents[i] = extent(at, numbers...)
	}
	return extents
}

func (b *bed) randomStep() error {
	ids := b.ids()
	step := b.random.IntN(10)
	switch {
	case step < 4:
		want, extents := b.image(), b.randomExtents()
		for _, e := range extents {
			copy(want[e.Off/block:], historytest.Numbers(e.Data))
		}
		err := b.Write(extents)
		if err == nil && !slices.Equal(b.image(), want) {
			b.Fatalf("the image has %v after a write, want %v", b.image(), want)
		}
		return err
	case step < 7 || ids == nil:
		_, err := b.tryCommit()
		return err
	}
	id := ids[b.random.IntN(len(ids))]
	switch step {
	case 7:
		return errors.Join(b.Drop(id), b.prune(time.Hour))
	case 8:
		if !slices.Contains(b.intact(), id) {
			return nil
		}
		err := b.RollBack(id)
		if errors.Is(err, history.ErrFull) {
			b.Fatalf("a rollback gives %v, want it to need no room", err)
		}
		if err == nil && !slices.Equal(b.image(), b.model[id]) {
			b.Fatalf("the image has %v after a rollback, want %v", b.image(), b.model[id])
		}
		return err
	}
	changed, err := b.Attach(id, b.geometry())
	for i, got := range b.image() {
		if err == nil && got != b.model[id][i] && !changed.Has(i/16) {
			b.Fatalf("block %d has changed since %s, and its region is not reported", i, id)
		}
	}
	return err
}

// TestAgainstModel: every point keeps its content through writes, merges, rollbacks, a full directory and crashes.
func TestAgainstModel(t *testing.T) {
	for seed := range seedtest.Count(uint64(10)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			b := newBed(t, seed, 5*64+7)
			for range 60 {
				b.now = b.now.Add(time.Minute)
				b.host.Files.Full = b.random.IntN(10) == 0
				if b.random.IntN(4) == 0 {
					b.host.FailAfter(1 + b.random.IntN(8))
				}
				err := b.randomStep()
				if errors.Is(err, historytest.ErrFailed) {
					b.host.LosePower()
					err = b.open()
					b.must(err)
					b.wantValid(b.intact()...)
				}
				if !errors.Is(err, history.ErrFull) {
					b.must(err)
				}
			}
			b.wantValid(b.intact()...)
		})
	}
}

// TestLargeMergeAndRollBack needs several steps for each.
func TestLargeMergeAndRollBack(t *testing.T) {
	b := newBed(t, 0, 9*piece)
	fill := func(n int) {
		var extents []history.Extent
		for at := 0; at < b.size; at += piece {
			extents = append(extents, extent(at, slices.Repeat([]int{n}, piece)...))
		}
		b.must(b.Write(extents))
	}
	fill(7)
	first, second := b.point(), b.point()
	fill(8)
	last := b.point()
	b.must(b.Drop(second))
	_, err := b.Prune(time.Hour)
	b.must(err)
	if n := len(b.Points()); n != 3 {
		t.Fatalf("%d points after one step of a large merge, want all 3", n)
	}
	b.must(b.prune(time.Hour))
	if want := []string{first, last}; !slices.Equal(b.ids(), want) {
		t.Fatalf("the points are %v, want %v", b.ids(), want)
	}
	b.must(b.RollBack(first))
	if !slices.Equal(b.image(), b.model[first]) {
		t.Error("the image differs from the point after a rollback")
	}
	b.wantValid(first, last)
}

// threePoints returns a bed in which each point has changed another block.
func threePoints(t *testing.T) (b *bed, ids []string) {
	b = newBed(t, 0, 4)
	b.write(0, 9, 9, 9, 9)
	for i := range 3 {
		b.write(i, i+1)
		id, err := b.tryCommit()
		b.must(err)
		ids = append(ids, id)
	}
	return b, ids
}

// TestRollBackWithoutRoom: a crash at any step leaves the point, and no wrong one. Following can continue as well.
func TestRollBackWithoutRoom(t *testing.T) {
	for step := range 8 {
		b, ids := threePoints(t)
		b.host.Files.Full = true
		b.host.FailAfter(step)
		if err := b.RollBack(ids[0]); !errors.Is(err, historytest.ErrFailed) {
			b.must(err)
		}
		b.host.LosePower()
		b.must(b.open())
		b.wantValid(append(b.intact(), ids[0])...)
		b.must(b.RollBack(ids[0]))
		if got := b.image(); !slices.Equal(got, b.model[ids[0]]) {
			t.Fatalf("step %d: the image has %v after the rollback, want %v", step, got, b.model[ids[0]])
		}
		changed, err := b.Attach(ids[2], b.geometry())
		b.must(err)
		if !changed.Has(0) {
			t.Errorf("step %d: nothing has changed since an abandoned point, want all", step)
		}
		id, err := b.tryCommit()
		b.must(err)
		b.wantValid(ids[0], id)
	}
}

// TestFailingRollBackAbandonsNothing: the later points are all that is left if the wanted one has a damaged block.
func TestFailingRollBackAbandonsNothing(t *testing.T) {
	b := newBed(t, 0, 9*piece)
	b.write(b.size-1, 5)
	first := b.point()
	for at := 0; at < b.size; at += piece {
		b.write(at, slices.Repeat([]int{7}, piece)...)
	}
	last := b.point()
	b.host.Files.Full = true
	file := b.host.Files.Undo[first+".undo"]
	file[len(file)-100] ^= 1
	if err := b.RollBack(first); !errors.Is(err, history.ErrDamaged) {
		t.Errorf("the rollback gives %v, want ErrDamaged", err)
	}
	b.wantValid(last)
}

// TestUnreadableUndoFile: an I/O error in an earlier file neither holds up the following nor marks a point.
func TestUnreadableUndoFile(t *testing.T) {
	b, ids := threePoints(t)
	b.must(b.open())
	b.host.Files.Bad = ids[1] + ".undo"
	b.must(b.Drop(ids[1]))
	if err := b.prune(time.Hour); !errors.Is(err, history.ErrUnreadable) {
		t.Errorf("the merge gives %v, want ErrUnreadable", err)
	}
	changed, err := b.Attach(ids[1], b.geometry())
	b.must(err)
	if !changed.Has(0) {
		t.Error("nothing has changed since an unreadable point, want all")
	}
	b.wantValid(b.point())
	b.host.Files.Bad = ""
	b.wantValid(b.ids()...)
}

var damages = map[string]func(files map[string][]byte, name string){
	"missing":        func(files map[string][]byte, name string) { delete(files, name) },
	"truncated":      func(files map[string][]byte, name string) { files[name] = files[name][:len(files[name])-1] },
	"empty":          func(files map[string][]byte, name string) { files[name] = nil },
	"damaged header": func(files map[string][]byte, name string) { files[name][9] ^= 1 },
}

// TestDamagedUndoFile: it costs its point and the earlier ones, and following continues.
func TestDamagedUndoFile(t *testing.T) {
	for name, damage := range damages {
		for victim := range 4 {
			t.Run(fmt.Sprint(name, victim), func(t *testing.T) {
				b := newBed(t, 0, 4)
				ids := []string{b.point(), b.point(), b.point(), b.point()}
				b.write(0, 99)
				damage(b.host.Files.Undo, ids[victim]+".undo")
				b.must(b.open())
				for _, id := range ids[:victim+1] {
					if _, err := b.read(id); !errors.Is(err, history.ErrDamaged) {
						t.Errorf("reading %s gives %v, want ErrDamaged", id, err)
					}
				}
				if err := b.RollBack(ids[0]); !errors.Is(err, history.ErrDamaged) {
					t.Errorf("a rollback gives %v, want ErrDamaged", err)
				}
				changed, err := b.Attach(ids[0], b.geometry())
				b.must(err)
				if changed.Count() != b.geometry().Regions() {
					t.Errorf("the regions since a damaged point are %b, want all", changed)
				}
				b.wantValid(ids[victim+1:]...)
				b.must(b.Drop(ids[3])) // Attach has pinned it.
				b.now = b.now.Add(2 * time.Hour)
				b.point()
				b.now = b.now.Add(2 * time.Hour)
				kept := []string{b.ids()[4], b.point()}
				b.must(b.prune(time.Hour))
				if !slices.Equal(b.ids(), kept) {
					t.Errorf("the points are %v after the damaged ones have expired, want %v", b.ids(), kept)
				}
				b.wantValid(kept...)
			})
		}
	}
}

// TestDamagedBlock: a wrong block in an undo file, or one that the image had lost, is an error and never data, also after a merge.
func TestDamagedBlock(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		b := newBed(t, 0, 4)
		b.write(1, 5, 6)
		first, second := b.point(), b.point()
		b.host.Image.Bad[2*block] = isLost
		b.write(1, 7, 8)
		b.point()
		if file := b.host.Files.Undo[second+".undo"]; !isLost {
			file[block+100] ^= 1
		}
		b.must(b.Drop(second))
		b.must(b.prune(time.Hour))
		data := make([]byte, block)
		if err := b.ReadAt(first, data, 2*block); !errors.Is(err, history.ErrDamaged) {
			t.Errorf("lost %v: reading the block gives %v, want ErrDamaged", isLost, err)
		}
		b.must(b.ReadAt(first, data, block))
		if got := historytest.Numbers(data)[0]; got != 5 {
			t.Errorf("lost %v: its neighbor has %d, want 5", isLost, got)
		}
	}
}

func TestRestoredAlone(t *testing.T) {
	for name, restore := range map[string]func(*historytest.Host, *historytest.Backup){
		"image": (*historytest.Host).RestoreImage, "directory": (*historytest.Host).RestoreFiles,
	} {
		b := newBed(t, 0, 4)
		b.point()
		backup := b.host.Backup()
		b.write(1, 9)
		restore(b.host, backup)
		if b.open() == nil {
			t.Errorf("the history opens with a restored %s, want an error", name)
		}
	}
}

// TestKillAndThenPowerFailure: the catalog that a killed process has left may not be durable yet.
func TestKillAndThenPowerFailure(t *testing.T) {
	for seed := range seedtest.Count(uint64(100)) {
		b := newBed(t, seed, 2)
		id := b.point()
		b.write(0, 7)
		b.host.FailAfter(1 + b.random.IntN(3))
		if err := b.Write([]history.Extent{extent(1, 8)}); !errors.Is(err, historytest.ErrFailed) {
			t.Fatalf("seed %d: the write gives %v, want the planned failure", seed, err)
		}
		b.host.Recover()
		b.must(b.open())
		b.write(1, 8)
		b.host.LosePower()
		b.must(b.open())
		b.wantValid(id)
	}
}
