package frrcheck

import (
	"os"
	"path/filepath"
	"testing"
)

// TestReadScore: a negative score is kept, or every protected process would be reported as unprotected.
func TestReadScore(t *testing.T) {
	scores, dir := map[string]int{}, t.TempDir()
	for _, c := range []struct {
		text string
		want int
	}{{"-900\n", -900}, {"-1000\n", -900}, {"0\n", 0}} {
		if err := os.WriteFile(filepath.Join(dir, "oom_score_adj"), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := readScore(scores, "ospfd", dir); err != nil || scores["ospfd"] != c.want {
			t.Errorf("after %q: %v, %v, want %d", c.text, scores, err, c.want)
		}
	}
}
