package daemontest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCitations: each exception of the judge is a limit that the manual states.
func TestCitations(t *testing.T) {
	var all []citation
	for _, w := range waits {
		all = append(all, w.citation)
	}
	for _, r := range reasons {
		all = append(all, r.citation)
	}
	for _, l := range pageLimits {
		all = append(all, l.citation)
	}
	for _, c := range all {
		page, err := os.ReadFile(filepath.Join("../../../docs", c.page))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(string(page)), " "), c.text) {
			t.Errorf("want %q in docs/%s; if that limit is gone, delete the judge's exception", c.text, c.page)
		}
	}
}
