package container

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/agent/agenttest"
)

func TestPreflight(t *testing.T) {
	b := newBench(t, Options{})
	b.write("image", `case "$*" in *pruned*) echo "Error: No such image: pruned" >&2; exit 1; esac`)
	validate := b.Needs()[0].Validate
	if got := fmt.Sprint(validate(t.Context(), []string{"a", "b", "c"})); got != "[<nil> <nil> <nil>]" || strings.Count(b.calls(), "\n") != 1 {
		t.Errorf("three images that are present: %s, by\n%s", got, b.calls())
	}
	errs := validate(t.Context(), []string{"a", "pruned", "z"})
	if errs[0] != nil || errs[2] != nil || !strings.Contains(fmt.Sprint(errs[1]), "the image pruned is not on this node") {
		t.Errorf("one image is missing: %v", errs)
	}
	b.write("all", away)
	if err := agenttest.Preflight(t, b.Agent); !strings.Contains(fmt.Sprint(err), "Cannot connect to the daemon") {
		t.Errorf("the engine is down: %v", err)
	}
	if err := os.Remove(filepath.Join(b.dir, docker)); err != nil {
		t.Fatal(err)
	}
	if err := agenttest.Preflight(t, b.Agent); !strings.Contains(fmt.Sprint(err), "neither Podman nor Docker is installed") {
		t.Errorf("the engine is removed: %v", err)
	}
}
