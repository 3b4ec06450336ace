package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestEnforcerIsNotCalledFence: in the manual and in messages, "fence" is a verb or an identifier, never the enforcer.
// Fence agents and fence devices are something else.
func TestEnforcerIsNotCalledFence(t *testing.T) {
	oldName := regexp.MustCompile(`(?i)\bthe\s+[*\[]?fence\b|\bfence\s+process`)
	fencing := regexp.MustCompile(`(?i)\bfence\s+(agent|device)`)
	for _, dir := range []string{".", "../cmd", "../internal"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if ext := filepath.Ext(path); err != nil || ext != ".md" && ext != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if found := oldName.Find(fencing.ReplaceAll(text, nil)); found != nil {
				t.Errorf("%s: %q is called the enforcer", path, found)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
