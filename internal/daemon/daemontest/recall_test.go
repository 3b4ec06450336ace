package daemontest

import (
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

// startWithDrainedStandby starts a pair that serves from n1.
func startWithDrainedStandby(t *testing.T) *lanPair {
	p := newLANPair(t)
	p.start()
	p.expectOutput(p.n2, "drain", 0)
	return p
}

// flapLink ends with a link that works.
func (p *lanPair) flapLink(down, up time.Duration) {
	for range 3 {
		p.n1.Uplink.SetState(platformtest.Unplugged)
		time.Sleep(down)
		p.n1.Uplink.SetState(platformtest.LinkUp)
		time.Sleep(up)
	}
}

func TestDrainedServerIgnoresShortFaults(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := startWithDrainedStandby(t)
		p.flapLink(6*time.Second, 6*time.Second)
		p.expectServer(0, p.n1)
		p.expectStarts(0)
	})
}

func TestDrainedServerKeepsServiceWhileLinkFlaps(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := startWithDrainedStandby(t)
		p.flapLink(lanFailover+recallAfter, 30*time.Second)
		p.expectServer(0, p.n2)
		p.expectStarts(1)
		p.expectServer(recallOutlasts, p.n1)
	})
}

func TestDrainedServerKeepsServiceWhenSrrdRestartsOnDeadPort(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := startWithDrainedStandby(t)
		p.n1.Uplink.SetState(platformtest.DeadPort)
		p.expectServer(lanFailover+recallAfter, p.n2)
		p.n1.Kill()
		p.must(p.n1.Start())
		p.expectServer(30*time.Second, p.n2)
		p.expectStarts(1)
	})
}

func TestShortFaultDoesNotDelayTheNextDrain(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := startWithDrainedStandby(t)
		p.flapLink(3*time.Second, 6*time.Second)
		p.expectOutput(p.n2, "undrain", 0)
		p.expectOutput(p.n1, "drain --no-wait", 0)
		p.expectServer(time.Second, p.n2)
	})
}

func TestMoveEndsTheStayOnDrainedServer(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := startWithDrainedStandby(t)
		p.flapLink(lanFailover+recallAfter, 10*time.Second)
		p.expectOutput(p.n2, "drain --timeout 3s", exitDegraded, "stable for a minute")
		p.expectOutput(p.n1, "move web n1", 0)
		p.expectServer(time.Second, p.n1)
	})
}
