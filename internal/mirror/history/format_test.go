package history_test

import (
	"bytes"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror/history"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// TestStoredFormat: the golden files are a history of format 1, which every later version must read.
func TestStoredFormat(t *testing.T) {
	b := newBed(t, 0, 130)
	b.write(64, 5)
	first := b.point()
	b.must(b.Pin(first, "operator"))
	b.must(b.Write([]history.Extent{extent(63, 6, 7, 8)}))
	b.now = b.now.Add(time.Minute)
	second, err := b.tryCommit()
	b.must(err)
	b.must(b.prune(time.Hour))
	files := &b.host.Files
	golden := func(name string, got []byte) []byte {
		if *update {
			b.must(os.WriteFile("testdata/"+name, got, 0o644))
		}
		want, err := os.ReadFile("testdata/" + name)
		b.must(err)
		if !bytes.Equal(got, want) {
			t.Errorf("%s differs from the golden file", name)
		}
		return want
	}
	files.Catalog = golden("catalog.json", files.Catalog)
	files.Undo[first+".undo"] = golden(first+".undo", files.Undo[first+".undo"])
	files.Undo[first+".index"] = golden(first+".index", files.Undo[first+".index"])
	b.must(b.open())
	b.wantValid(first, second)
	files.Catalog, err = os.ReadFile("testdata/catalog-1.1.0.json")
	b.must(err)
	b.must(b.open())
	b.wantValid(first, second)
}

func TestInvalidCatalog(t *testing.T) {
	for text, want := range map[string]string{
		`{"format":1,"image":"image"`:                           "cannot be read",
		`{"format":3,"image":"image"}`:                          "upgrade SRR",
		`{"format":1,"image":"other"}`:                          "another device",
		`{"format":1,"image":"image","generation":3}`:           "restored or changed alone",
		`{"format":1,"image":"image","points":[null]}`:          "invalid point",
		`{"format":1,"image":"image","points":[{"id":"../x"}]}`: "invalid point",
	} {
		b := newBed(t, 0, 1)
		b.host.Files.Catalog = []byte(text)
		if err := b.open(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
}
