//go:build lab

package mirror

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/api"
)

// limitWrites makes a host's mirror process fail its writes beyond an offset of the replica's file.
func (b *bed) limitWrites(host string, offset uint64) {
	b.Helper()
	b.Must(unix.Prlimit(b.server(host), unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: offset, Max: unix.RLIM_INFINITY}, nil))
}

// TestPrimaryDeviceFails: the client notices nothing while the standby serves its requests. The disk moves once the
// standby's node would take over, and the failed replica is resynced when it works again.
func TestPrimaryDeviceFails(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	p := b.start()
	b.command(second, "deactivate", service)
	b.Eventually("the primary knows that", func() bool {
		s, err := b.Snapshot(b.Ctx, first)
		return err == nil && len(s.Services[0].Select((*api.Instance).Offered)) == 1
	})
	time.Sleep(2 * time.Second) // srrd tells the mirror process at its next tick

	client := p.client
	b.limitWrites(first, 1<<20)
	p.write(200)
	b.awaitReplicas("[_U]")
	b.awaitStatus("the device of this node", true)
	p.write(200)
	p.check()
	if p.client != client {
		t.Error("the client has lost its disk, although no node could take over")
	}

	b.command(second, "activate", service)
	b.Eventually("it has moved", func() bool { return b.Holder(b.Ctx, service) == second })
	p.write(50)
	b.limitWrites(first, unix.RLIM_INFINITY)
	b.awaitReplicas("[UU]")
	p.check()
	b.compareReplicas()
}
