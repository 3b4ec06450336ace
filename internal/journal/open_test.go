package journal

import (
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// syncSpy counts the fsync calls on an existing file, and answers them with err.
type syncSpy struct {
	OSDisk
	File
	syncs int
	err   error
}

func (d *syncSpy) Append(path string) (f File, err error) {
	d.File, err = d.OSDisk.Append(path)
	return d, err
}

func (d *syncSpy) Sync() error {
	d.syncs++
	return d.err
}

// TestOpenSyncs: what Open finds is durable before anything is acknowledged, by fsync or by a rewrite.
func TestOpenSyncs(t *testing.T) {
	for _, fault := range []error{nil, syscall.EIO} {
		dir := t.TempDir()
		s, _ := mustOpen(t, dir)
		await(t, "a batch", s.Put(batch("a", `1`)))
		mustClose(t, s)
		before, _ := os.Stat(filepath.Join(dir, fileName))
		d := &syncSpy{err: fault}
		s, _, err := Open(dir, slog.New(slog.DiscardHandler), d)
		if err != nil {
			t.Fatal(err)
		}
		await(t, "an empty batch", s.Put(nil))
		after, _ := os.Stat(filepath.Join(dir, fileName))
		if rewritten := !os.SameFile(before, after); d.syncs != 1 || rewritten != (fault != nil) {
			t.Errorf("fsync answers %v: %d calls, rewritten: %v", fault, d.syncs, rewritten)
		}
		mustClose(t, s)
	}
}

// slowRewrite fails the fsync of Open, and holds the rewrite that follows.
type slowRewrite struct {
	syncSpy
	began, proceed chan struct{}
}

func (d *slowRewrite) Create(path string) (File, error) {
	close(d.began)
	<-d.proceed
	return d.OSDisk.Create(path)
}

// TestEmptyBatchWaitsForTheWriter: a voter uses an empty batch to learn when the state that it has read is durable.
func TestEmptyBatchWaitsForTheWriter(t *testing.T) {
	dir := t.TempDir()
	s, _ := mustOpen(t, dir)
	await(t, "a batch", s.Put(batch("a", `1`)))
	mustClose(t, s)
	d := &slowRewrite{syncSpy{err: syscall.EIO}, make(chan struct{}), make(chan struct{})}
	s, _, err := Open(dir, slog.New(slog.DiscardHandler), d)
	if err != nil {
		t.Fatal(err)
	}
	<-d.began
	durable := s.Put(nil)
	select {
	case <-durable:
		t.Error("durable before the rewrite")
	default:
	}
	close(d.proceed)
	await(t, "an empty batch", durable)
	mustClose(t, s)
}
