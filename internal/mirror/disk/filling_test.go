package disk

import (
	"bytes"
	"testing"

	"srr/internal/mirror"
)

// interruptedFill returns a device with the beginning of the copy "a", and a head that fits it.
func interruptedFill(t *testing.T) (Location, mirror.Head) {
	t.Helper()
	const size = 8 << 20
	path := file(t, header+size)
	f, err := BeginFill(path, "a", size, false)
	check(t, err)
	check(t, f.Close())
	writeOutside(t, path, blockOf(7), Offset(0))
	g, err := Plan(size)
	check(t, err)
	return Location{Device: path}, mirror.Head{Mirror: "m", ID: "r", Geometry: g}
}

func TestOnlyTheCompleteFillBecomesAReplica(t *testing.T) {
	l, h := interruptedFill(t)
	if l.Adopt(h, "a", false, MetaDisk{}) == nil {
		t.Fatal("an incomplete copy is adopted, want an error")
	}
	check(t, CompleteFill(l.Device, "a"))
	if l.Adopt(h, "b", false, MetaDisk{}) == nil {
		t.Fatal("another copy is adopted, want an error")
	}
	check(t, l.Adopt(h, "a", false, MetaDisk{}))
	if !bytes.HasPrefix(contentOf(t, l.Device)[header:], blockOf(7)) {
		t.Error("the data have changed, want those of the copy")
	}
	if _, err := l.Examine(false); err == nil {
		t.Error("the replica counts as empty, want an error")
	}
}

func TestCreateErasesAnInterruptedFill(t *testing.T) {
	l, h := interruptedFill(t)
	check(t, l.Create(h, false, MetaDisk{}))
	if !bytes.HasPrefix(contentOf(t, l.Device)[header:], blockOf(0)) {
		t.Error("the superblock of the copy remains, want zeros")
	}
}

func TestDeviceThatWasReusedAfterAFillIsNotEmpty(t *testing.T) {
	l, _ := interruptedFill(t)
	writeOutside(t, l.Device, blockOf(1), mirror.BlockSize) // where md has its superblock
	if _, err := l.Examine(false); mirror.CodeOf(err) != mirror.FaultOccupied {
		t.Errorf("got %v, want an occupied device", err)
	}
}
