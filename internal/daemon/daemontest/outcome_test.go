package daemontest

import (
	"strings"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

func TestIsolatedServerDoesNotKnowTheOutcome(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Voters: ThreeServers, Shared: true})
		s.setUp()
		n1 := s.servers[0]
		for _, svc := range s.services {
			svc.program = programs[1]
		}
		file := s.definitionsFile(n1, s.services...)
		time.AfterFunc(300*time.Millisecond, func() { n1.Uplink.SetState(platformtest.Unplugged) })
		output := s.expectOutput(n1, "config apply --yes "+file, exitDegraded, "the result is unknown")
		for _, claim := range []string{"runs nowhere", "rollback"} {
			if strings.Contains(output, claim) {
				t.Errorf("want no %q in:\n%s", claim, output)
			}
		}
	})
}
