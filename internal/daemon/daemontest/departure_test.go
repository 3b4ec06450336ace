package daemontest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"
)

const exitFailed = 1

// operate sets up a cluster whose judge is not running, for tests that expect the output of commands.
func operate(t *testing.T, f Features) *player {
	f.Preferred = true // the services run on n1
	p := &player{site: newSite(t, f), verbs: verbs}
	p.judge = newJudge(p.site, nil)
	p.setUp()
	return p
}

func (p *player) expectHolder(id string, want *member) {
	p.T.Helper()
	if !want.Host.Announces(p.service(id).address) {
		p.T.Errorf("%s does not announce %s, want it to", want.name, id)
	}
}

// askToReboot names a witness on a server.
func (p *player) askToReboot(m, desk *member) (output string, code int) {
	if m != p.witness {
		desk = m
	}
	return desk.Srrctl("drain", m.name, "--for-reboot", "--timeout", "30s")
}

func TestDepartureFailsWithABrokenStandby(t *testing.T) {
	for _, fault := range []string{"late-failure", "break", "wrong"} {
		for command, code := range map[string]int{
			"drain": exitFailed, "drain --for-reboot": exitFailed, "shutdown": exitFailed, "node remove n1 --yes": exitDegraded,
		} {
			runCase(t, fault+" "+command, func(t *testing.T) {
				p := operate(t, Features{Shared: true})
				n1 := p.member("n1")
				p.inject([]string{fault, "n2", "web"})
				p.expectOutput(n1, command, code, "web is not served on another node")
				time.Sleep(10 * time.Second)
				p.expectHolder("web", n1)
			})
		}
	}
}

func TestPreflightRefusesOnlyDepartures(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Shared: true})
		n1 := p.member("n1")
		p.inject([]string{"preflight-fails", "n2", "web"})
		time.Sleep(preflightInterval + 5*time.Second)
		for _, command := range []string{"shutdown", "drain --for-reboot", "node remove n1 --yes"} {
			p.expectOutput(n1, command, exitRefused, "the preflight of web fails")
		}
		p.expectOutput(p.member("n2"), "node remove n1 --yes", exitRefused, "the preflight of web fails")
		p.expectOutput(n1, "drain --no-wait", 0, "warning", "the preflight of web fails")
	})
}

func TestUndrainCancelsARemoval(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Shared: true})
		n2 := p.member("n2")
		p.inject([]string{"break", "n2", "web"})
		p.expectOutput(n2, "node remove n1 --yes", exitDegraded, "n1 is still a member")
		p.expectOutput(n2, "node remove n1", exitDegraded, "n1 is still a member")
		p.expectOutput(n2, "undrain n1", 0)
		time.Sleep(5 * time.Second)
		p.expectOutput(n2, "config history", 0, "cancel the removal of n1")
	})
}

func TestDepartureSucceeds(t *testing.T) {
	for name, commands := range map[string][]string{
		"shutdown":                {"shutdown"},
		"shutdown in maintenance": {"maintenance on", "shutdown"},
		"own removal":             {"node remove n1 --yes"},
	} {
		runCase(t, name, func(t *testing.T) {
			p := operate(t, Features{Shared: true})
			for _, command := range commands {
				p.expectOutput(p.member("n1"), command, 0)
			}
			p.expectHolder("web", p.member("n2"))
		})
	}
}

func TestPlainDrainOnlyWarns(t *testing.T) {
	for fault, warning := range map[string]string{
		"power-off w":               "the quorum needs the vote of n1",
		"wrong-everywhere n1 proxy": "proxy was not served before",
	} {
		runCase(t, fault, func(t *testing.T) {
			p := operate(t, Features{Voters: WitnessHost, Proxy: true})
			p.inject(strings.Fields(fault))
			time.Sleep(20 * time.Second)
			holder := p.member("n1")
			if !holder.Host.Announces(p.service("proxy").address) {
				holder = p.member("n2")
			}
			p.expectOutput(holder, "drain", 0, warning)
		})
	}
}

