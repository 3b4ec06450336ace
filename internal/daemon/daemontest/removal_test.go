package daemontest

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

const voteOfN1IsNeeded = "strict services need the vote of n1"

// on returns a step for a member. Unlike inject, a step that is played directly is not skipped after an interruption.
func (p *player) on(name string) *step {
	return &step{site: p.site, player: p, judge: p.judge, node: p.member(name)}
}

// removalMoments return when a fault is due. The removal of n1 has just been asked for.
var removalMoments = map[string]func(*player){
	"during the drain":      func(*player) { time.Sleep(2 * time.Second) },
	"before the revocation": func(p *player) { p.awaitRevision(p.member("n2"), "done: drain n1") },
}

// awaitRevision returns as soon as a server has a revision, before it can take the next step.
func (p *player) awaitRevision(m *member, summary string) {
	for began := time.Now(); time.Since(began) < p.SettleTime(); time.Sleep(10 * time.Millisecond) {
		latest, err := m.API.SharedHistory(p.T.Context(), 1)
		if err == nil && latest[0].Summary == summary {
			return
		}
	}
	p.T.Errorf("%s lacks the revision %q, want it", m.name, summary)
}

// stallRemoval removes n1 by a command on the server desk, and powers another voter off at a moment.
func stallRemoval(t *testing.T, voters Voters, desk, moment, missing string) *player {
	p := operate(t, Features{Voters: voters, Shared: true})
	p.inject([]string{"slow-stop", "n1", "db"})
	var fault sync.WaitGroup
	fault.Go(func() {
		removalMoments[moment](p)
		powerOff(p.on(missing))
	})
	p.expectOutput(p.member(desk), "node remove n1 --yes", exitDegraded, "n1 is still a member", voteOfN1IsNeeded)
	fault.Wait()
	return p
}

func (p *player) expectRemoved(name string, on *member) {
	p.T.Helper()
	p.expectOutput(on, "config history", 0, "done: remove "+name+" and revoke its keys")
}

func (p *player) expectNotRemoved(name string, on *member) {
	p.T.Helper()
	if history := p.expectOutput(on, "config history", 0); strings.Contains(history, "done: remove "+name) {
		p.T.Errorf("%s was removed, want it to stay:\n%s", name, history)
	}
}

func TestRemovalWaitsForAVoter(t *testing.T) {
	for moment := range removalMoments {
		for _, desk := range []string{"n1", "n2"} {
			runCase(t, moment+" on "+desk, func(t *testing.T) {
				p := stallRemoval(t, ThreeServers, desk, moment, "n3")
				n1, n2 := p.member("n1"), p.member("n2")
				for _, restarted := range []string{"n2", "n1"} {
					kill(p.on(restarted))
					time.Sleep(p.SettleTime())
				}
				p.expectHolder("db", n2)
				p.expectOutput(n1, "status", 0, voteOfN1IsNeeded)
				p.expectOutput(n2, "status", 0, voteOfN1IsNeeded)

				powerOn(p.on("n3"))
				time.Sleep(p.SettleTime())
				p.expectRemoved("n1", n2)
			})
		}
	}
}

func TestUndrainCancelsARemovalThatWaitsForAVoter(t *testing.T) {
	for moment := range removalMoments {
		runCase(t, moment, func(t *testing.T) {
			p := stallRemoval(t, ThreeServers, "n2", moment, "n3")
			p.expectOutput(p.member("n2"), "undrain n1", 0)
			powerOn(p.on("n3"))
			time.Sleep(2 * p.SettleTime())
			p.expectHolder("db", p.member("n1"))
			for _, m := range p.servers {
				p.expectOutput(m, "status --exit-code", 0)
				p.expectOutput(m, "quorum", 0, "3 of 3 voters answer")
			}
		})
	}
}

// TestRepeatedRequestDoesNotUndoAnUndrain: an absent member makes each request of srrctl take seconds.
func TestRepeatedRequestDoesNotUndoAnUndrain(t *testing.T) {
	for seconds := 12; seconds < 18; seconds++ {
		runCase(t, fmt.Sprint(seconds), func(t *testing.T) {
			p := operate(t, Features{Voters: WitnessHost, Shared: true})
			p.inject([]string{"slow-stop", "n1", "db"})
			time.AfterFunc(time.Second, func() { powerOff(p.on("w")) })
			time.AfterFunc(time.Duration(seconds)*time.Second, func() { p.member("n1").Srrctl("undrain") })
			p.expectOutput(p.member("n2"), "node remove n1 --yes", exitDegraded, "was canceled")
		})
	}
}

func TestMissingVoterIsReplacedDuringARemoval(t *testing.T) {
	for missing, voters := range map[string]Voters{"n3": ThreeServers, "w": WitnessHost} {
		for moment := range removalMoments {
			runCase(t, missing+" "+moment, func(t *testing.T) {
				p := stallRemoval(t, voters, "n2", moment, missing)
				loseHost(p.on(missing))
				p.on(missing).rejoin("replace", missing)
				time.Sleep(p.SettleTime())
				p.expectRemoved("n1", p.member("n2"))
				p.expectHolder("db", p.member("n2"))
			})
		}
	}
}

