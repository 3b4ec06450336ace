package history_test

import (
	"errors"
	"slices"
	"testing"

	"srr/internal/base/seedtest"
	"srr/internal/mirror/history"
)

// TestRepairMarksTheAffectedPoints, and no others, also if it is interrupted and repeated.
func TestRepairMarksTheAffectedPoints(t *testing.T) {
	for seed := range seedtest.Count(uint64(40)) {
		b := newBed(t, seed, 4)
		for i := range 6 {
			b.point()
			b.write(b.random.IntN(b.size), 100+i)
		}
		want := b.image()
		rot := []history.Extent{extent(b.random.IntN(b.size), 666)}
		b.must(errors.Join(b.host.Image.Write(rot), b.host.Image.Flush()))
		b.host.FailAfter(b.random.IntN(7))
		_ = b.Repair([]history.Extent{extent(0, want...)}) // it may fail
		b.host.LosePower()
		b.must(b.open())
		b.must(b.Repair([]history.Extent{extent(0, want...)}))
		if !slices.Equal(b.image(), want) {
			t.Fatalf("seed %d: the image has %v, want %v", seed, b.image(), want)
		}
		b.point()
		for _, p := range b.Points() {
			got, err := b.read(p.ID)
			b.must(err)
			if isWrong := !slices.Equal(got, b.model[p.ID]); p.Damaged != isWrong {
				t.Errorf("seed %d: the point %s has damaged %v, want %v", seed, p.ID, p.Damaged, isWrong)
			}
		}
	}
}

// TestRepairDestroysNoPoint: the corrupt side may be the source.
func TestRepairDestroysNoPoint(t *testing.T) {
	b, ids := threePoints(t)
	b.must(b.Repair([]history.Extent{extent(0, 666, 666, 666, 666)}))
	b.wantValid(ids...)
	if p := b.Points()[0]; !p.IsReadable() {
		t.Errorf("the first point is %+v, want it readable", p)
	}
	b.must(b.RollBack(ids[0]))
}
