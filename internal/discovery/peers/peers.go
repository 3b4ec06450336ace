// Package peers decides everything of the medium in which nodes talk to each other directly
// (docs/decisions/peers.md). It is pure: package direct has the sockets.
//
// Each node subscribes to each other one, and gets its records as a stream and its heartbeats as
// datagrams. What OSPF tells apart is told apart here, too: a host can be reached as long as its kernel
// answers, and its records are there as long as its srrd talks.
package peers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

// Options of a Core.
type Options struct {
	Cluster   string
	Self      routerid.ID
	Others    []routerid.ID
	Heartbeat time.Duration
}

// Action is what the shell has to do.
type Action struct {
	Do   ActionKind
	Peer routerid.ID
	Via  routerid.ID // of Subscribe: who hands the stream on; 0: nobody
}

// ActionKind is the kind of an Action.
type ActionKind uint8

// The verbs.
const (
	Probe        ActionKind = iota // ask the peer's kernel for a connection, and tell Answered if it says yes or no
	Subscribe                      // open a stream; tell Greeted, Updated, and in the end Ended
	Disconnect                     // end the stream, and tell nothing more of it
	ProbeGateway                   // tell GatewayAnswered if it does
	CheckLAN                       // tell LANAnswered
)

// Never is later than everything.
const Never = time.Duration(1<<63 - 1)

const (
	// startupWait is how long a node that begins waits for peers that do not answer.
	startupWait = time.Second
	// searchWindow is for how long a node that has found anybody expects the others: its kernel asks for a
	// neighbor that was away only once a second.
	searchWindow = 1500 * time.Millisecond
	// maxPlausibleIncarnation is far above any clock, and leaves room below the highest incarnation that a record can have.
	maxPlausibleIncarnation = 1 << 61
)

// Core is the medium of one node. Its methods take facts; Step says what follows from them.
type Core struct {
	opt      Options
	peers    []*peer // by router ID
	gateway  gateway
	snapshot *Snapshot
	wanted   []discovery.Record
	refused  map[string]discovery.Version // what was told that it cannot be flooded

	listening, up bool
	alone         bool // neither a peer nor the gateway answers
	began         time.Duration
	searchUntil   time.Duration
	floor         uint64 // incarnations up to this one are flooded no more
	deadline      time.Duration

	reach   map[routerid.ID]discovery.Reach // as told last; nil: never
	links   discovery.Links
	events  []discovery.Event
	actions []Action
}

// New returns a core that is down.
func New(o Options) *Core {
	c := &Core{opt: o, snapshot: &Snapshot{}, deadline: Never}
	for _, id := range slices.Sorted(slices.Values(o.Others)) {
		c.peers = append(c.peers, &peer{id: id, interval: o.Heartbeat, records: map[string]discovery.Version{}})
	}
	return c
}

// Snapshot is what subscribers are to hear. It is another value whenever that has changed.
func (c *Core) Snapshot() *Snapshot { return c.snapshot }

// Deadline is when Step has something to do without a fact.
func (c *Core) Deadline() time.Duration { return c.deadline }

func (c *Core) emit(e discovery.Event) { c.events = append(c.events, e) }

func (c *Core) act(a Action) { c.actions = append(c.actions, a) }

// wakeAt reports whether a time has come, and otherwise sees to it that Step is called then.
func (c *Core) wakeAt(now, at time.Duration) (come bool) {
	if now < at {
		c.deadline = min(c.deadline, at)
	}
	return now >= at
}

// Listening: peers can subscribe from now on.
func (c *Core) Listening(now time.Duration) {
	c.listening, c.began, c.gateway, c.reach, c.links = true, now, gateway{}, nil, discovery.Links{}
}

// ListenFailed: they cannot, or not any more.
func (c *Core) ListenFailed(err error) {
	for _, r := range c.wanted {
		c.floor = max(c.floor, r.Version.Incarnation)
	}
	c.listening, c.up = false, false
	c.emit(discovery.Down{Err: err})
	c.flood()
	for _, p := range c.peers {
		c.disconnect(p)
		c.forget(p)
		*p = peer{id: p.id, interval: c.opt.Heartbeat, records: p.records, highest: p.highest}
	}
}

// Set is discovery.Medium's.
func (c *Core) Set(records []discovery.Record) {
	c.wanted = records
	for _, r := range records {
		c.floor = max(c.floor, max(r.Version.Incarnation, 1)-1)
	}
	c.flood()
}

// flood makes what is wanted what is said, and echoes it.
func (c *Core) flood() {
	old, next, refused := c.snapshot.records, map[string]encoded{}, map[string]discovery.Version{}
	for _, r := range c.wanted {
		name := r.Key().Service
		if !c.up || r.Version.Incarnation <= c.floor {
			continue
		}
		if e := old[name]; e.version == r.Version {
			next[name] = e
			continue
		}
		b, err := discovery.Encode(c.opt.Cluster, r)
		if r.Author != c.opt.Self {
			err = fmt.Errorf("flood record: its author is %s, this node is %s", r.Author, c.opt.Self)
		}
		if err == nil {
			next[name] = encoded{r.Version, b}
			c.emit(discovery.Seen{Record: r})
			continue
		}
		if refused[name] = r.Version; c.refused[name] != r.Version {
			c.emit(discovery.Refused{Key: r.Key(), Err: err})
		}
		if e, there := old[name]; there { // the others go by what it said last
			next[name] = e
		}
	}
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if _, there := next[name]; !there {
			c.emit(discovery.Gone{Key: discovery.Key{Author: c.opt.Self, Service: name}, Version: old[name].version})
		}
	}
	if c.refused = refused; !maps.EqualFunc(old, next, func(a, b encoded) bool { return a.version == b.version }) {
		c.snapshot = &Snapshot{next, c.snapshot.hears, c.snapshot.highest}
	}
}

