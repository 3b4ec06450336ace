package daemontest

import (
	"testing"
	"time"
)

// aloneAndInGroup runs a test without and with a dependency of db. Fencing is required, so a release would be a proof.
func aloneAndInGroup(t *testing.T, test func(*player)) {
	for name, groups := range map[string]bool{"alone": false, "group": true} {
		runCase(t, name, func(t *testing.T) {
			test(operate(t, Features{Voters: WitnessHost, Fencing: true, RequiresFencing: true, Groups: groups}))
		})
	}
}

// failCleanup makes every cleanup of db on n1 fail until the repair.
func (p *player) failCleanup() (repair func()) {
	host := p.member("n1").Host
	faulty := usualBehavior
	faulty.CleanupFails = true
	host.SetBehavior("db", faulty)
	return func() { host.SetBehavior("db", usualBehavior) }
}

// expectResumed checks that db runs on no standby, and whether it runs on n1.
func (p *player) expectResumed(want bool) {
	p.T.Helper()
	p.expectTakeover(p.SettleTime(), false)
	n1 := p.member("n1")
	if got := n1.Host.Announces(p.service("db").address); got != want {
		output, _ := n1.Srrctl("events")
		p.T.Fatalf("n1 serves db: %v, want %v\n%s", got, want, output)
	}
}

func TestFailedCleanupEndsTheMove(t *testing.T) {
	aloneAndInGroup(t, func(p *player) {
		n1 := p.member("n1")
		n2 := p.member("n2")
		repair := p.failCleanup()
		p.expectOutput(n2, "move db n2 --wait", 1)
		p.expectResumed(true)
		p.expectOutput(n2, "status", 0, "cleanup failed", "confirm-stopped n1 db")
		repair()
		p.do("kill n1")
		p.expectResumed(true)
		n1.Srrctl("stop", "db", "--yes") // succeeds, and proves nothing
		p.expectResumed(false)
		p.expectOutput(n2, "status", 0, "blocks the others")
		n1.Srrctl("run", "db")
		p.expectResumed(true)
		n2.Srrctl("move", "db", "n2")
		p.expectResumed(true)
		p.expectOutput(n1, "confirm-stopped n1 db --yes", 0)
		p.expectResumed(true)
		p.expectOutput(n2, "move db n2 --wait", 0)
	})
}

func TestFailedCleanupResumesUnderTheNextLease(t *testing.T) {
	aloneAndInGroup(t, func(p *player) {
		p.failCleanup()
		p.do("fence-down n1")
		reconnect := p.do("dead-port n1")
		p.expectTakeover(time.Minute, false)
		reconnect()
		p.expectResumed(true)
	})
}

// What the cleanup has left is stale once another node has run the service, even if nobody has seen that node do so.
func TestFailedCleanupDoesNotResumeAfterAnotherHolder(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost})
		p.failCleanup()
		reconnect := p.do("dead-port n1")
		p.expectTakeover(time.Minute, true)
		p.do("power-off n2")
		reconnect()
		time.Sleep(aloneAfter)
		p.expectResumed(false)
	})
}
