package subprocess

import (
	"os"
	"path/filepath"
	"testing"
)

// TestDigest: it follows the content of a program, with or without a Go build ID, and not its path.
func TestDigest(t *testing.T) {
	own, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	of := func(content []byte) string {
		path := filepath.Join(t.TempDir(), "program")
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return digest(path)
	}
	if copied := of(own); copied == "" || Build("development") != "development "+copied {
		t.Errorf("this program is %q, a copy of it %q", Build("development"), copied)
	}
	if of([]byte("one")) == of([]byte("another")) {
		t.Error("two programs have one digest")
	}
}
