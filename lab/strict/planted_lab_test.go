//go:build lab

package strict

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestPlantedBug: the demonstration detects that a service runs twice. The injected bug makes the voters promise a
// holder no time.
func TestPlantedBug(t *testing.T) {
	needTimes(t)
	dir := t.TempDir()
	out, err := Demo(t.Context(), DemoOptions{SRRD: planted(t, dir, "internal/lease/record.go",
		"return length + length/20", "return 0 * length"), Out: t.Output()})
	if out.Twice == 0 {
		t.Errorf("it saw nothing: %v", err)
	}
}

// planted builds srrd with a piece of a file replaced by another one, and leaves the tree alone.
func planted(t *testing.T, dir, file, from, to string) (srrd string) {
	t.Helper()
	path, err := filepath.Abs("../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil || strings.Count(string(text), from) != 1 {
		t.Fatalf("%s must have %q once: %v", file, from, err)
	}
	changed, overlay, srrd := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "srrd")
	list, err := json.Marshal(map[string]map[string]string{"Replace": {path: changed}})
	if err == nil {
		err = os.WriteFile(overlay, list, 0o600)
	}
	if err == nil {
		err = os.WriteFile(changed, []byte(strings.Replace(string(text), from, to, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-overlay", overlay, "-o", srrd, "../../cmd/srrd").CombinedOutput(); err != nil {
		t.Fatalf("build srrd with a bug: %v\n%s", err, out)
	}
	return srrd
}
