package server

import (
	"bytes"
	"os"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/drbd/drbdtest"
)

// TestRetiredOnlyWithThePeer: DRBD overwrites an Inconsistent replica from any consistent one. So the primary must stay
// consistent beside a replica whose metadata SRR cannot mark, or whose former peer is another device.
func TestRetiredOnlyWithThePeer(t *testing.T) {
	t.Parallel()
	for _, formerPeer := range []bool{false, true} {
		c := newCluster(t)
		c.record.Copies = c.record.Copies[:2]
		c.record.Copies[1].Good = false
		c.record.Externalize(adoptedSize, mirror.SectorSize)
		g, err := disk.Plan(c.record.Size)
		c.check(err)
		for _, name := range []string{"n1", "n2"} {
			n := c.nodes[name]
			n.stop()
			c.check(os.WriteFile(n.path, append(bytes.Repeat([]byte{1}, adoptedSize), make([]byte, 1<<20)...), 0o600))
			if name == "n1" || formerPeer {
				drbdtest.Metadata{Format: "v08", Index: "internal", Size: adoptedSize, Current: 0x100, Flags: drbdtest.UpToDate}.Write(t, n.path)
			}
			n.metadata = n.path + ".metadata"
			c.check(disk.Location{Device: n.path, Metadata: n.metadata}.Create(c.record.NewHead(c.record.Of(name), g), true, disk.MetaDisk{}))
			n.start()
		}
		f := c.nodes["n1"].hold(1)
		c.eventually("n2 is resynced", func() bool { return c.good() == 2 })
		f.Close()
		s, err := c.nodes["n1"].disk.Location().Survey(true)
		c.check(err)
		if s.DRBD.Retired() != formerPeer {
			t.Errorf("the primary has %+v, want retired to be %v", s.DRBD, formerPeer)
		}
	}
}
