package daemontest

import (
	"strings"
	"testing"
	"time"
)

// TestLinkDropsLargeFrames: the link is reported, and new connections for votes and the shared history work.
func TestLinkDropsLargeFrames(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Voters: ThreeServers, Redundant: true, Shared: true})
		s.setUp()
		for _, m := range s.servers {
			m.Uplink.DropLargeFrames(true)
		}
		n1 := s.servers[0]
		n1.Kill()
		s.must(n1.Start())
		time.Sleep(s.SettleTime())
		const warning = "192.0.2.2 (large frames are dropped"
		if status, _ := n1.status(); !strings.Contains(status, warning) {
			t.Errorf("want %q in the status:\n%s", warning, status)
		}
		s.repeat("the move of a strict service", func() (string, int) { return n1.Srrctl("move", "db", "n1", "--wait") })
		s.service("web").program = programs[1]
		file := s.definitionsFile(n1, s.services...)
		s.repeat("config apply", func() (string, int) { return n1.Srrctl("config", "apply", "--yes", file) })
		for _, m := range s.servers {
			m.Uplink.DropLargeFrames(false)
		}
		s.repeat("status after the repair", n1.status)
	})
}
