//go:build lab

package strict

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab/cluster"
	"srr/lab/ledger"
)

// hangingAgent logs its starts. Its check hangs once for each file "hang" in its directory.
const hangingAgent = `#!/bin/sh
cd "$(dirname "$0")"
case $1 in
start) echo start >>starts; touch running ;;
stop) rm -f running ;;
check) if rm hang 2>/dev/null; then sleep 60; fi; test -e running ;;
esac
`

// TestRestartWithSlowProbe: the probe of one service takes a new srrd longer than a lease. That interrupts neither this
// service nor the strict one.
func TestRestartWithSlowProbe(t *testing.T) {
	dir := t.TempDir()
	agent, hang := filepath.Join(dir, "agent"), filepath.Join(dir, "hang")
	if err := os.WriteFile(agent, []byte(hangingAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	slow := cluster.Service{Name: "slow", On: cluster.Equal(first), Settings: []string{fmt.Sprintf("exec: %q", agent), "check: {interval: 10m}"}}
	f := newFixture(t, Options{Lease: lease, More: []cluster.Service{slow}})
	since := ledger.Now()
	f.Must(os.WriteFile(hang, nil, 0o644))
	f.Must(f.signal(first, syscall.SIGQUIT))
	f.Eventually("the probe hangs", func() bool {
		_, err := os.Stat(hang)
		return os.IsNotExist(err)
	})
	time.Sleep(2 * lease)
	f.Must(f.SettledWithFault(f.Ctx))

	if h, err := f.History(Strict); err != nil || len(h.Since(since)) != 1 {
		f.Errorf("the strict service was interrupted: %v %s", err, h)
	}
	starts, err := os.ReadFile(filepath.Join(dir, "starts"))
	if n := strings.Count(string(starts), "start"); err != nil || n != 1 {
		f.Errorf("the slow service was started %d times: %v", n, err)
	}
}
