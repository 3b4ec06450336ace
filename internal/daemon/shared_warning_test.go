package daemon_test

import (
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"
)

// TestRefusalListsWarnings: the check before a migration is refused for the addresses that are still in use, and must
// show all the same what would stop the adoption.
func TestRefusalListsWarnings(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		_, n1, _, _ := sharedPairWithStorage(t)
		metadata := filepath.Join(t.TempDir(), "missing", "disk.meta")
		disk := "  disk: {exclusion: strict, mirror: {device: /dev/null, socket: /run/disk.sock, metadata: " + metadata + "}}\n"
		text := n1.refused("configuration", applying(disk+"  web: {addresses: [192.0.2.1/24]}\n"))
		for _, node := range []string{"n1", "n2"} {
			if !strings.Contains(text, "warning on "+node+": my.yaml:2") {
				t.Errorf("no warning of the metadata on %s in:\n%s", node, text)
			}
		}
	})
}