// TestUndrainKeepsTheReplacementOfAVoter: its steps precede those of the removal.
func TestUndrainKeepsTheReplacementOfAVoter(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := stallRemoval(t, WitnessHost, "n2", "during the drain", "w")
		n2 := p.member("n2")
		p.expectOutput(n2, "node replace w --yes", 0)
		p.expectOutput(n2, "node remove n1 --yes", exitDegraded, "has to wait for srrctl join on w")
		p.expectOutput(n2, "undrain n1", 0)
		time.Sleep(5 * time.Second)
		p.expectOutput(n2, "status", 0, "remaining steps: wait for srrctl join on w, then readmit w as a voter\n")
	})
}

func TestStorageWitnessIsReplacedDuringARemoval(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: StorageWitness, Shared: true})
		n2 := p.member("n2")
		p.inject([]string{"slow-stop", "n1", "db"})
		time.AfterFunc(2*time.Second, func() { p.write(p.device, "") })
		p.expectOutput(n2, "node remove n1 --yes", exitDegraded, voteOfN1IsNeeded, "that of lun does not count")
		p.expectOutput(n2, "quorum replace lun lun="+filepath.Join(t.TempDir(), "new"), 0)
		time.Sleep(2 * p.SettleTime())
		p.expectRemoved("n1", n2)
		p.expectHolder("db", n2)
	})
}

func TestRemovalOfAWitnessWaitsForAReboot(t *testing.T) {
	for _, isCanceled := range []bool{false, true} {
		runCase(t, map[bool]string{false: "completed", true: "canceled"}[isCanceled], func(t *testing.T) {
			p := operate(t, Features{Voters: WitnessHost, Shared: true})
			n1 := p.member("n1")
			p.expectOutput(p.member("n2"), "drain --for-reboot", 0)
			p.expectOutput(n1, "node remove w --yes", exitDegraded, "strict services need the vote of w")
			if isCanceled {
				p.expectOutput(n1, "undrain w", 0, "the removal of w is canceled")
			}
			reboot(p.on("n2"))
			time.Sleep(p.SettleTime())
			if isCanceled {
				p.expectNotRemoved("w", n1)
			} else {
				p.expectRemoved("w", n1)
			}
		})
	}
}

func TestRemovalWithoutStrictServicesNeedsNoVoter(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Shared: true})
		n2 := p.member("n2")
		p.expectOutput(n2, "config remove db --yes", 0)
		powerOff(p.on("w"))
		p.expectOutput(n2, "node remove n1 --yes", 0)
	})
}

func TestForcedRemovalDoesNotWaitForAVoter(t *testing.T) {
	for _, flags := range []string{"--compromised", "--down n1"} {
		runCase(t, flags, func(t *testing.T) {
			p := stallRemoval(t, WitnessHost, "n2", "during the drain", "w")
			powerOff(p.on("n1"))
			p.expectOutput(p.member("n2"), "node remove n1 --yes "+flags, 0, "remove the member n1")
		})
	}
}

func TestHealthyClusterLosesAVoter(t *testing.T) {
	for _, voters := range []Voters{ThreeServers, WitnessHost, StorageWitness} {
		runCase(t, votersNames[voters], func(t *testing.T) {
			p := operate(t, Features{Voters: voters, Shared: true})
			p.expectOutput(p.member("n1"), "node remove n1 --yes", 0)
			p.expectRemoved("n1", p.member("n2"))
		})
	}
}

func TestRemovalIgnoresTheBadPathOfTheServerThatLeaves(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Shared: true})
		p.member("w").Host.SetIgnored(p.member("n1").Host)
		time.Sleep(time.Minute)
		p.expectOutput(p.member("n2"), "node remove n1 --yes", 0)
		p.expectRemoved("n1", p.member("n2"))
	})
}

// TestUndrainOutlastsARestart: the cancellation cannot be committed until the other server is back.
func TestUndrainOutlastsARestart(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Shared: true})
		p.inject([]string{"slow-stop", "n1", "db"})
		time.AfterFunc(2*time.Second, func() { powerOff(p.on("n2")) })
		p.expectOutput(p.member("n1"), "node remove n1 --yes", exitDegraded, "n1 is still a member")
		p.expectOutput(p.member("n1"), "undrain", 0)
		time.Sleep(5 * time.Second)
		kill(p.on("n1"))
		time.Sleep(p.SettleTime())
		powerOn(p.on("n2"))
		time.Sleep(2 * p.SettleTime())
		p.expectOutput(p.member("n2"), "config history", 0, "cancel the removal of n1")
	})
}

func TestRefusalsDuringARemovalNameTheWayOut(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := stallRemoval(t, ThreeServers, "n2", "during the drain", "n3")
		for _, command := range []string{"node add w9=192.0.2.99 --witness", "node remove n3 --down n3"} {
			p.expectOutput(p.member("n2"), command+" --yes", exitRefused, "srrctl undrain n1", "srrctl node replace")
		}
	})
}
