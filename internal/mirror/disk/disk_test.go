package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/mirror"
)

func file(t *testing.T, size int64) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "copy")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	return path
}

func create(t *testing.T, path string) mirror.Head {
	t.Helper()
	size, err := Examine(path, false)
	if err != nil {
		t.Fatal(err)
	}
	g, err := Plan(size)
	if err != nil {
		t.Fatal(err)
	}
	h := mirror.Head{Mirror: "m", ID: "c", Geometry: g, Epoch: 3, Boot: "b"}
	if err := Create(path, h, false); err != nil {
		t.Fatal(err)
	}
	return h
}

func open1(t *testing.T, path string) *Disk {
	t.Helper()
	d, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

func TestOpenWaitsForAClaimThatIsBeingReleased(t *testing.T) {
	path := file(t, 9<<20)
	synctest.Test(t, func(t *testing.T) {
		former, _, err := open(path)
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(50*time.Millisecond, func() { former.Close() })
		f, _, err := open(path)
		if err != nil {
			t.Fatalf("%v, want the file once the former claim is released", err)
		}
		f.Close()
	})
}

// TestRemembers: header, bitmap and data persist after the device is closed, and a torn head falls back to the previous
// one.
func TestRemembers(t *testing.T) {
	path := file(t, 9<<20+512)
	h := create(t, path)
	d := open1(t, path)
	if d.Head() != h || d.Bitmap().Count() != 8 {
		t.Fatalf("%+v, %d marks", d.Head(), d.Bitmap().Count())
	}
	d.Clear(mirror.All(8))
	data := Aligned(2 * mirror.BlockSize)
	copy(data, "ledger")
	if err := d.WriteAt(data, 3<<20-mirror.BlockSize, false); err != nil {
		t.Fatal(err)
	}
	h.Epoch = 4
	if err := d.SaveHead(h); err != nil {
		t.Fatal(err)
	}
	h.Epoch = 5
	if err := d.SaveHead(h); err != nil {
		t.Fatal(err)
	}
	d.Close()
	d = open1(t, path)
	if d.Head() != h {
		t.Errorf("head %+v, want %+v", d.Head(), h)
	}
	// The bits of one block are written together.
	if m := d.Bitmap(); m.Count() != 2 || !m.Has(2) || !m.Has(3) {
		t.Errorf("marks %b", m)
	}
	got := Aligned(len(data))
	if _, err := d.ReadAt(got, 3<<20-mirror.BlockSize); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%v, %q", err, got[:10])
	}
	h.Epoch = 6
	if err := d.writeHead(h); err != nil {
		t.Fatal(err)
	}
	d.Close()
	tear(t, path, int64(d.number%2)*mirror.BlockSize+30)
	d = open1(t, path)
	if d.Head().Epoch != 5 {
		t.Errorf("after the newest head was torn: %+v", d.Head())
	}
}

func tear(t *testing.T, path string, at int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte("torn"), at); err != nil {
		t.Fatal(err)
	}
}

// TestRefuses: each unsuitable device is refused with its path and a remedy.
func TestRefuses(t *testing.T) {
	used, small, other, plain := file(t, 4<<20), file(t, 1<<20), file(t, 4<<20), file(t, 4<<20)
	create(t, other)
	tear(t, used, 4<<20-100) // as the second label of a GPT
	open1(t, other)
	h := mirror.Head{Mirror: "n", ID: "c", Geometry: mirror.Geometry{Size: 3 << 20, Region: 1 << 20}}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"with something": {Create(used, h, false), "with --overwrite"},
		"too small":      {Create(small, h, false), "needs 4194304"},
		"in use":         {Create(other, h, true), "in use"},
		"a directory":    {Create(t.TempDir(), h, false), "directory"},
		"no copy":        {second(Open(plain)), "there is none"},
		"overwrite":      {Create(used, h, true), ""},
	} {
		if c.err == nil && c.want != "" || c.err != nil && (c.want == "" || !strings.Contains(c.err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", name, c.err, c.want)
		}
	}
}

func second(_ *Disk, err error) error { return err }

// TestClearIsSaved: cleared bits stay cleared after a restart, in any block. Other bits stay set, and so do those of
// later writes.
func TestClearIsSaved(t *testing.T) {
	const perBlock = mirror.BlockSize * 8
	const regions, kept, later = 3*perBlock + 70, 2*perBlock + 1, perBlock + 100
	g := mirror.Geometry{Size: regions * mirror.BlockSize, Region: mirror.BlockSize}
	path := file(t, header+g.Size)
	if err := Create(path, mirror.Head{Mirror: "m", Geometry: g}, false); err != nil {
		t.Fatal(err)
	}
	d, ended := open1(t, path), mirror.All(regions)
	ended[kept/64] &^= 1 << (kept % 64)
	d.Clear(ended)
	if err := d.WriteAt(Aligned(mirror.BlockSize), later*g.Region, false); err != nil {
		t.Fatal(err)
	}
	d.Close()
	if m := open1(t, path).Bitmap(); m.Count() != 2 || !m.Has(kept) || !m.Has(later) {
		t.Errorf("%d marks, from %d on", m.Count(), m.Next(0))
	}
}

// TestOverwriteWipesTheEnd: md and ZFS find their members by labels at the end of a device, and the
// host would assemble them at its next boot.
func TestOverwriteWipesTheEnd(t *testing.T) {
	const size, label = 8 << 20, 8<<20 - 8<<10
	path := file(t, size)
	tear(t, path, label)
	if err := Create(path, mirror.Head{Mirror: "m", Geometry: mirror.Geometry{Size: 3 << 20, Region: 1 << 20}}, true); err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(path); err != nil || len(b) != size || b[label] != 0 {
		t.Errorf("the label stays, or the device has another size: %d bytes, %v", len(b), err)
	}
}

// TestClosedMeanwhile: a write in progress keeps the descriptor, so it cannot reach another file, and the replica
// cannot be opened before the write has ended.
func TestClosedMeanwhile(t *testing.T) {
	path := file(t, 9<<20)
	create(t, path)
	d := open1(t, path)
	err := d.control(func(int) error {
		d.Close()
		_, err := Open(path)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("the descriptor is given up: %v", err)
	}
	if d.Flush() == nil || d.WriteAt(Aligned(mirror.BlockSize), 0, true) == nil {
		t.Error("a copy that is closed is written to")
	}
}
