package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func open(t *testing.T, file string) *os.File {
	t.Helper()
	f, err := os.OpenFile(file, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestLostRecords(t *testing.T) {
	file := filepath.Join(t.TempDir(), "records")
	f := open(t, file)
	for _, i := range []int{0, 2, 3} {
		if err := writeRecord(f, i); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := f.WriteAt([]byte("x"), 3*recordSize-1); err != nil {
		t.Fatal(err)
	}
	lost, err := lostRecords(file, 6)
	if want := []int{1, 2, 4, 5}; err != nil || !slices.Equal(lost, want) {
		t.Errorf("lost %v, %v; want the hole, the damaged record and those past the end: %v", lost, err, want)
	}
}

func TestContendDetectsLostLock(t *testing.T) {
	file := filepath.Join(t.TempDir(), "records")
	holder, rival := open(t, file), open(t, file)
	for _, step := range []struct {
		lock int16
		want string
	}{{unix.F_WRLCK, "refused"}, {unix.F_UNLCK, "lock-lost"}, {unix.F_WRLCK, "refused"}} {
		if err := setLock(holder, step.lock); err != nil {
			t.Fatal(err)
		}
		if got := contend(rival); got != step.want {
			t.Errorf("%s, want %s", got, step.want)
		}
	}
}
