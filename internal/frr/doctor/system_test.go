package doctor

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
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

// TestHungSystemd: the host checks report it once, and do not use up the time of the other checks.
func TestHungSystemd(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte("#!/bin/sh\nexec /bin/sleep 30\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	defer func(usual time.Duration) { unitTimeout = usual }(unitTimeout)
	unitTimeout = 50 * time.Millisecond
	all := CheckHost(t.Context(), Expect{Units: []string{"a.service", "b.service"}})
	unknown := slices.DeleteFunc(all, func(f Finding) bool { return f.Level != Unknown })
	if len(unknown) != 1 || !strings.Contains(unknown[0].Is, "systemd does not respond") {
		t.Errorf("got %+v", unknown)
	}
}
