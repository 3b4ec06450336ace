package merge

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// caller is a merger with the parts of its node that a roll call needs.
type caller struct {
	*Merger
	pair    *pair
	peer    *caller
	flags   medium.NodeFlags
	record  medium.Record // its newest node record
	stage   medium.Silence
	hasLost bool // its peer, at any time

	off, linked, routerSilent, ospfdHangs bool
	firewalled, deaf                      bool // it receives no acknowledgments; no LSAs of its peer
}

// pair is two callers, and the network between them.
type pair struct {
	*testing.T
	random   *rand.Rand
	now      time.Duration
	a, b     *caller
	loseLSAs bool
	inFlight []func()
}

// eachPair runs a test on healthy pairs with different seeds.
func eachPair(t *testing.T, test func(*pair)) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := &pair{T: t, random: rand.New(rand.NewPCG(seed, 0)), now: time.Minute}
			p.a = &caller{Merger: New(self), pair: p}
			p.b = &caller{Merger: New(other), pair: p, peer: p.a}
			p.a.peer = p.b
			p.a.start()
			p.b.start()
			p.run(time.Second + p.upTo(time.Second))
			test(p)
		})
	}
}

func (c *caller) start() {
	c.Configure([]routerid.ID{c.peer.self}, nil)
	c.SetRollCall(true, 2*time.Second)
	c.link(true)
	c.hear(medium.Links{Full: []routerid.ID{router}, Neighbors: []medium.Neighbor{{ID: router}}})
	c.hear(reaches(router, c.peer.self))
	c.hear(medium.Up{})
}

func (c *caller) hear(e medium.Event) { c.apply(c.FromOSPF(c.pair.now, e)) }

func (c *caller) link(up bool) {
	c.linked = up
	event := reaches()
	if up {
		event = reaches(c.peer.self)
	}
	c.apply(c.FromPeers(c.pair.now, event))
}

func (c *caller) apply(events []medium.Event) {
	for _, event := range events {
		switch e := event.(type) {
		case medium.RollCall:
			c.flood(e)
		case medium.Reachable:
			c.stage = e.Routers[c.peer.self].Silence
			c.hasLost = c.hasLost || c.stage == medium.Lost
		}
	}
}

func (c *caller) flood(call medium.RollCall) {
	if c.off {
		return
	}
	p := c.pair
	version := medium.Version{Incarnation: 1, Counter: c.record.Version.Counter + 1}
	c.record = medium.Record{Author: c.self, Version: version, Node: &medium.Node{RollCall: call, Flags: c.flags}}
	event := medium.Seen{Record: c.record}
	p.inFlight = append(p.inFlight, func() {
		if c.peer.linked {
			c.peer.apply(c.peer.FromPeers(p.now, event))
		}
		if !c.ospfdHangs {
			c.hear(event)
		}
		if !c.ospfdHangs && !p.loseLSAs && !c.peer.deaf {
			c.peer.hear(event)
		}
	})
}

func (p *pair) upTo(d time.Duration) time.Duration { return time.Duration(p.random.Int64N(int64(d))) }

func (p *pair) run(d time.Duration) {
	for end := p.now + d; p.now < end; {
		p.now = min(p.now+p.upTo(RouterProbeInterval), end)
		due := p.inFlight
		p.inFlight = nil
		for _, deliver := range due {
			deliver()
		}
		for _, c := range []*caller{p.a, p.b} {
			c.apply(c.Tick(p.now))
			if !c.firewalled {
				c.RouterAcknowledged(p.now)
			}
			if !c.routerSilent && len(c.RoutersToProbe()) > 0 {
				c.apply(c.RouterResponded(p.now))
			}
		}
	}
}

func (p *pair) switchOffB() {
	p.b.off = true
	p.a.link(false)
}

func (p *pair) wantStage(want medium.Silence) {
	p.Helper()
	if p.a.stage != want {
		p.Fatalf("stage %d, want %d", p.a.stage, want)
	}
}

func (p *pair) wantNoLoss() {
	p.Helper()
	p.run(20 * time.Second)
	if p.a.hasLost {
		p.Fatal("the member was lost, want the routers to decide")
	}
}

