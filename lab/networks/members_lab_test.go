//go:build lab

package networks

import (
	"os"
	"regexp"
	"testing"
)

// TestRetiredNode: a dead peer is expected across restarts of srrd, until it is removed and forgotten.
func TestRetiredNode(t *testing.T) {
	b := newBed(t, nil)
	b.AwaitNodeSrrctl("n2", "status", "3 of 3 nodes up")
	daemon, err := b.Lab.Daemon("n2")
	b.Must(err)
	restart := func(want string) {
		t.Helper()
		b.Must(b.Lab.StopDaemon("n2"))
		b.Must(b.Lab.StartDaemon("n2", daemon))
		b.AwaitNodeSrrctl("n2", "status", want)
	}
	b.Must(b.Lab.PowerOff("n3"))
	restart("2 of 3 nodes up")
	b.AwaitNodeSrrctl("n2", "forget n3", "delete it from peers")
	b.AwaitNodeSrrctl("n2", "forget n1", "n1 is up")

	path := b.Lab.Path("n2", "srr.yaml")
	text, err := os.ReadFile(path)
	b.Must(err)
	b.Must(os.WriteFile(path, regexp.MustCompile(`(?m)^  n3: .*\n`).ReplaceAll(text, nil), 0o600))
	restart("2 of 3 nodes up")
	b.AwaitNodeSrrctl("n2", "doctor", "srrctl forget n3")
	b.AwaitNodeSrrctl("n2", "forget n3", "forgotten on this node")
	restart("2 of 2 nodes up")
}
