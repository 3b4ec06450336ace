package ledger

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const ms = time.Millisecond

func TestHistory(t *testing.T) {
	for _, tt := range []struct {
		name, log string
		twice     int
		without   time.Duration
	}{
		{"nobody", "", 0, 0},
		{"one", "1000000 n1 7 11\n5000000 n1 7 11\n", 0, 0},
		{"one after the other", "1000000 n1 7 11\n5000000 n1 7 11\n9000000 n2 8 12\n", 0, 4 * ms},
		{"another one begins too early", "1000000 n1 7 11\n5000000 n2 8 12\n6000000 n1 7 11\n", 1, 0},
		{"lines come late", "5000000 n2 8 12\n1000000 n1 7 11\n6000000 n2 8 12\n2000000 n1 7 11\n", 0, 3 * ms},
		{"two on one node", "1000000 n1 7 11\n2000000 n1 7 12\n3000000 n1 7 11\n", 1, 0},
		{"one within another", "1000000 n1 7 11\n2000000 n2 8 12\n3000000 n2 8 12\n9000000 n1 7 11\n11000000 n2 9 13\n", 1, 2 * ms},
		{"a line under way", "1000000 n1 7 11\n50000", 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h, err := Read(strings.NewReader(tt.log))
			if err != nil {
				t.Fatal(err)
			}
			if h.Overlaps() != tt.twice || h.LongestGap() != tt.without {
				t.Errorf("%s: held twice %d times, %v without a holder; want %d, %v", h, h.Overlaps(), h.LongestGap(), tt.twice, tt.without)
			}
		})
	}
	if _, err := Read(strings.NewReader("1000000 n1 7 11\nnonsense\n")); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("nonsense: %v", err)
	}
}

// TestRun: a run that is canceled at once still writes its first and last line.
func TestRun(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	before := Now()
	if err := Run(ctx, file, Writer{"n1", "7", before}); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	h, err := Read(f)
	if err != nil || len(h) != 1 || h[0].Node != "n1" || h[0].Epoch != 7 || h[0].First != before || h[0].Last > Now() {
		t.Errorf("%v %+v", err, h)
	}
}
