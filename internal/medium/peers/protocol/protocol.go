// Package protocol is the state machine of the medium in which nodes talk to each other directly
// (docs/internals/decisions/peers.md). It is pure: package peers has the sockets.
//
// Each node subscribes to each other one, and gets its records as a stream and its heartbeats as datagrams. As with
// OSPF, host and daemon failures are distinguished: a host is reachable while its kernel responds, and its records
// exist while its srrd streams them.
package protocol

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// Options of a Core.
type Options struct {
	Cluster   string
	Self      routerid.ID
	Others    []routerid.ID
	Heartbeat time.Duration
	Tolerance time.Duration // extends every wait for a peer or the gateway
	// BesideOSPF: the incarnations follow the OSPF medium, so this one continues with the current one after a failure.
	BesideOSPF bool
}

// Action is an I/O operation that the caller must perform.
type Action struct {
	Urgent bool // ProbeGateway: an earlier response is no answer
	Do     ActionKind
	Peer   routerid.ID
	Via    routerid.ID // of Subscribe: the relay; 0: direct
}

// ActionKind is the kind of an Action.
type ActionKind uint8

// The kinds of actions.
const (
	Probe        ActionKind = iota // connect by TCP; call HandleProbeResult if accepted or refused
	Subscribe                      // open a stream; call HandleHello, HandleUpdate, and finally HandleStreamEnd
	Disconnect                     // close the stream, and report nothing more about it
	ProbeGateway                   // call GatewayAnswered on a response
	CheckLAN                       // call LANAnswered
)

// Never is later than everything.
const Never = time.Duration(1<<63 - 1)

const (
	// startupWait is how long a starting node waits for peers that do not answer.
	startupWait = time.Second
	// searchWindow is how long a node that has regained a neighbor waits for the others: its kernel retries address
	// resolution only once a second.
	searchWindow = 1500 * time.Millisecond
	// maxPlausibleIncarnation is far above any clock, and leaves room below the highest incarnation that a record can have.
	maxPlausibleIncarnation = 1 << 61
)

// Core is the medium of one node. Its methods take inputs; Step returns the resulting events and actions.
type Core struct {
	opt      Options
	peers    []*peer // by router ID
	gateway  gateway
	snapshot *Snapshot
	wanted   []medium.Record
	refused  map[string]medium.Version // versions already reported as Refused

	listening, up bool
	alone         bool // neither a peer nor the gateway answers
	began         time.Duration
	searchUntil   time.Duration
	floor         uint64 // incarnations up to this one are flooded no more
	deadline      time.Duration

	reach   map[routerid.ID]medium.Reach // as last reported; nil: never
	links   medium.Links
	events  []medium.Event
	actions []Action
}

// New returns a core that is down.
func New(o Options) *Core {
	c := &Core{opt: o, snapshot: &Snapshot{}, deadline: Never}
	for _, id := range slices.Sorted(slices.Values(o.Others)) {
		c.peers = append(c.peers, c.newPeer(id))
	}
	return c
}

// Snapshot returns the state to publish to subscribers. The pointer changes whenever the state does.
func (c *Core) Snapshot() *Snapshot { return c.snapshot }

// Deadline returns when Step must be called if there is no input.
func (c *Core) Deadline() time.Duration { return c.deadline }

func (c *Core) emit(e medium.Event) { c.events = append(c.events, e) }

func (c *Core) act(a Action) { c.actions = append(c.actions, a) }

// wakeAt reports whether a time has come, and otherwise schedules a Step for it.
func (c *Core) wakeAt(now, at time.Duration) (come bool) {
	if now < at {
		c.deadline = min(c.deadline, at)
	}
	return now >= at
}

// Listening: peers can subscribe from now on.
func (c *Core) Listening(now time.Duration) {
	c.listening, c.began, c.gateway, c.reach, c.links = true, now, gateway{}, nil, medium.Links{}
}

// ListenFailed takes the medium down: peers cannot subscribe.
func (c *Core) ListenFailed(err error) {
	if len(c.wanted) > 0 && !c.opt.BesideOSPF {
		c.floor = max(c.floor, c.wanted[0].Version.Incarnation)
	}
	c.listening, c.up = false, false
	c.emit(medium.Down{Err: err})
	c.flood()
	for _, p := range c.peers {
		c.disconnect(p)
		c.forget(p, 0)
		*p = peer{
			id: p.id, interval: c.opt.Heartbeat, added: p.added, removed: p.removed, streamedAt: p.streamedAt,
			records: p.records, holds: p.holds, highest: p.highest,
		}
	}
}

// Set implements medium.Medium.Set.
func (c *Core) Set(records []medium.Record) {
	c.wanted = records
	for _, r := range records {
		c.floor = max(c.floor, max(r.Version.Incarnation, 1)-1)
	}
	c.flood()
}

// flood publishes the wanted records in the snapshot and echoes them.
func (c *Core) flood() {
	old, next, refused := c.snapshot.records, map[string]encoded{}, map[string]medium.Version{}
	for _, r := range c.wanted {
		name := r.Key().Service
		if !c.up || r.Version.Incarnation <= c.floor {
			continue
		}
		if e := old[name]; e.version == r.Version {
			next[name] = e
			continue
		}
		b, err := medium.Encode(c.opt.Cluster, r)
		if r.Author != c.opt.Self {
			err = fmt.Errorf("send record: its author is %s, this node is %s", r.Author, c.opt.Self)
		}
		if err == nil {
			next[name] = encoded{r.Version, b}
			c.emit(medium.Seen{Record: r})
			continue
		}
		refused[name] = r.Version
		if c.refused[name] != r.Version {
			c.emit(medium.Refused{Key: r.Key(), Err: err})
		}
		if e, there := old[name]; there { // the peers keep the previous version
			next[name] = e
		}
	}
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if _, there := next[name]; !there {
			c.emit(medium.Gone{Key: medium.Key{Author: c.opt.Self, Service: name}, Version: old[name].version})
		}
	}
	c.refused = refused
	if !maps.EqualFunc(old, next, func(a, b encoded) bool { return a.version == b.version }) {
		c.snapshot = &Snapshot{next, c.snapshot.hears, c.snapshot.highest}
	}
}

