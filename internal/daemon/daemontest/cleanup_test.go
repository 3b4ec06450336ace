package daemontest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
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

func TestFailedCleanupIsConfirmedOnAnyServer(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Shared: true})
		n2 := p.member("n2")
		repair := p.failCleanup()
		p.expectOutput(n2, "move db n2 --wait", 1)
		p.expectResumed(true)
		repair()
		p.expectOutput(n2, "confirm-stopped n1 db --yes", 0, "may move again")
		p.expectResumed(true)
		p.expectOutput(n2, "move db n2 --wait", 0)
	})
}

func TestFailedCleanupOfALostNodeIsConfirmed(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Shared: true, Fencing: true, RequiresFencing: true})
		p.failCleanup()
		p.expectOutput(p.member("n2"), "move db n2 --wait", 1)
		p.expectResumed(true)
		p.do("fence-down n1")
		p.do("power-off n1")
		p.expectTakeover(p.SettleTime(), false)
		p.expectOutput(p.member("n2"), "confirm-stopped n1 db --yes", 0, "has ended")
		p.expectTakeover(p.SettleTime(), true)
	})
}

// Without a lease, a node cannot tell afterwards whether the others have run the service during a partition.
func TestFailedCleanupDoesNotResumeAfterAPartition(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Groups: true})
		n1 := p.member("n1")
		n1.Host.SetBehavior("web-base", platformtest.Behavior{CleanupFails: true})
		p.expectOutput(n1, hardDrain, 0)
		time.Sleep(p.SettleTime())
		reconnect := p.do("block-peers n1")
		time.Sleep(p.SettleTime())
		p.expectHolder("web", p.member("n2"))
		p.do("power-off n2")
		reconnect()
		p.expectOutput(n1, "undrain", 0)
		time.Sleep(aloneAfter + p.SettleTime())
		if n1.Host.Runs("web-base") {
			t.Error("web-base runs on n1, want it to stay failed held")
		}
	})
}

func TestFailedCleanupEndsADeparture(t *testing.T) {
	for command, want := range map[string]string{"drain": "srrctl confirm-stopped n1 db", "shutdown": "is canceled"} {
		runCase(t, command, func(t *testing.T) {
			p := operate(t, Features{Voters: WitnessHost})
			p.failCleanup()
			p.expectOutput(p.member("n1"), command, 1, want)
			p.expectResumed(true)
			p.expectOutput(p.member("n1"), "confirm-stopped n1 db", exitRefused, "it keeps running")
			p.expectOutput(p.member("n1"), "shutdown", exitRefused, "failed cleanup")
			p.do("power-off n1")
			p.expectTakeover(p.SettleTime(), true)
		})
	}
}

// fencingOnStopFailure returns a cluster in which db has that setting.
func fencingOnStopFailure(t *testing.T) *player {
	p := operate(t, Features{Voters: WitnessHost, Fencing: true})
	for _, m := range p.servers {
		p.write(m.ConfigPath(), strings.Replace(p.mainFile(m), "  db: {", "  db: {on-stop-failure: fence, ", 1))
		p.expectOutput(m, "reload-config", 0)
	}
	time.Sleep(p.SettleTime())
	return p
}

func TestFailedCleanupIsFenced(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := fencingOnStopFailure(t)
		p.failCleanup()
		p.member("n2").Srrctl("move", "db", "n2")
		p.expectTakeover(p.SettleTime(), true)
		p.expectPower("n1", false)
	})
}

// A node that waits for its next attempt to resume is fenced as soon as there is a standby.
func TestFailedCleanupIsFencedForALateStandby(t *testing.T) {
	Run(t, func(t *testing.T) {
		const untilLongBackoff = 3 * time.Minute
		p := fencingOnStopFailure(t)
		host := p.member("n1").Host
		p.expectOutput(p.member("n2"), "deactivate db", 0)
		host.SetBehavior("db", platformtest.Behavior{CleanupFails: true, Broken: true})
		host.Crash("db")
		p.expectTakeover(untilLongBackoff, false)
		p.expectOutput(p.member("n2"), "activate db", 0)
		p.expectTakeover(p.SettleTime(), true)
		p.expectPower("n1", false)
	})
}

// leftover judges the starts of a program whose cleanup leaves a mount on one host.
type leftover struct {
	t       testing.TB
	host    *platformtest.Host
	program string

	mu      sync.Mutex
	runs    bool // on that host
	isGone  bool // by a boot, or by an operator
	isStale bool // another host has started the program after this one had stopped it
	wasLost bool // the other hosts may have taken this one for dead
}