// checkIncarnation: a peer knows an incarnation of this node. If that is above the present one, as after the
// loss of the state and with a clock that was set back, it takes nothing that this node says.
func (c *Core) checkIncarnation(now time.Duration, highest uint64) {
	if highest > maxPlausibleIncarnation {
		return
	}
	if c.up && len(c.wanted) > 0 && highest > c.wanted[0].Version.Incarnation {
		c.ListenFailed(errors.New("a peer knows a later incarnation of this node"))
		c.Listening(now)
	}
	if !c.up {
		c.floor = max(c.floor, highest)
	}
}

// Step returns what follows from the facts and the time.
func (c *Core) Step(now time.Duration) (events []discovery.Event, actions []Action) {
	stood := c.deadline != Never && now-c.deadline > c.opt.Heartbeat/2
	c.deadline = Never
	if c.listening {
		if stood {
			c.resetProbes()
		}
		c.watch(now)
		c.levels(now)
	}
	c.updateSnapshot()
	events, actions, c.events, c.actions = c.events, c.actions, nil, nil
	return events, actions
}

// levels tells who can be reached, and at the beginning that the medium is up.
func (c *Core) levels(now time.Duration) {
	reach, links, missing := map[routerid.ID]discovery.Reach{}, discovery.Links{}, 0
	if g := &c.gateway; c.independent(g.id) {
		reach[g.id], links.Full = discovery.Reach{State: discovery.ReachUp, Source: "gateway"}, []routerid.ID{g.id}
	}
	links.Estranged = c.watchTrust(now)
	for _, p := range c.peers {
		switch {
		case c.expelled(now, p):
			if p.alive { // it still proves that the network works
				links.Full = append(links.Full, p.id)
			}
		case p.known && p.alive:
			reach[p.id] = discovery.Reach{State: discovery.ReachUp, Source: "heartbeat", Untrusted: p.untrusted()}
			links.Full = append(links.Full, p.id)
		case p.known && p.stream == open:
			reach[p.id] = discovery.Reach{State: discovery.ReachSuspect, Source: "another peer"}
		case p.known:
			reach[p.id] = discovery.Reach{State: discovery.ReachUp, Source: "another peer", Untrusted: p.untrusted()}
		case p.reachable:
			links.Exchanging++
		default:
			missing++
		}
	}
	if !c.up && (missing > 0 || links.Exchanging > 0 || links.Full == nil) && !c.wakeAt(now, c.began+startupWait) {
		return
	}
	links.Unplugged = c.gateway.unplugged && missing > 0 && missing == len(c.peers)
	alone := links.Full == nil
	if alone && c.lanServes() {
		reach[Carrier], links.Full = discovery.Reach{State: discovery.ReachUp, Source: "carrier"}, []routerid.ID{Carrier}
	}
	if slices.Sort(links.Full); links.Full != nil && c.links.Full == nil || c.alone && !alone {
		c.searchUntil = now + searchWindow
	}
	if missing > 0 && !c.wakeAt(now, c.searchUntil) {
		links.Exchanging += missing
	}
	c.alone, links.LANOnly = alone, links.Full != nil && (alone || c.links.LANOnly)
	c.emitLevels(links, reach)
	if links.LANOnly && !alone && links.Exchanging == 0 { // only now that the core knows who else is there
		links.LANOnly = false
		c.emitLevels(links, reach)
	}
	if !c.up {
		c.up = true
		c.emit(discovery.Up{OwnHighest: c.floor})
		c.flood()
	}
}

// emitLevels tells those that have changed. A node that is cut off hears that first: the loss of the others
// alone would start what they run.
func (c *Core) emitLevels(links discovery.Links, reach map[routerid.ID]discovery.Reach) {
	if was := &c.links; c.reach == nil || links.Exchanging != was.Exchanging || links.LANOnly != was.LANOnly || links.Unplugged != was.Unplugged ||
		links.Estranged != was.Estranged || !slices.Equal(links.Full, was.Full) {
		c.links = links
		c.emit(links)
	}
	if c.reach == nil || !maps.Equal(reach, c.reach) {
		c.reach = reach
		c.emit(discovery.Reachable{Routers: reach})
	}
}

// updateSnapshot keeps up to date what this node says of the others.
func (c *Core) updateSnapshot() {
	var hears []routerid.ID
	highest := map[routerid.ID]uint64{}
	for _, p := range c.peers {
		if highest[p.id] = p.highest; p.connected() {
			hears = append(hears, p.id)
		}
	}
	if !slices.Equal(hears, c.snapshot.hears) || !maps.Equal(highest, c.snapshot.highest) {
		c.snapshot = &Snapshot{c.snapshot.records, hears, highest}
	}
}
