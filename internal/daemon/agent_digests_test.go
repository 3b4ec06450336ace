package daemon_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/daemon"
)

// TestAgentsAreIdentified: the core saves the digest of a strict service's agent, at the start and after a reload.
// Without it, a renamed service would not wait for the lease of its former name.
func TestAgentsAreIdentified(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		strict := func(name string) string {
			return "  " + name + ": {exclusion: strict, run: [/bin/echo, " + name + "]}\n"
		}
		m := newCluster(t, 3, strict("first")).members[0]
		awaitSaved := func(name string) {
			daemon.Eventually(t, "the saved digest of "+name, func() bool {
				state, _ := os.ReadFile(filepath.Join(m.Dir, "state", "state.jsonl"))
				return strings.Contains(string(state), `"agent/`+name+`"`)
			})
		}
		m.start() // alone: without a quorum, no program runs
		awaitSaved("first")
		m.services += strict("second")
		m.writeConfig()
		if err := m.Daemon().Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		awaitSaved("second")
	})
}
