package protocol

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

const (
	interval = 50 * time.Millisecond
	theRoute = routerid.ID(200) // the gateway
)

// world is hosts with a core each, on a network whose paths fail one by one and in one direction. It does what package
// direct and the kernels do, in steps of a millisecond.
type world struct {
	t         *testing.T
	random    *rand.Rand
	now       time.Duration
	hosts     []*host
	loss      int // per cent of the heartbeats
	tolerance time.Duration
	later     map[time.Duration][]func()
}

type host struct {
	id        routerid.ID
	on        bool
	core      *Core // nil: srrd does not run
	process   uint64
	due       bool
	frozen    bool                 // srrd does not run, while its clock does
	paused    bool                 // with frozen: neither does the kernel
	unlisted  map[routerid.ID]bool // the hosts that are missing from its list of peers
	blocked   map[routerid.ID]bool // the hosts that its packets do not reach
	following map[routerid.ID]*subscription
	wanted    []medium.Record
	version   medium.Version

	// The state that its medium has reported.
	up      bool
	records map[medium.Key]medium.Version
	reach   map[routerid.ID]medium.Reach
	links   medium.Links
	losses  map[routerid.ID][]time.Duration
	silent  map[routerid.ID][]time.Duration // since when a peer was reported silent, for each flush of its record a
	alone   bool                            // it has lost the last peer, and was not cut off
}

func (h *host) hello(to *host) Hello {
	return Hello{Heartbeat: interval, Highest: h.core.Snapshot().Highest(to.id), Process: h.process}
}

type subscription struct {
	author  *Core
	via     routerid.ID
	sent    *Snapshot
	last    time.Duration // time of the last message
	beatDue time.Duration
}

func newWorld(t *testing.T, seed uint64, hosts int) *world {
	return newTolerantWorld(t, seed, hosts, 0)
}

func newTolerantWorld(t *testing.T, seed uint64, hosts int, tolerance time.Duration) *world {
	w := &world{t: t, tolerance: tolerance, random: rand.New(rand.NewPCG(seed, 20)), now: time.Hour, later: map[time.Duration][]func(){}}
	for i := range hosts {
		w.hosts = append(w.hosts, &host{id: routerid.ID(11 + i), on: true, blocked: map[routerid.ID]bool{}, unlisted: map[routerid.ID]bool{}})
	}
	for _, h := range w.hosts {
		w.start(h)
	}
	w.run(4 * time.Second)
	return w
}

func (w *world) host(id routerid.ID) *host { return w.hosts[id-11] }

func (w *world) others(h *host) (ids []routerid.ID) {
	for _, other := range w.hosts {
		if other != h && !h.unlisted[other.id] {
			ids = append(ids, other.id)
		}
	}
	return ids
}

// list adds a host to the peers of another, or removes it, by a reload.
func (w *world) list(h, other *host, listed bool) {
	h.unlisted[other.id] = !listed
	if h.core != nil {
		h.core.SetOthers(w.now, w.others(h))
		h.due = true
	}
}

func (w *world) start(h *host) {
	o := Options{Cluster: "main", Self: h.id, Others: w.others(h), Heartbeat: interval, Tolerance: w.tolerance}
	*h = host{
		id: h.id, on: true, core: New(o), due: true, blocked: h.blocked, unlisted: h.unlisted, version: h.version,
		following: map[routerid.ID]*subscription{}, records: map[medium.Key]medium.Version{}, losses: map[routerid.ID][]time.Duration{},
		silent: map[routerid.ID][]time.Duration{}, process: h.process + 1,
	}
	h.core.Listening(w.now)
}

// say has a host flood new versions of count records.
func (w *world) say(h *host, count int) {
	if h.core == nil || !h.up {
		return
	}
	h.wanted = nil
	for _, name := range []string{"a", "b", "c"}[:count] {
		h.version.Counter++
		h.wanted = append(h.wanted, medium.Record{
			Author: h.id, Nonce: 1, Version: h.version, Instance: &medium.Instance{Service: name, State: service.Stopped},
		})
	}
	h.core.Set(h.wanted)
	h.due = true
}

func (w *world) passes(from, to *host) bool {
	return from.on && to.on && !from.paused && !to.paused && !from.blocked[to.id]
}

func (w *world) bothWays(a, b *host) bool {
	return w.passes(a, b) && w.passes(b, a)
}

// soon hands a core an input after up to most milliseconds, if it still runs then.
func (w *world) soon(h *host, most int, fact func(*Core)) {
	at, core := w.now+time.Duration(1+w.random.IntN(most))*time.Millisecond, h.core
	w.later[at] = append(w.later[at], func() {
		if h.core == core && !h.frozen {
			fact(core)
			h.due = true
		}
	})
}

