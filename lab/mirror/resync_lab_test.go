//go:build lab

package mirror

import (
	"os"
	"strings"
	"testing"
	"time"
)

// TestFailedTakeover: the only good replica is on a node that cannot start the disk. It resyncs the former
// primary when that returns, which then runs the disk.
func TestFailedTakeover(t *testing.T) {
	b := newBed(t, 4*time.Second, "")
	p := b.start()
	b.Must(b.Lab.PowerOff(first))
	p.write(50) // only the second host has these
	b.stop(second)
	socket := b.socket(second)
	_ = os.Remove(socket)
	b.Must(os.WriteFile(socket, nil, 0o600))
	b.command(second, "start", service)
	b.Eventually("the second host cannot serve it", func() bool {
		out, _ := b.Srrctl(second, "explain", service)
		return strings.Contains(out, "is not a socket")
	})
	b.Must(b.Lab.PowerOn(first))
	t.Logf("it runs after %v", b.Eventually("it runs on the first host", func() bool { return b.Holder(b.Ctx, service) == first }))
	p.check()
	p.write(50)
	b.awaitReplicas("[UU]")
	b.compareReplicas()
}
