package protocol

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/seedtest"
	"srr/internal/medium"
)

func TestPowerOff(t *testing.T) {
	w := newWorld(t, 1, 3)
	a, b := w.hosts[0], w.hosts[1]
	at := w.now
	b.on, b.core = false, nil
	w.run(10 * time.Second)
	if got := a.losses[b.id]; len(got) != 1 || got[0]-at < 2*interval || got[0]-at > 3*interval+5*time.Millisecond {
		t.Errorf("off at %v, lost at %v", at, got)
	}
	if len(a.losses) != 1 || a.records[b.wanted[0].Key()] != b.wanted[0].Version {
		t.Errorf("lost %v; records %v", a.losses, a.records)
	}
}

// TestRestart: the host of a srrd that has ended can be reached all the time, and its records go at once.
func TestRestart(t *testing.T) {
	w := newWorld(t, 1, 3)
	a, b := w.hosts[0], w.hosts[1]
	b.core = nil
	w.run(2 * interval)
	if !w.knows(a, b) {
		t.Errorf("records: %v", a.records)
	}
	w.run(time.Minute)
	w.start(b)
	w.run(interval)
	if !w.knows(a, b) || !w.knows(b, a) || len(a.losses) > 0 {
		t.Errorf("records %v, lost %v", a.records, a.losses)
	}
}

// TestRestartBesideALoss: a host whose srrd has ended is not lost with a third one, which last reported a stream from
// that srrd.
func TestRestartBesideALoss(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, seed, 3)
		w.run(time.Duration(w.random.IntN(50)) * time.Millisecond)
		a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
		b.core, c.core, c.on = nil, nil, false
		w.run(5 * time.Second)
		if len(a.losses[b.id]) > 0 || len(a.losses[c.id]) != 1 || !w.knows(a, b) {
			t.Errorf("seed %d: lost %v; records %v", seed, a.losses, a.records)
		}
	}
}

// TestCutOff: a node never believes for a moment that all others have died. With its gateway it does.
func TestCutOff(t *testing.T) {
	for seed := range uint64(40) {
		w := newWorld(t, seed, 2+int(seed%2))
		w.run(time.Duration(w.random.IntN(1000)) * time.Millisecond)
		a, gateway := w.hosts[0], seed%4 < 2
		for _, h := range w.hosts[1:] {
			a.blocked[h.id], h.blocked[a.id] = true, true
		}
		a.blocked[theRoute] = !gateway
		w.run(time.Second)
		if a.alone != gateway || (len(a.links.Full) > 0) != gateway {
			t.Errorf("seed %d: with a gateway %t: alone %t, %+v", seed, gateway, a.alone, a.links)
		}
	}
}

// TestOneWayBroken: two nodes that both reach a third one do not lose each other.
func TestOneWayBroken(t *testing.T) {
	w := newWorld(t, 1, 3)
	a, b := w.hosts[0], w.hosts[1]
	a.blocked[b.id] = true
	w.run(5 * time.Second)
	w.say(a, 3)
	w.say(b, 1)
	w.run(interval)
	if !w.knows(a, b) || !w.knows(b, a) || len(a.losses)+len(b.losses) > 0 || b.reach[a.id].State != medium.ReachSuspect {
		t.Errorf("records %v, lost %v %v, reach %v", b.records, a.losses, b.losses, b.reach)
	}
	clear(a.blocked)
	w.run(time.Second)
	if b.reach[a.id].State != medium.ReachUp || len(a.losses)+len(b.losses) > 0 {
		t.Errorf("afterwards: %v, lost %v %v", b.reach, a.losses, b.losses)
	}
}

// TestNoHeartbeats: behind a firewall that drops UDP no peer is declared dead.
func TestNoHeartbeats(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.loss = 100
	w.run(30 * time.Second)
	if len(w.hosts[0].losses) > 0 {
		t.Errorf("lost %v", w.hosts[0].losses)
	}
}

// TestStandsStill: after a pause, a process probes before it declares a peer dead.
func TestStandsStill(t *testing.T) {
	w := newWorld(t, 1, 2)
	a := w.hosts[0]
	a.core.Step(w.now + 2*interval) // it has probed, and pauses before it reads the response
	events, _ := a.core.Step(w.now + time.Second)
	if len(events) > 0 {
		t.Errorf("%+v", events)
	}
}

// TestLostState: a node that has forgotten its incarnations goes on above them, also when it hears of
// them only later.
func TestLostState(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	a.version.Incarnation = 50
	w.start(a)
	w.run(time.Second)
	a.blocked[b.id], a.version = true, medium.Version{}
	w.start(a)
	w.run(5 * time.Second)
	clear(a.blocked)
	w.run(5 * time.Second)
	if a.version.Incarnation <= 51 || !w.knows(b, a) {
		t.Errorf("%v; the other one has %v", a.version, b.records)
	}
}