func (p *pair) wantLossAfter(d time.Duration) {
	p.Helper()
	p.run(d - time.Millisecond)
	p.wantStage(medium.Overdue)
	p.run(2 * RouterProbeInterval)
	p.wantStage(medium.Lost)
}

func TestSilentMemberIsLostUntilItsNextRecord(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.switchOffB()
		p.wantLossAfter(replyWithin)
		p.a.link(true) // its kernel has booted
		p.run(time.Second)
		p.wantStage(medium.Lost)
		p.b.off = false
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second)
		p.wantStage(medium.NotCalled)
	})
}

func TestCallOutlastsTheTolerance(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.a.SetRollCall(true, 10*time.Second)
		p.switchOffB()
		p.wantLossAfter(12 * time.Second)
	})
}

func TestLiveMemberRepliesDespiteLostLSAs(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.loseLSAs = true
		p.a.link(false)
		p.b.link(p.random.IntN(2) == 0) // the fault may be in one direction
		p.run(p.upTo(3 * time.Second))
		p.loseLSAs = false
		p.wantNoLoss()
		last := p.a.record.Version
		p.run(10 * time.Second)
		if got := p.a.record.Version; got != last {
			p.Errorf("the node record has version %v, want the calls to have ended at %v", got, last)
		}
	})
}

func TestMemberThatRepliesStillLacksHeartbeats(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.a.link(false)
		p.run(time.Second)
		p.wantStage(medium.NotCalled)
		if !p.a.reach[other].LacksHeartbeats {
			p.Error("want LacksHeartbeats while the peer link is down")
		}
		p.a.link(true)
		if p.a.reach[other].LacksHeartbeats {
			p.Error("want no LacksHeartbeats with a peer link")
		}
	})
}

func TestDeafMemberIsOverdueBeforeItTakesOver(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.b.deaf = true
		p.a.link(false)
		p.b.link(false)
		p.run(3 * time.Second)
		p.wantStage(medium.Overdue)
		p.wantNoLoss()
		p.wantStage(medium.Overdue)
		p.b.deaf = false
		p.a.flood(p.a.record.Node.RollCall)
		p.run(time.Second)
		p.wantStage(medium.NotCalled)
	})
}

func TestMemberCutOffWhileItRejoinsIsOverdue(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.a.hear(reaches(router))
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second + p.upTo(10*time.Second))
		p.wantStage(medium.NotCalled)
		p.switchOffB()
		p.run(deadInterval - time.Second)
		p.wantStage(medium.Overdue)
		p.wantNoLoss()
		p.wantStage(medium.NotCalled)
	})
}

// The route from before a quick reboot vanishes when the adjacency forms again, at about the time of the join.
func TestMemberCutOffAfterAQuickRebootIsOverdue(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.b.flags = medium.JoinGate
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second + p.upTo(20*time.Second))
		if p.random.IntN(2) == 0 {
			p.b.flags = 0
			p.b.flood(medium.RollCall{Number: 2})
			p.run(time.Second + p.upTo(5*time.Second))
		}
		p.a.hear(reaches(router))
		p.run(p.upTo(3 * time.Second))
		p.switchOffB()
		p.run(time.Second)
		p.wantStage(medium.Overdue)
	})
}

// Its first record after a restart of ospfd arrives over the peer link first. Its route may take 15 s in another area.
func TestMemberCutOffAfterARestartOfOSPFdIsOverdue(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.a.hear(medium.Gone{Key: p.b.record.Key(), Version: p.b.record.Version})
		p.a.hear(reaches(router))
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second + p.upTo(10*time.Second))
		p.switchOffB()
		p.run(time.Second)
		p.wantStage(medium.Overdue)
	})
}

func TestMemberWithoutLSAsIsNotOverdue(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.a.hear(medium.Gone{Key: p.b.record.Key(), Version: p.b.record.Version})
		p.a.hear(reaches(router))
		p.loseLSAs = true
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second + p.upTo(10*time.Second))
		p.switchOffB()
		p.run(time.Second)
		p.wantStage(medium.NotCalled)
	})
}

