package daemon_test

import (
	"testing"
	"time"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
)

// TestStallIsReported: srrd outlives a stall, reports its length, and joins again with its service.
func TestStallIsReported(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newCluster(t, 3, webService)
		c.start()
		c.awaitSettled("web")
		m := c.awaitHolder(webAddr, c.members...)
		m.Stall(2500 * time.Millisecond)
		m.await("the stall in the snapshot", func(s *api.Snapshot) bool { return s.LongestStallSeconds >= 1.5 })
		c.awaitHolder(webAddr, c.members...)
	})
}
