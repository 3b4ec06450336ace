package fill

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"srr/internal/mirror"
)

func TestSmallFilesNeedWholeBlocks(t *testing.T) {
	const files = 40
	random := rand.New(rand.NewPCG(1, 1))
	dir := t.TempDir()
	for i := range files {
		name := filepath.Join(dir, strconv.Itoa(i))
		must(t, os.WriteFile(name, []byte(strings.Repeat("x", 1+random.IntN(mirror.BlockSize))), 0o600))
		switch random.IntN(4) { // neither needs space
		case 0:
			must(t, os.Link(name, name+".link"))
		case 1:
			must(t, os.Truncate(name, 1<<30))
		}
	}
	source, err := Survey(t.Context(), dir)
	must(t, err)
	if blocks := source.Bytes / mirror.BlockSize; blocks < files || blocks > files+1 {
		t.Errorf("the copy needs %d blocks, want %d, and at most one for the directory", blocks, files)
	}
}
