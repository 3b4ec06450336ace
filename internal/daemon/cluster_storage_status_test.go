package daemon_test

import (
	"slices"
	"strings"
	"testing"

	"srr/internal/daemon/daemontest"

	"srr/internal/api"
)

// TestStorageWitnessStatus: the servers report protection, a server that continues alone, and the loss of that one.
func TestStorageWitnessStatus(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newStoragePair(t)
		c.start()
		n1, n2 := c.members[0], c.members[1]
		protected := func(s *api.Snapshot) bool { return len(s.Services) == 1 && s.Services[0].Protected.Yes() }
		n1.await("protection", protected)
		n2.Kill()
		n1.await("the effect of continuing alone", func(s *api.Snapshot) bool {
			return strings.HasPrefix(s.Quorum.Loss, "n1 continues alone") && s.Quorum.Reached && !protected(s)
		})
		n1.Signal()
		_ = n1.Wait()
		n2.start()
		n2.await("the reason for the lost quorum", func(s *api.Snapshot) bool {
			explains := func(a api.Alarm) bool { return strings.Contains(a.Text, "may have continued alone") }
			return s.Quorum != nil && s.Quorum.OutbidBy == "n1" && slices.ContainsFunc(s.Alarms, explains)
		})
		n1.start()
		n2.await("protection", protected)
	})
}