var (
	seeds = flag.Uint64("seeds", 60, "how many schedules TestSchedules plays")
	from  = flag.Uint64("from", 0, "the first of them")
)

// TestSchedules: whatever has failed, in the end each node reaches those to which there is a path, through one other
// node at most, and has their records.
func TestSchedules(t *testing.T) {
	for seed := *from; seed < *from+seedtest.Count(*seeds); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed, 2+int(seed%3))
			w.loss = w.random.IntN(30)
			for range 25 {
				w.fault()
				w.run(time.Duration(w.random.IntN(1<<w.random.IntN(12))) * time.Millisecond)
			}
			w.run(4*Patience + revokedFor)
			for _, h := range w.hosts {
				for _, other := range w.hosts {
					if h.core != nil && h != other {
						w.check(h, other)
					}
				}
			}
		})
	}
}

func (w *world) fault() {
	h, other := w.hosts[w.random.IntN(len(w.hosts))], w.hosts[w.random.IntN(len(w.hosts))]
	switch w.random.IntN(10) {
	case 0:
		h.on, h.core = false, nil
	case 1:
		h.core = nil
	case 2, 3:
		w.start(h)
	case 4:
		h.blocked[other.id] = true
	case 5:
		clear(h.blocked)
	case 6, 7:
		w.list(h, other, h.unlisted[other.id])
	default:
		w.say(h, w.random.IntN(4))
	}
}

func (w *world) check(h, other *host) {
	way := w.bothWays(h, other) || other.core != nil && slices.ContainsFunc(w.hosts, func(via *host) bool {
		return via != h && via != other && via.core != nil && w.bothWays(h, via) && w.bothWays(via, other) &&
			h.core.Follows(via.id) && via.core.Follows(other.id)
	})
	if h.unlisted[other.id] && (!way || other.core == nil) && h.core.Follows(other.id) && h.core.connectedWithoutRemoved() {
		w.t.Errorf("%s still follows %s, which is removed and gone", h.id, other.id)
	}
	way = way && (!h.unlisted[other.id] || h.core.Follows(other.id))
	if _, reaches := h.reach[other.id]; reaches != way || way && !w.knows(h, other) {
		w.t.Errorf("%s to %s: there is a way: %t; it reaches %v, and has %v of %v", h.id, other.id, way, h.reach, h.records, other.wanted)
	}
}

func TestHeartbeats(t *testing.T) {
	sender, receiver := HeartbeatAuth{Key: []byte("one")}, HeartbeatAuth{Key: []byte("one")}
	first, second := sender.Next(7), sender.Next(7)
	forged := (&HeartbeatAuth{Key: []byte("another"), counter: 99}).Next(7)
	if Sender(first) != 7 || receiver.Fresh(forged) || !receiver.Fresh(second) || receiver.Fresh(second) || receiver.Fresh(first) {
		t.Error("a heartbeat counts that is forged, repeated or old; or a good one does not")
	}
}

func TestEndlessUpdate(t *testing.T) {
	endless := bytes.Repeat(appendMessage(nil, typeFlush, []byte("a")), 3*maxRecords)
	if _, err := ReadUpdate(bytes.NewReader(endless), "main", 11); !errors.Is(err, ErrMalformed) {
		t.Error(err)
	}
}

func FuzzStream(f *testing.F) {
	hello := Hello{Heartbeat: interval, Peers: map[string]netip.AddrPort{"n1": netip.MustParseAddrPort("192.0.2.1:8446")}}
	b, err := medium.Encode("main", medium.Record{Author: 11, Version: medium.Version{Incarnation: 1, Counter: 1}, Node: &medium.Node{Name: "n1"}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(appendMessage(appendMessage(appendMessage(hello.Bytes(), typeRecord, b), typeFlush, []byte("a")), typeEnd, []byte{0, 0, 0, 13}))
	f.Fuzz(func(t *testing.T, stream []byte) {
		c, r := New(Options{Cluster: "main", Self: 12, Others: []routerid.ID{11, 13}, Heartbeat: interval}), bytes.NewReader(stream)
		c.Listening(time.Hour)
		c.HandleProbeResult(time.Hour, 11, true)
		c.Step(time.Hour)
		hello, err := ReadHello(r)
		for c.HandleHello(time.Hour, 11, hello); err == nil; c.Step(time.Hour) {
			var u Update
			if u, err = ReadUpdate(r, "main", 11); err == nil {
				err = c.HandleUpdate(time.Hour, 11, u)
			}
		}
		c.Step(time.Hour)
		if c.Deadline() <= time.Hour {
			t.Error("it would never sleep")
		}
	})
}
