package daemon_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/platform/platformtest"
)

// ownEpoch returns the epoch under which a node runs its only service; 0: it has no lease.
func ownEpoch(s *api.Snapshot) uint64 {
	if i := s.Services[0].On(s.NodeNamed(s.Node).RouterID); i != nil {
		return i.Epoch
	}
	return 0
}

// TestTwoHistoriesMerge: the servers lose each other, and each wins on a copy of the storage and runs the service. When
// they meet, one keeps it, under an epoch that the other has never had.
func TestTwoHistoriesMerge(t *testing.T) {
	addr := netip.MustParseAddr("203.0.113.1") // outside strictSubnet, since it is announced twice
	for _, first := range []string{"n1", "n2"} {
		runVirtual(t, "from "+first, func(t *testing.T) {
			c := newStoragePair(t)
			n1, n2 := c.members[0], c.members[1]
			for _, m := range c.members {
				m.services = "  web: {addresses: [" + addr.String() + "], exclusion: strict}\n"
			}
			c.start()
			c.awaitAllVoters()
			c.awaitSettled("web")
			if output, code := n1.Srrctl("move", "web", first, "--wait"); code != 0 {
				t.Fatal(output)
			}

			clone := filepath.Join(t.TempDir(), "clone")
			if err := os.CopyFS(clone, os.DirFS(filepath.Dir(c.device))); err != nil {
				t.Fatal(err)
			}
			n2.Host.SetStorage(platformtest.Storage{Redirect: func(string) string { return filepath.Join(clone, "witness") }})
			n1.Host.SetIgnored(n2.Host)
			epochs := map[*member]uint64{}
			for _, m := range c.members {
				m.await("a lease of its own", func(s *api.Snapshot) bool {
					epochs[m] = ownEpoch(s)
					return s.Quorum.Alone == m.name && epochs[m] > 0
				})
			}
			time.Sleep(5 * time.Second)

			n2.Host.SetStorage(platformtest.Storage{})
			n1.Host.SetIgnored(nil)
			for _, m := range c.members {
				m.awaitAlarm("the records of n1 count")
			}
			c.awaitAllVoters()
			c.awaitSettled("web")
			holder := c.holder(addr)
			defer c.forbidInterruption(holder)()
			time.Sleep(30 * time.Second)
			s, err := holder.Snapshot(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			epoch := ownEpoch(&s)
			if epoch <= epochs[n2] {
				t.Errorf("the epoch is %d, want one above the %d of the other history", epoch, epochs[n2])
			}
			if epochs[n1] > epochs[n2] && lease.Recoveries(epoch) > 0 {
				t.Errorf("the epoch is %d, want the survivor to continue with %d", epoch, epochs[n1])
			}
		})
	}
}