func TestRebootWaitsForAVoter(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost})
		off := p.inject([]string{"power-off", "w"})
		time.Sleep(10 * time.Second)
		p.expectOutput(p.member("n2"), "drain --for-reboot --timeout 20s", exitDegraded, "db needs the vote of n2")
		time.AfterFunc(10*time.Second, func() { p.repair(off) })
		p.expectOutput(p.member("n1"), "drain --for-reboot", 0, "waiting: db needs the vote of n1", "n1 may be rebooted now")
		p.expectHolder("db", p.member("n2"))
	})
}

func TestTurnLastsUntilTheReboot(t *testing.T) {
	for _, first := range []string{"n2", "w"} {
		runCase(t, first, func(t *testing.T) {
			p := operate(t, Features{Voters: WitnessHost, Shared: true})
			second := "drain --for-reboot --timeout 30s " + map[string]string{"n2": "w", "w": "n1"}[first]
			p.expectOutput(p.member("n2"), "drain --for-reboot "+first, 0)
			p.inject([]string{"upgrade", "n2"})
			p.repair(p.inject([]string{"stop-srrd", "w"}))
			p.expectOutput(p.member("n1"), second, exitDegraded, "it is the turn of "+first)
			p.expectOutput(p.member("n1"), "status", 0, first+" has asked to reboot")
			p.expectOutput(p.member("n1"), "shutdown", exitRefused, "the quorum needs the vote of n1")
			p.inject([]string{"reboot", first})
			p.expectOutput(p.member("n1"), second, 0)
		})
	}
}

// TestConcurrentReboots lets all members of a cluster that can spare one ask within a drawn moment.
func TestConcurrentReboots(t *testing.T) {
	for seed := range uint64(12) {
		runCase(t, fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			p := operate(t, Features{Voters: []Voters{WitnessHost, NoVoters, StorageWitness, ThreeServers}[seed%4]})
			spread := []time.Duration{1, 5 * time.Millisecond, 2 * time.Second}[seed%3]
			granted := make(chan string, len(p.members()))
			var asking sync.WaitGroup
			for _, m := range p.members() {
				delay := time.Duration(random.Int64N(int64(spread)))
				desk := p.servers[random.IntN(len(p.servers))]
				asking.Go(func() {
					time.Sleep(delay)
					output, code := p.askToReboot(m, desk)
					p.logf("%s: %s", m.name, output)
					if code == 0 {
						granted <- m.name
					}
				})
			}
			asking.Wait()
			if len(granted) != 1 {
				t.Errorf("%d hosts may reboot, want 1", len(granted))
			}
		})
	}
}

func TestMoveToAStoppedSrrd(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{})
		p.inject([]string{"stop-srrd", "n2"})
		time.Sleep(time.Second)
		p.expectOutput(p.member("n1"), "move web n2", exitRefused, "srrd on n2 does not respond")
	})
}

// TestUndrainWhileRemovalWaits draws the moment, since srrctl repeats its request.
func TestUndrainWhileRemovalWaits(t *testing.T) {
	for seed := range 6 {
		runCase(t, fmt.Sprint(seed), func(t *testing.T) {
			p := operate(t, Features{Shared: true})
			p.inject([]string{"wrong", "n2", "web"})
			time.AfterFunc(time.Duration(4+seed)*time.Second/2, func() { p.member("n1").Srrctl("undrain") })
			p.expectOutput(p.member("n2"), "node remove n1 --yes", exitDegraded, "was canceled")
		})
	}
}

func TestIdleStandbyIgnoresAServiceInMaintenance(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{})
		p.inject([]string{"maintenance", "n1"})
		p.inject([]string{"die", "n1", "web"})
		time.Sleep(5 * time.Second)
		p.expectOutput(p.member("n2"), "drain --for-reboot --timeout 20s", 0, "web was not served before")
	})
}
