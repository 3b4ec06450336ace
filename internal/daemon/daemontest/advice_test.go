package daemontest

import (
	"testing"
	"time"
)

func TestAdviceWorksFromTheOtherServer(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Shared: true, Preferred: true})
		s.setUp()
		n1 := s.servers[0]
		n2 := s.servers[1]
		s.expectOutput(n2, "output web check", 0, "web health on n1", " up")
		s.expectOutput(n1, "drain", 0)
		time.Sleep(s.SettleTime())
		s.expectOutput(n1, "status", 0, "-> on n1: srrctl undrain")
		s.expectOutput(n2, "events", 0, "root drained n1")
		n1.Host.PowerOff()
		time.Sleep(s.SettleTime())
		s.expectOutput(n2, "output web check", 0, "web health on n2")
	})
}
