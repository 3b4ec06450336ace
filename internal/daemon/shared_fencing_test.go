package daemon_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/daemon"
)

// TestRemovalDropsTheFenceDevice: the device leaves with its node, even if another entry has a fault by then.
func TestRemovalDropsTheFenceDevice(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, dir := newSharedCluster(t, 3), t.TempDir()
		n1 := c.members[0]
		entry := func(node string) string {
			return fmt.Sprintf("- {node: %s, agent: /bin/false, options-file: %s/%[1]s}\n", node, dir)
		}
		kept := "fencing:\n" + entry("n2")
		apply := api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{{Name: "my.yaml", Text: kept + entry("n3")}}}
		if text := n1.refused("configuration", apply); !strings.Contains(text, "on n1, n3: my.yaml:2:") {
			t.Errorf("the refusal does not name the operator's file: %s", text)
		}
		for _, node := range []string{"n2", "n3"} {
			if err := os.WriteFile(filepath.Join(dir, node), []byte("plug=1\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		n1.change(apply)
		if err := os.Remove(filepath.Join(dir, "n2")); err != nil {
			t.Fatal(err)
		}
		n1.awaitVoters("n1", "n2", "n3")
		n1.finish(api.SharedChange{Do: api.SharedRemoveNode, Node: "n3"})
		daemon.Eventually(t, "settings without n3", func() bool {
			s, _ := config.ReadShared(n1.pki) // polled
			return s != nil && s.Documents[document.Settings] == kept
		})
	})
}