func (l *leftover) observe(e platformtest.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isHere := e.Host == l.host
	switch {
	case isHere && e.Kind == platformtest.Booted:
		l.isGone = true
	case l.isGone, e.Service != l.program:
	case isHere && e.Kind == platformtest.Stopped:
		l.runs = false
	case e.Kind != platformtest.Started:
	case isHere && l.isStale:
		l.t.Errorf("violation: stale mount: %s, want no start after that of another host", e)
	case isHere:
		l.runs = true
	case !l.wasLost:
		l.t.Errorf("violation: second mount: %s, want it to wait for a confirmation", e)
	case !l.runs, e.Guarded:
		l.isStale = true
	}
}

func (l *leftover) set(fact *bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*fact = true
}

// TestFailedCleanupAmongFaults draws faults in which n1 stays in contact, and then one in which it does not.
func TestFailedCleanupAmongFaults(t *testing.T) {
	for seed := range uint64(6) {
		runCase(t, fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			f := Features{Voters: pick(r, WitnessHost, StorageWitness, ThreeServers), Groups: true, Routed: r.IntN(3) == 0}
			p := operate(t, f)
			program := []string{"web-base", "db-base", "db"}[seed%3] // web is released by its address
			l := &leftover{t: t, host: p.member("n1").Host, program: program, runs: true}
			t.Log(f, l.program)
			p.World.Observe(l.observe)
			l.host.SetBehavior(l.program, platformtest.Behavior{CleanupFails: true})
			if r.IntN(3) > 0 {
				p.disturbResumed(r, l)
			}
			p.loseContact(r, l)
			p.removeLeftover(l)
		})
	}
}

const hardDrain = "drain --stop --no-wait"

// disturbResumed expects the service to return to n1 after each step.
func (p *player) disturbResumed(r *rand.Rand, l *leftover) {
	n1 := p.member("n1")
	id := idOf(l.program)
	command := func(line string) {
		p.logf("%s", line)
		n1.Srrctl(strings.Fields(line)...)
		time.Sleep(time.Duration(r.IntN(8000)) * time.Millisecond)
	}
	command("move " + id + " n2")
	time.Sleep(p.SettleTime())
	l.host.SetBehavior(l.program, platformtest.Behavior{CleanupFails: r.IntN(3) == 0})
	for range 2 {
		p.do(pick(r, "kill n1", "upgrade n1", "kill n2", "reboot n2"))
		time.Sleep(p.SettleTime())
		for _, line := range pick(r,
			[]string{hardDrain, "undrain"},
			[]string{"stop " + id + " --yes", "run " + id},
			[]string{"restart " + id, "move " + id + " n2"},
		) {
			command(line)
		}
		time.Sleep(p.SettleTime())
		p.expectHolder(id, n1)
	}
}

// loseContact lets the other servers run the service, and may remove them before n1 can see that.
func (p *player) loseContact(r *rand.Rand, l *leftover) {
	n1 := p.member("n1")
	n1.Srrctl(strings.Fields(pick(r, "status", "move "+idOf(l.program)+" n2", hardDrain, hardDrain))...)
	time.Sleep(time.Duration(r.IntN(2000)) * time.Millisecond)
	l.set(&l.wasLost)
	repairs := []func(){p.do(pick(r, "link-down", "dead-port", "block-peers", "stop-srrd", "power-off") + " n1")}
	time.Sleep(p.SettleTime())
	if fault := pick(r, "", "power-off", "stop-srrd"); fault != "" {
		for _, m := range p.servers[1:] {
			repairs = append(repairs, p.do(fault+" "+m.name))
		}
	}
	for _, repair := range repairs {
		repair()
		n1.Srrctl("undrain")
		time.Sleep(p.SettleTime())
	}
}

// removeLeftover does what status advises, and expects the service to run.
func (p *player) removeLeftover(l *leftover) {
	n1 := p.member("n1")
	l.set(&l.isGone)
	l.host.SetBehavior(l.program, usualBehavior)
	n1.Srrctl("confirm-stopped", "n1", l.program, "--yes")
	time.Sleep(p.SettleTime())
	n1.Srrctl("clear", l.program)
	time.Sleep(p.SettleTime())
	p.expectOutput(n1, "status --exit-code", 0)
}
