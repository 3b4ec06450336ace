package daemon_test

import (
	"testing"
	"time"

	"srr/internal/api"
)

// TestStallIsReported: srrd outlives a stall, reports its length, and joins again with its service.
func TestStallIsReported(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, webService)
	c.start()
	c.awaitSettled("web")
	m := c.awaitHolder(webAddr, c.members...)
	if err := m.daemon.BlockLoop(t.Context(), 2500*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	m.await("the stall in the snapshot", func(s *api.Snapshot) bool { return s.LongestStallSeconds >= 1.5 })
	c.awaitHolder(webAddr, c.members...)
}
