package disk

import (
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"testing"

	"srr/internal/mirror"
)

// heads returns both head blocks of a device, after change has had them. Their checksums are made valid.
func heads(t *testing.T, path string, change func(block []byte)) [2]string {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var blocks [2]string
	for i := range blocks {
		b, at := make([]byte, mirror.BlockSize), int64(i)*mirror.BlockSize
		_, err := f.ReadAt(b, at)
		change(b)
		binary.LittleEndian.PutUint32(b[20:], checksum(b))
		if _, werr := f.WriteAt(b, at); errors.Join(err, werr) != nil {
			t.Fatal(err, werr)
		}
		blocks[i] = string(b)
	}
	return blocks
}

// TestUpgrade: no head of format 1 remains, also if the conversion is interrupted, and the bitmap stays.
func TestUpgrade(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		path := file(t, 9<<20)
		h := create(t, path)
		d := open1(t, path)
		err := d.SaveHead(h)
		h.Format = mirror.LatestFormat
		if interrupted {
			err = errors.Join(err, d.writeHead(h), d.Close())
			d = open1(t, path)
		} else {
			err = errors.Join(err, d.SaveHead(h))
		}
		if err != nil || d.Head() != h || d.Bitmap().Count() != 8 {
			t.Fatalf("interrupted %t: %+v, %d marks, %v", interrupted, d.Head(), d.Bitmap().Count(), err)
		}
		for _, b := range heads(t, path, func([]byte) {}) {
			if !strings.HasPrefix(b, "SRRMIRR2") {
				t.Errorf("interrupted %t: a head begins with %q", interrupted, b[:8])
			}
		}
	}
}

// TestLaterVersion: an unknown field is dropped before data can be written. A later format is refused, and
// does not pass for an empty device.
func TestLaterVersion(t *testing.T) {
	path := file(t, 9<<20)
	h := create(t, path)
	h.Format = mirror.LatestFormat
	if d := open1(t, path); errors.Join(d.SaveHead(h), d.Close()) != nil {
		t.Fatal("it does not convert")
	}
	heads(t, path, func(b []byte) {
		text := `{"Later":1,` + string(b[headText+1:][:binary.LittleEndian.Uint32(b[16:])-1])
		binary.LittleEndian.PutUint32(b[16:], uint32(copy(b[headText:], text)))
	})
	d := open1(t, path)
	if newest := heads(t, path, func([]byte) {})[d.number%2]; d.Head() != h || strings.Contains(newest, "Later") {
		t.Errorf("the head is %q", strings.TrimRight(newest, "\x00"))
	}
	d.Close()
	heads(t, path, func(b []byte) { b[len(headMagic)] = '4' })
	if _, err := Open(path); err == nil || errors.Is(err, ErrNoReplica) || !strings.Contains(err.Error(), "format 4") {
		t.Errorf("a later format: %v", err)
	}
}

// TestContentReplacedWhileOpen: a device that is emptied or restored in place is noticed, but one damaged block is not
// mistaken for that.
func TestContentReplacedWhileOpen(t *testing.T) {
	empty := make([]byte, 2*mirror.BlockSize)
	for name, c := range map[string]struct {
		content  func(snapshot []byte) []byte
		replaced bool
	}{
		"unchanged": {func([]byte) []byte { return nil }, false},
		"damaged":   {func([]byte) []byte { return empty[:mirror.BlockSize] }, false},
		"emptied":   {func([]byte) []byte { return empty }, true},
		"restored":  {func(snapshot []byte) []byte { return snapshot[:len(empty)] }, true},
	} {
		path := file(t, 8<<20)
		h := create(t, path)
		d := open1(t, path)
		snapshot, err1 := os.ReadFile(path)
		device, err2 := os.OpenFile(path, os.O_WRONLY, 0)
		if err := errors.Join(err1, err2, d.SaveHead(h)); err != nil {
			t.Fatal(err)
		}
		_, err := device.Write(c.content(snapshot))
		if err := errors.Join(err, device.Sync(), device.Close()); err != nil {
			t.Fatal(err)
		}
		if err := d.CheckHead(); (err != nil) != c.replaced || d.Gone() != c.replaced {
			t.Errorf("%s: %v, gone: %t", name, err, d.Gone())
		}
	}
}