func (w *world) run(length time.Duration) {
	for end := w.now + length; w.now < end; w.now += time.Millisecond {
		for _, f := range w.later[w.now] {
			f()
		}
		delete(w.later, w.now)
		for _, h := range w.hosts {
			if h.frozen {
				continue
			}
			for _, author := range w.hosts {
				if s := h.following[author.id]; h.core != nil && s != nil {
					w.carry(h, author, s)
				}
			}
			if h.core != nil && (h.due || w.now >= h.core.Deadline()) {
				w.step(h)
			}
		}
	}
}

// carry moves a stream on.
func (w *world) carry(h, author *host, s *subscription) {
	way := w.bothWays(h, author) && !author.frozen
	if s.via != 0 {
		via := w.host(s.via)
		way = via.core != nil && !via.frozen && !author.frozen && w.bothWays(h, via) && w.bothWays(via, author)
	}
	if way && (s.author == nil || author.core != s.author) || w.now-s.last > Patience {
		delete(h.following, author.id)
		h.core.HandleStreamEnd(w.now, author.id, false)
		h.due = true
		return
	}
	if s.sent != nil && s.via == 0 && author.core == s.author && !author.frozen && w.now >= s.beatDue {
		s.beatDue = w.now + interval
		if w.passes(author, h) && w.random.IntN(100) >= w.loss {
			w.soon(h, 4, func(c *Core) {
				if h.following[author.id] == s {
					c.HandleHeartbeat(w.now, author.id)
				}
			})
		}
	}
	if !way || s.sent == author.core.Snapshot() && w.now-s.last < KeepAlive {
		return
	}
	if s.sent == nil {
		h.core.HandleHello(w.now, author.id, author.hello(h))
		author.core.HandleSubscriber(w.now, h.id, h.hello(author))
		author.due = true
	}
	u, err := ReadUpdate(bytes.NewReader(author.core.Snapshot().AppendUpdate(nil, s.sent)), "main", author.id)
	if err == nil {
		err = h.core.HandleUpdate(w.now, author.id, u)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	s.sent, s.last, h.due = author.core.Snapshot(), w.now, true
}

func (w *world) step(h *host) {
	h.due = false
	events, actions := h.core.Step(w.now)
	if h.core.Deadline() <= w.now {
		w.t.Fatalf("%s would never sleep", h.id)
	}
	for _, a := range actions {
		w.do(h, a)
	}
	for _, e := range events {
		w.hear(h, e)
	}
}

func (w *world) do(h *host, a Action) {
	switch a.Do {
	case Probe:
		if other := w.host(a.Peer); w.bothWays(h, other) {
			listens := other.core != nil
			w.soon(h, 2, func(c *Core) { c.HandleProbeResult(w.now, a.Peer, listens) })
		}
	case Subscribe:
		if h.following[a.Peer] != nil {
			w.t.Fatalf("%s subscribes to %s twice", h.id, a.Peer)
		}
		h.following[a.Peer] = &subscription{author: w.host(a.Peer).core, via: a.Via, last: w.now}
	case Disconnect:
		delete(h.following, a.Peer)
	case ProbeGateway:
		if !h.blocked[theRoute] {
			w.soon(h, 2, func(c *Core) { c.GatewayAnswered(theRoute) })
		}
	case CheckLAN:
		w.soon(h, 2, func(c *Core) { c.LANAnswered(false) })
	}
}

func (w *world) hear(h *host, e medium.Event) {
	switch e := e.(type) {
	case medium.Up:
		h.up, h.version = true, medium.Version{Incarnation: max(h.version.Incarnation, e.OwnHighest) + 1}
		w.soon(h, 1, func(*Core) { w.say(h, 2) })
	case medium.Down:
		h.up = false
	case medium.Seen:
		if k := e.Record.Key(); e.Record.Version.Less(h.records[k]) {
			w.t.Fatalf("%s sees %v of %v after %v", h.id, e.Record.Version, k, h.records[k])
		}
		h.records[e.Record.Key()] = e.Record.Version
	case medium.Gone:
		if h.records[e.Key] != e.Version {
			w.t.Fatalf("%s: %v is gone, and was not there", h.id, e)
		}
		delete(h.records, e.Key)
		if e.Key.Service == "a" {
			h.silent[e.Key.Author] = append(h.silent[e.Key.Author], w.now-e.Silent)
		}
	case medium.Links:
		h.links = e
	case medium.Reachable:
		for id := range h.reach {
			if _, still := e.Routers[id]; !still {
				h.losses[id] = append(h.losses[id], w.now)
				h.alone = h.alone || len(h.links.Full) > 0 && !slices.ContainsFunc(w.hosts, func(o *host) bool { return e.Routers[o.id].State != 0 })
			}
		}
		h.reach = e.Routers
	}
}

// knows reports whether a host has just the records that another one floods.
func (w *world) knows(h, author *host) bool {
	count := 0
	for k := range h.records {
		if k.Author == author.id {
			count++
		}
	}
	if author.core == nil {
		return count == 0
	}
	return count == len(author.wanted) && !slices.ContainsFunc(author.wanted, func(r medium.Record) bool { return h.records[r.Key()] != r.Version })
}