func TestMemberThatCannotCallIsNotOverdue(t *testing.T) {
	for _, flags := range []medium.NodeFlags{medium.CutOff, medium.WithoutOSPF, medium.NodeLeaving, medium.Detached} {
		t.Run(fmt.Sprint(flags), func(t *testing.T) {
			eachPair(t, func(p *pair) {
				p.a.hear(reaches(router))
				p.b.flood(medium.RollCall{Number: 1})
				p.run(time.Second)
				p.b.flags = flags
				p.b.flood(medium.RollCall{Number: 2})
				p.run(time.Second + p.upTo(time.Minute))
				p.switchOffB()
				p.run(time.Second)
				p.wantStage(medium.NotCalled)
			})
		})
	}
}

func TestMemberThatTheRoutersLoseFirstIsNotOverdue(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.b.flood(medium.RollCall{Number: 1})
		p.run(time.Second)
		p.a.hear(reaches(router))
		p.run(p.upTo(2 * time.Second))
		p.switchOffB()
		p.run(time.Second)
		p.wantStage(medium.NotCalled)
	})
}

func TestCallStartsOverAfterAGap(t *testing.T) {
	gaps := map[string]func(*pair){
		"stall": func(p *pair) { p.now += 2*time.Second + p.upTo(time.Minute) },
		"cut": func(p *pair) {
			p.a.routerSilent = true
			p.run(2*time.Second + p.upTo(20*time.Second))
			p.a.routerSilent = false
		},
	}
	for name, gap := range gaps {
		t.Run(name, func(t *testing.T) {
			eachPair(t, func(p *pair) {
				p.switchOffB()
				p.run(p.upTo(replyWithin))
				gap(p)
				p.wantLossAfter(replyWithin)
			})
		})
	}
}

func TestSilenceProvesNothing(t *testing.T) {
	const third routerid.ID = 3
	announce := func(p *pair, flags medium.NodeFlags) {
		p.b.flags = flags
		p.b.flood(p.b.record.Node.RollCall)
	}
	for name, prepare := range map[string]func(*pair){
		"without the key here":  func(p *pair) { p.a.SetRollCall(false, 0) },
		"without the key there": func(p *pair) { p.b.SetRollCall(false, 0) },
		"beside an older version": func(p *pair) {
			p.a.Configure([]routerid.ID{other, third}, nil)
			old := seen("", 1)
			old.Record.Author = third
			p.a.hear(old)
		},
		"with a silent router":   func(p *pair) { p.a.routerSilent = true },
		"behind a firewall":      func(p *pair) { p.a.firewalled = true },
		"with only members near": func(p *pair) { p.a.hear(medium.Links{Neighbors: []medium.Neighbor{{ID: other}}}) },
		"while ospfd hangs here": func(p *pair) { p.a.ospfdHangs = true },
		"without ospfd here":     func(p *pair) { p.a.hear(medium.Down{Err: io.EOF}) },
		"without ospfd there":    func(p *pair) { announce(p, medium.WithoutOSPF) },
		"after a detach":         func(p *pair) { announce(p, medium.Detached) },
		"after a crash of srrd":  func(p *pair) { p.a.hear(gone("", p.b.record.Version.Counter)) },
		"if its LSAs do not arrive anyway": func(p *pair) {
			p.loseLSAs = true
			announce(p, 0)
			p.run(missingAfter)
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachPair(t, func(p *pair) {
				prepare(p)
				p.run(time.Second)
				p.switchOffB()
				p.wantNoLoss()
			})
		})
	}
}

func (p *pair) silenceDaemonOfB() (since time.Duration) {
	p.a.SetSilentDaemons(map[routerid.ID]time.Duration{other: p.now})
	p.a.apply(p.a.Tick(p.now))
	return p.now
}

func TestFrozenMemberIsLost(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.b.off = true
		since := p.silenceDaemonOfB()
		p.wantLossAfter(replyWithin)
		if got := p.a.reach[other].FrozenSince; got != since {
			p.Errorf("it is frozen since %v, want %v", got, since)
		}
		p.a.link(false)
		if got := p.a.reach[other].FrozenSince; got != 0 {
			p.Errorf("without a response of its kernel it is frozen since %v, want a plain loss", got)
		}
	})
}

// A firewall may reject the peer port. The member replies then, and a later power loss is still detected.
func TestMemberThatRepliesIsNotFrozen(t *testing.T) {
	eachPair(t, func(p *pair) {
		p.silenceDaemonOfB()
		p.wantNoLoss()
		p.switchOffB()
		p.wantLossAfter(replyWithin)
	})
}
