package journal

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// spillRig is a state directory with a spill file, on a disk that can be full.
type spillRig struct {
	t         *testing.T
	dir       string
	spillPath string
	isFull    atomic.Bool
}

// newSpillRig returns a closed store that has saved a=1 and b=1, and has spilled a=2 and the deletion of b.
func newSpillRig(t *testing.T) *spillRig {
	r := &spillRig{t: t, dir: t.TempDir(), spillPath: filepath.Join(t.TempDir(), "spill")}
	s, _ := r.open()
	await(t, "the first batch", s.Put(batch("a", "1", "b", "1")))
	r.isFull.Store(true)
	s.Put(batch("a", "2", "b", ""))
	r.close(s)
	return r
}

func (r *spillRig) open() (*Store, State) {
	r.t.Helper()
	disk := &badDisk{fault: func(op string) error {
		if op == "write" && r.isFull.Load() {
			return syscall.ENOSPC
		}
		return nil
	}}
	s, found, err := OpenWithSpill(r.dir, r.spillPath, slog.New(slog.DiscardHandler), disk)
	if err != nil {
		r.t.Fatal(err)
	}
	return s, found
}

func (r *spillRig) close(s *Store) { _ = s.Close(r.t.Context()) } // It fails while the disk is full.

func wantValues(t *testing.T, found State, pairs ...string) {
	t.Helper()
	if diff := cmp.Diff(batch(pairs...), found.Values); diff != "" {
		t.Errorf("the values differ (-want +got):\n%s", diff)
	}
}

func TestSpilledStateSurvivesRestartsOnAFullDisk(t *testing.T) {
	r := newSpillRig(t)
	for range 2 {
		s, found := r.open()
		wantValues(t, found, "a", "2")
		r.close(s)
	}
}

func TestSpilledStateIsSavedWhenTheDiskHasRoom(t *testing.T) {
	r := newSpillRig(t)
	r.isFull.Store(false)
	s, _ := r.open()
	await(t, "the spilled state", s.Put(nil))
	mustClose(t, s)
	if _, err := os.Stat(r.spillPath); err == nil {
		t.Error("the spill file remains, want it removed")
	}
	s, found := mustOpen(t, r.dir)
	defer mustClose(t, s)
	wantValues(t, found, "a", "2")
}

func TestSpillIsIgnoredAfterAnotherVersionHasSaved(t *testing.T) {
	r := newSpillRig(t)
	older, _ := mustOpen(t, r.dir)
	await(t, "the batch of the older version", older.Put(batch("a", "3")))
	mustClose(t, older)
	s, found := r.open()
	defer r.close(s)
	wantValues(t, found, "a", "3", "b", "1")
}

func TestDamagedSpillIsIgnored(t *testing.T) {
	r := newSpillRig(t)
	if err := os.Truncate(r.spillPath, 20); err != nil {
		t.Fatal(err)
	}
	s, found := r.open()
	defer r.close(s)
	wantValues(t, found, "a", "1", "b", "1")
}

func TestBatchIsSpilledBeforeTheNextRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newSpillRig(t)
		s, _ := r.open()
		defer r.close(s)
		time.Sleep(time.Minute)
		durable := s.Put(batch("a", "3"))
		synctest.Wait()
		wantValues(t, State{Values: s.readSpill()}, "a", "3")
		select {
		case <-durable:
			t.Error("a spilled batch is acknowledged, want that only when it is durable")
		default:
		}
	})
}