// checkIncarnation handles the highest incarnation of this node that a peer knows. If it exceeds the current one, as
// after a loss of state with the clock set back, the peer would ignore this node's records.
func (c *Core) checkIncarnation(now time.Duration, highest uint64) {
	if highest > maxPlausibleIncarnation {
		return
	}
	if c.opt.BesideOSPF {
		c.emit(medium.Up{OwnHighest: highest}) // for package merge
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

// Step returns the events and actions that result from the inputs and the time.
func (c *Core) Step(now time.Duration) (events []medium.Event, actions []Action) {
	late := now - min(c.deadline, now)
	c.deadline = Never
	if c.listening {
		if late > c.opt.Heartbeat/2 {
			c.resumed(now, late)
		}
		c.dropRemoved(now)
		c.watch(now)
		c.levels(now)
	}
	c.updateSnapshot()
	events, actions, c.events, c.actions = c.events, c.actions, nil, nil
	return events, actions
}

// levels reports reachability and links, and Up at the start.
func (c *Core) levels(now time.Duration) {
	reach, links, missing := map[routerid.ID]medium.Reach{}, medium.Links{}, 0
	if g := &c.gateway; c.independent(g.id) {
		reach[g.id], links.Full = medium.Reach{State: medium.ReachUp, Source: "gateway"}, []routerid.ID{g.id}
	}
	links.Estranged = c.watchTrust(now)
	for _, p := range c.peers {
		switch {
		case c.expelled(now, p):
			if p.alive { // it still proves that the network works
				links.Full = append(links.Full, p.id)
			}
		case p.known && p.alive:
			reach[p.id] = medium.Reach{State: medium.ReachUp, Source: "heartbeat", Untrusted: p.untrusted()}
			links.Full = append(links.Full, p.id)
		case p.known && p.stream == open:
			reach[p.id] = medium.Reach{State: medium.ReachSuspect, Source: "another peer"}
		case p.known:
			reach[p.id] = medium.Reach{State: medium.ReachUp, Source: "another peer", Untrusted: p.untrusted()}
		case p.reachable:
			links.Exchanging++
		case p.expected():
			missing++
		}
	}
	if !c.up && (missing > 0 || links.Exchanging > 0 || links.Full == nil) && !c.wakeAt(now, c.began+startupWait) {
		return
	}
	if links.Full == nil && c.countExpected() == 0 { // there is no peer to be cut off from
		reach[Carrier], links.Full = medium.Reach{State: medium.ReachUp, Source: "no peers"}, []routerid.ID{Carrier}
	}
	alone := links.Full == nil
	if alone && c.gateway.lan { // clients on that LAN need neither a peer nor the gateway
		reach[Carrier], links.Full = medium.Reach{State: medium.ReachUp, Source: "carrier"}, []routerid.ID{Carrier}
	}
	slices.Sort(links.Full)
	if links.Full != nil && c.links.Full == nil || c.alone && !alone {
		c.searchUntil = now + searchWindow + c.opt.Tolerance
	}
	if missing > 0 && !c.wakeAt(now, c.searchUntil) {
		links.Exchanging += missing
	}
	c.alone, links.LANOnly = alone, links.Full != nil && (alone || c.links.LANOnly)
	links.CutOff = links.LANOnly && c.gateway.wasLostWithPeers
	c.emitLevels(links, reach)
	if links.LANOnly && !alone && links.Exchanging == 0 { // only after Reachable has listed the other nodes
		links.LANOnly = false
		links.CutOff = false
		c.emitLevels(links, reach)
	}
	if !alone && !links.LANOnly {
		c.gateway.wasLostWithPeers = false
	}
	if !c.up {
		c.up = true
		c.emit(medium.Up{OwnHighest: c.floor})
		c.flood()
	}
}

// emitLevels reports the snapshots that have changed. Links comes first: an isolated node that learned only of the loss
// of its peers would take over their services.
func (c *Core) emitLevels(links medium.Links, reach map[routerid.ID]medium.Reach) {
	if was := &c.links; c.reach == nil || links.Exchanging != was.Exchanging || links.LANOnly != was.LANOnly ||
		links.CutOff != was.CutOff || links.Estranged != was.Estranged || !slices.Equal(links.Full, was.Full) {
		c.links = links
		c.emit(links)
	}
	if c.reach == nil || !maps.Equal(reach, c.reach) {
		c.reach = reach
		c.emit(medium.Reachable{Routers: reach})
	}
}

// updateSnapshot refreshes the snapshot's list of connected peers and their highest incarnations.
func (c *Core) updateSnapshot() {
	var hears []routerid.ID
	highest := map[routerid.ID]uint64{}
	for _, p := range c.peers {
		highest[p.id] = p.highest
		if p.connected() {
			hears = append(hears, p.id)
		}
	}
	if !slices.Equal(hears, c.snapshot.hears) || !maps.Equal(highest, c.snapshot.highest) {
		c.snapshot = &Snapshot{c.snapshot.records, hears, highest}
	}
}
