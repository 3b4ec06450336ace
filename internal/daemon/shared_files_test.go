package daemon_test

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/daemontest"
	"srr/internal/drift"
)

func TestDifferentFilesAreOnlyReported(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 2)
		n1 := c.members[0]
		n2 := c.members[1]
		for _, m := range c.members {
			if err := os.WriteFile(filepath.Join(m.Dir, "web.conf"), []byte(m.name), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		n1.change(applying("  web: {addresses: [192.0.2.80/24]}\n"))
		holder := c.awaitHolder(netip.MustParseAddr("192.0.2.80"), n1, n2)
		starts := n1.starts("web") + n2.starts("web")
		n1.change(applying("  web: {addresses: [192.0.2.80/24], files: [/web.conf]}\n"))
		time.Sleep(drift.ReportTime + 30*time.Second)
		if got := n1.starts("web") + n2.starts("web"); got != starts {
			t.Errorf("web has started %d times, want still %d", got, starts)
		}
		for _, m := range c.members {
			status, _ := m.Srrctl("status", "-o", "json")
			for _, want := range []string{`"files-differ"`, "/web.conf differs between n1 and n2", `"verified": true`} {
				if !strings.Contains(status, want) {
					t.Errorf("the status on %s lacks %s:\n%s", m.name, want, status)
				}
			}
			if strings.Contains(status, fmt.Sprintf("%.8x", sha256.Sum256([]byte(m.name)))) {
				t.Errorf("the status on %s has the digest of the file, want it secret", m.name)
			}
		}
		if out, code := holder.Srrctl("drain", "--for-reboot"); code != 0 {
			t.Fatalf("drain --for-reboot exits with %d, want 0:\n%s", code, out)
		}
		holder.halt()
		holder.start()
		holder.await("the difference after a restart", func(s *api.Snapshot) bool { return s.DriftOf("web") != nil })

		n1.change(applying("  web: {addresses: [192.0.2.80/24]}\n"))
		for _, m := range c.members {
			m.await("no finding without the key", func(s *api.Snapshot) bool { return len(s.Drift) == 0 })
		}
	})
}
