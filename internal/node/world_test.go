package node_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/routing/uplink"
	"srr/internal/service"
	"srr/sim/event"
)

// world runs several cores on one virtual clock. Flooding takes a millisecond,
// the loss of a node is noticed after detect, primitives take as long as told.
type world struct {
	reportsTimeoutAfter time.Duration // how long the runner takes to end a call that has timed out

	silentTwin *host // see guard
	queue      event.Queue
	hosts      map[string]*host
	names      []string
	part       map[string]int // partition of each host
	out        *strings.Builder
	detect     time.Duration
	specs      map[string]map[string]service.Spec // host → service
	parted     map[string]bool                    // hosts whose second router is no neighbor any more
	bad        []string                           // invariant violations
	noise      bool                               // print also calls
	// fullHints: suggested commands have their arguments, as in srrd.
	fullHints bool
	// checked: checks run by themselves.
	checked bool
	// exact makes a starting daemon reach only routers that its own has exchanged databases with, and miss records
	// that were flooded only earlier.
	exact     bool
	tolerance map[string]time.Duration // by host
	parallel  int                      // starts at once; 0: the default
	// inOrder: of equal nodes the one with the highest router ID has drawn the highest lots.
	inOrder bool
	// upgrades: some daemons are of a version that draws no lots.
	upgrades bool
	// asked makes the world query each core before and after each step.
	asked bool
	// objected, if asked, is given the objections of each explanation.
	objected func([]string)
	// registry is outside of all hosts: `publish` writes the host into it, `stop` clears it.
	registry map[string]string
	// routed is called with the addresses of a service that a host now announces, and the desired routes.
	routed func(h *host, name string, now []netip.Addr, r node.WantRoute)
}

const (
	floodDelay = time.Millisecond
	detect     = 50 * time.Millisecond
)

// host is one machine: its daemon's core, and what is real on it.
type host struct {
	routers         int          // that are on its side of any partition; see addRouters
	unseen          medium.Reach // of the hosts that it does not see; see rollCall
	isAloneInArea   bool
	lacksHeartbeats bool // of the hosts that it has routes to
	isUnheard       bool // those hosts are overdue, because they do not receive its replies
	routersLag      bool // they have yet to notice a partition
	lacksRoutes     bool // to the other sites, although these may have routes to it
	lacksGuards     bool // its node record has the level of version 1.2.0
	isEarly         bool // early-address has an effect

	w         *world
	name      string
	id        routerid.ID
	on        bool
	core      *node.Node
	life      int  // of the daemon
	released  bool // it is of a version that draws no lots
	boots     int
	clone     byte                         // not 0: another machine has its router ID
	ospf      bool                         // ospfd runs
	told      map[routerid.ID]medium.Reach // the reachability last reported to its daemon
	full      bool                         // its router has exchanged databases with it
	unplugged bool                         // the link of all its addresses is down
	unreached map[string]bool              // services with an address that cannot be announced from here
	unrouted  bool                         // its routes reach no router
	medium    bool
	saved     map[string]json.RawMessage   // the state file
	lsdb      map[medium.Key]medium.Record // flooded by others and itself
	flood     map[medium.Key]medium.Record // own records
	// refused are the versions that its medium did not take.
	refused map[medium.Key]medium.Version
	routes  map[string]node.Route
	known   map[string]node.Route // the routes last reported to the daemon
	// announced are the addresses of a service that are on lo, if any are.
	announced map[string][]netip.Addr
	expires   map[string]time.Duration // of announced addresses; none: the daemon renews it
	calls     map[string]uint64
	procs     map[string]bool   // really running
	behave    map[string]string // "web start" → ok | fail | hang | recall | unverified; "web flood" → refuse
	wake      time.Duration
	health    map[string]service.Health // check results; default: up
	wants     map[string]node.CheckWant
	rounds    map[string]int      // of checks: an older one ends
	probes    map[string]uint64   // the IDs that are being served
	heard     map[medium.Key]bool // the holds last reported to this daemon

	wantedCalls map[string]node.Call // those of the last output
}

// carrierOnly is the part of the network of a host that has nothing but the carrier of its LAN.
const carrierOnly = 10

func newWorld(out *strings.Builder) *world {
	return &world{hosts: map[string]*host{}, part: map[string]int{}, out: out, detect: detect, specs: map[string]map[string]service.Spec{}, parted: map[string]bool{}, registry: map[string]string{}}
}

func (w *world) addHost(name string) *host {
	id := routerid.ID(0x0a000000 + len(w.names) + 1)
	h := &host{
		w: w, name: name, id: id, refused: map[medium.Key]medium.Version{}, saved: map[string]json.RawMessage{}, behave: map[string]string{},
		health: map[string]service.Health{}, wants: map[string]node.CheckWant{}, rounds: map[string]int{},
	}
	w.hosts[name], w.names = h, append(w.names, name)
	w.specs[name] = map[string]service.Spec{}
	return h
}

// addClone adds a machine that has the router ID and the services of another.
func (w *world) addClone(name, of string) {
	h := w.addHost(name)
	h.id, h.clone = w.hosts[of].id, byte(len(w.names))
	w.specs[name] = maps.Clone(w.specs[of])
}

// now is the boot clock of all hosts, which have been up for an hour at the start.
func (w *world) now() time.Duration { return time.Hour + w.queue.Now() }

// at schedules an event after d. It is dropped if the life of h, which may be nil, ends before.
func (w *world) at(d time.Duration, h *host, do func()) {
	if h == nil {
		w.queue.After(d, do)
		return
	}
	life := h.life
	w.queue.After(d, func() {
		if h.life == life {
			do()
		}
	})
}

// run lets d pass.
func (w *world) run(d time.Duration) {
	if !w.queue.Run(w.queue.Now()+d, func() bool { return false }) {
		panic("time stands still")
	}
}

var wallStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func (w *world) time() node.Now {
	return node.Now{Boot: w.now(), Wall: wallStart.Add(w.now())}
}

// boot switches a host on, as after a power-off.
func (h *host) boot() {
	h.on, h.ospf = true, true
	h.boots++
	h.lsdb, h.flood = map[medium.Key]medium.Record{}, map[medium.Key]medium.Record{}
	h.routes, h.expires, h.procs = map[string]node.Route{}, map[string]time.Duration{}, map[string]bool{}
	h.announced = map[string][]netip.Addr{}
	h.startDaemon()
	boots := h.boots
	h.full = false
	h.w.at(2*time.Second, nil, func() {
		if h.boots == boots && h.on {
			h.full = true
			h.w.topology(0)
		}
	})
}

// reset switches a host off and on so fast that its neighbors do not notice: its ospfd is there
// again before they miss it, and flushes what the last one had flooded.
func (h *host) reset() {
	h.life++
	h.boots++
	h.core, h.medium = nil, false
	h.flood = map[medium.Key]medium.Record{}
	h.routes, h.expires, h.procs = map[string]node.Route{}, map[string]time.Duration{}, map[string]bool{}
	h.startDaemon()
	h.w.topology(1100 * time.Millisecond)
}

func (h *host) bootID() medium.BootID {
	return medium.BootID{byte(h.id), byte(h.boots), h.clone}
}

func (h *host) startDaemon() {
	h.life++
	h.calls, h.heard, h.known = map[string]uint64{}, map[medium.Key]bool{}, map[string]node.Route{}
	clear(h.wants)
	h.probes = map[string]uint64{}
	found := map[string]node.Found{}
	for name := range h.w.specs[h.name] { // as the daemon's probe
		f := node.Found{Running: h.procs[name], Text: "processes"}
		if h.routes[name].Announced {
			f.Announced = h.announced[name]
		}
		if f.Running || len(f.Announced) > 0 {
			found[name] = f
		}
	}
	o := h.options()
	saved, err := node.Decode(h.saved)
	if err != nil {
		panic(err)
	}
	o.Saved, o.Found = saved, found
	h.core = node.New(h.w.time(), o)
	h.released = h.w.upgrades && (h.life+int(h.id))%3 != 0
	h.wake = 1 << 62
	h.apply()
	h.w.at(20*time.Millisecond, h, func() {
		if h.ospf {
			h.connect()
		}
	})
}

// options returns the current configuration of the host.
func (h *host) options() node.Options {
	return node.Options{
		Cluster: "test", Name: h.name, RouterID: h.id, Boot: h.bootID(), Seed: uint64(h.id)*7919 + uint64(h.clone),
		ParallelStarts: h.w.parallel, Tolerance: h.w.tolerance[h.name], TerseHints: !h.w.fullHints,
		Audit:    func(finding string) { h.w.bad = append(h.w.bad, h.w.clock()+" "+h.name+" fails its audit "+finding) },
		Services: slices.SortedFunc(maps.Values(h.w.specs[h.name]), func(a, b service.Spec) int { return strings.Compare(a.Name, b.Name) }),
	}
}

// connect brings the medium up: everything in the LSDB is replayed.
func (h *host) connect() {
	if h.w.exact {
		h.w.exchange(h)
	}
	h.medium = true
	h.w.levels(h)
	var own uint64
	for _, k := range sortedKeys(h.lsdb) {
		r := h.lsdb[k]
		if k.Author == h.id {
			own = max(own, r.Version.Incarnation)
		}
		h.hears(r)
		h.step(node.Medium{Event: medium.Seen{Record: r}})
	}
	h.step(node.Medium{Event: medium.Up{OwnHighest: own}})
}

func sortedKeys(m map[medium.Key]medium.Record) []medium.Key {
	return slices.SortedFunc(maps.Keys(m), func(a, b medium.Key) int {
		return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Service, b.Service))
	})
}

// killDaemon ends srrd; its records are flushed, its addresses run out.
func (h *host) killDaemon() {
	detached := h.core != nil && h.detached()
	h.life++
	h.core, h.medium = nil, false
	for _, k := range sortedKeys(h.flood) {
		h.flush(k)
	}
	lifetime := 5 * time.Second
	if detached {
		lifetime = time.Minute
	}
	end := h.w.now() + lifetime
	for name, r := range h.routes {
		if h.expires[name] == 0 && r.Announced {
			h.expires[name] = end
		}
	}
	boots := h.boots
	h.w.at(lifetime, nil, func() {
		if h.boots == boots && h.on {
			h.expire(end)
		}
	})
}

// expire removes the addresses that were not renewed.
func (h *host) expire(end time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(h.expires)) {
		if h.expires[name] != end {
			continue
		}
		delete(h.expires, name)
		delete(h.announced, name)
		r := node.Route{Owned: h.routes[name].Owned}
		h.routes[name], h.known[name] = r, r
		h.step(node.Routed{Service: name, Route: r})
	}
}

// detached reports whether the daemon has flooded that it leaves everything running.
func (h *host) detached() bool {
	r, ok := h.flood[medium.Key{Author: h.id}]
	return ok && r.Node.Flags.Has(medium.Detached)
}

// powerOff ends everything on the host; its records stay in the others' databases.
func (h *host) powerOff() {
	h.life++
	h.on, h.ospf, h.core, h.medium = false, false, nil, false
	h.procs, h.routes, h.expires = map[string]bool{}, map[string]node.Route{}, map[string]time.Duration{}
	h.w.at(h.w.detect, nil, func() { h.w.topology(0) })
}

// killOSPF ends ospfd: the daemon's medium is lost at once, neighbors notice soon.
func (h *host) killOSPF(back time.Duration) {
	h.medium, h.ospf = false, false
	boots := h.boots
	h.lsdb = map[medium.Key]medium.Record{}
	h.flood = map[medium.Key]medium.Record{}
	h.step(node.Medium{Event: medium.Down{Err: fmt.Errorf("end of file")}})
	h.w.at(3*time.Millisecond, nil, func() { h.w.topology(0) })
	if back > 0 {
		h.w.at(back, nil, func() {
			if h.boots != boots || !h.on || h.ospf {
				return
			}
			h.ospf = true
			h.w.exchange(h)
			if h.core != nil {
				h.connect()
			}
			h.w.topology(0)
		})
	}
}

func (w *world) sees(a, b *host) bool {
	return a.ospf && b.ospf && a.full && b.full && w.part[a.name] == w.part[b.name] && w.part[a.name] < 8
}

// topology reports reachability to every daemon, and exchanges databases.
func (w *world) topology(d time.Duration) {
	for _, name := range w.names {
		h := w.hosts[name]
		w.at(d, nil, func() {
			if h.ospf {
				w.exchange(h)
			}
			if h.core != nil && h.medium {
				w.levels(h)
			}
		})
	}
}

// exchange merges the databases of all hosts that see h into h's.
func (w *world) exchange(h *host) {
	part := []*host{h}
	for _, name := range w.names {
		if o := w.hosts[name]; o != h && w.sees(h, o) {
			part = append(part, o)
		}
	}
	for _, x := range part {
		for _, o := range part {
			if x != o {
				x.forget(o)
			}
		}
	}
	for _, o := range part[1:] {
		for _, k := range sortedKeys(o.lsdb) {
			h.receive(o.lsdb[k])
		}
	}
}

// forget drops the records of o that h still has but o no longer floods: o's router flushes them during the exchange
// (RFC 2328, section 13.4).
func (h *host) forget(o *host) {
	for _, k := range sortedKeys(h.lsdb) {
		r := h.lsdb[k]
		if now, ok := o.flood[k]; k.Author != o.id || ok && !now.Version.Less(r.Version) || o.cloneFloods(r) {
			continue
		}
		h.dropRecord(k)
	}
}

func (h *host) dropRecord(k medium.Key) {
	version := h.lsdb[k].Version
	delete(h.lsdb, k)
	if h.core != nil && h.medium {
		h.step(node.Medium{Event: medium.Gone{Key: k, Version: version}})
	}
}

// cloneFloods reports whether a record is of another machine with the same router ID.
func (h *host) cloneFloods(r medium.Record) bool {
	for _, o := range h.w.hosts {
		if now, ok := o.flood[r.Key()]; o != h && o.id == h.id && ok && now.Version == r.Version {
			return true
		}
	}
	return false
}

// levels reports routers and links. Two routers (10.0.0.253, unless it parted
// from the host, and 10.0.0.254) are in every partition but number 9, which is nowhere; in number 8 one is a neighbor, but
// there are no paths.
func (w *world) levels(h *host) {
	up := medium.Reach{State: medium.ReachUp, Source: "spf"}
	routers := map[routerid.ID]medium.Reach{}
	links := medium.Links{}
	switch {
	case w.part[h.name] == 9:
	case w.part[h.name] == carrierOnly:
		routers[1], links.Full, links.LANOnly = up, []routerid.ID{1}, true
	case w.part[h.name] == 8:
		links.Full = []routerid.ID{0x0a0000fe}
	case !h.full:
		links.Exchanging = 1
	default:
		routers[0x0a0000fd], routers[0x0a0000fe] = up, up
		links.Full = []routerid.ID{0x0a0000fe}
		if !w.parted[h.name] {
			links.Full = []routerid.ID{0x0a0000fd, 0x0a0000fe}
		}
		for _, name := range w.names {
			if o := w.hosts[name]; o.id != h.id && w.sees(h, o) && !h.lacksRoutes {
				routers[o.id] = up
			} else if o.id != h.id && h.unseen.Silence != medium.NotCalled {
				routers[o.id] = h.unseen
			}
		}
		for _, o := range w.hosts {
			if r, isRouted := routers[o.id]; isRouted {
				r.InOtherArea = h.isAloneInArea
				r.LacksHeartbeats = h.lacksHeartbeats
				if h.isUnheard {
					r.Silence = medium.Overdue
				}
				routers[o.id] = r
			}
		}
		w.addRouters(h, routers)
	}
	h.step(node.Medium{Event: links})
	if h.isUnheard && maps.Equal(routers, h.told) {
		return // The end of a partition in one direction changes nothing here.
	}
	h.told = routers
	h.step(node.Medium{Event: medium.Reachable{Routers: routers}})
}

// receive takes a record into the database and shows it to the daemon.
func (h *host) receive(r medium.Record) {
	if old, ok := h.lsdb[r.Key()]; ok && !old.Version.Less(r.Version) {
		return
	}
	h.lsdb[r.Key()] = r
	if h.core != nil && h.medium {
		h.hears(r)
		h.step(node.Medium{Event: medium.Seen{Record: r}})
	}
}

func (h *host) hears(r medium.Record) {
	if r.Instance != nil {
		h.heard[r.Key()] = r.Instance.Holds()
	}
}

func (h *host) send(r medium.Record) {
	h.flood[r.Key()] = r
	h.w.at(floodDelay/2, nil, func() { h.receive(r) })
	for _, name := range h.w.names {
		if o := h.w.hosts[name]; o != h && h.w.sees(h, o) {
			h.w.at(floodDelay, nil, func() {
				if h.w.part[o.name] == h.w.part[h.name] && o.on {
					o.receive(r)
				}
			})
		}
	}
}

func (h *host) flush(k medium.Key) {
	r := h.flood[k]
	delete(h.flood, k)
	for _, name := range h.w.names {
		o := h.w.hosts[name]
		if o != h && !h.w.sees(h, o) {
			continue
		}
		h.w.at(floodDelay, nil, func() {
			if old, ok := o.lsdb[k]; ok && old.Version == r.Version {
				delete(o.lsdb, k)
				if o.core != nil && o.medium {
					o.step(node.Medium{Event: medium.Gone{Key: k, Version: r.Version}})
				}
			}
		})
	}
}

func (h *host) step(in node.Input) {
	if h.core == nil {
		return
	}
	h.ask()
	h.core.Step(h.w.time(), in)
	h.ask()
	h.apply()
}

// ask calls all query methods of the core.
func (h *host) ask() {
	if !h.w.asked {
		return
	}
	due := h.core.Deadline()
	h.core.Snapshot()
	for _, s := range h.w.specs[h.name] {
		e, _ := h.core.Explain(h.w.time(), s.Unit())
		h.w.objected(e.Objections)
	}
	h.core.Output()
	if now := h.core.Deadline(); now != due {
		h.w.bad = append(h.w.bad, fmt.Sprintf("%s %s was asked, and its deadline is %s, not %s", h.w.clock(), h.name, now, due))
	}
}

// apply applies the core's output, in the order of node.Output.
func (h *host) apply() {
	for range 10 {
		if h.released {
			h.core.ClaimAsReleased()
		}
		o := h.core.Output()
		if names := h.core.OutdatedRecords(); names != nil {
			h.w.bad = append(h.w.bad, fmt.Sprintf("%s %s has outdated records of %v, want none", h.w.clock(), h.name, names))
		}
		for key, value := range node.Encode(h.core.TakeSaves()) {
			h.saved[key] = value
			if value == nil {
				delete(h.saved, key)
			}
		}
		if h.applyRoutes(o) {
			continue
		}
		h.applyRecords(o)
		h.applyCalls(o)
		h.applyChecks(o)
		h.applyProbes(o)
		if o.Exit || h.detached() {
			h.w.at(2*floodDelay, h, h.killDaemon)
		}
		break
	}
	if untold := h.core.Untold(); untold != "" {
		h.w.bad = append(h.w.bad, fmt.Sprintf("%s %s has the alarms %s", h.w.clock(), h.name, untold))
	}
	h.print()
	h.schedule()
}

// applyRoutes reports whether a fact changed.
func (h *host) applyRoutes(o node.Output) bool {
	changed := false
	for name := range h.routes { // remove unwanted routes, including those of an earlier daemon
		if _, configured := h.w.specs[h.name][name]; !configured {
			delete(h.routes, name)
			delete(h.expires, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(h.w.specs[h.name])) {
		var want node.Route
		if r, ok := o.Routes[name]; ok {
			want = node.Route{Owned: true, Announced: r.Announce && (!r.Inherited || h.routes[name].Announced)}
			if !r.Inherited {
				delete(h.expires, name)
			}
		}
		want.IsEarly = h.isEarly
		if h.unreached[name] || h.unplugged {
			want.Path.Add(uplink.Address{Lost: true, Link: 1})
			want.Path.Add(uplink.Address{Lost: h.unplugged, Link: 1})
		}
		for _, next := range h.w.hosts {
			want.Awaited = want.Awaited || next.unrouted && next.id == o.Routes[name].Successor
		}
		now := announced(o.Routes[name])
		if o.Routes[name].Inherited {
			now = slices.DeleteFunc(now, func(a netip.Addr) bool { return !slices.Contains(h.announced[name], a) })
		}
		if h.w.routed != nil {
			h.w.routed(h, name, now, o.Routes[name])
		}
		h.announced[name] = now
		h.routes[name] = want
		if h.known[name] != want {
			h.known[name] = want
			h.core.Step(h.w.time(), node.Routed{Service: name, Route: want})
			changed = true
		}
	}
	return changed
}

func (h *host) applyRecords(o node.Output) {
	if !h.medium {
		return
	}
	now := map[medium.Key]bool{}
	for _, r := range o.Records {
		now[r.Key()] = true
		of := "node" // its own record
		if r.Instance != nil {
			of = r.Instance.Service
		}
		if h.behave[of+" flood"] == "refuse" {
			h.refuse(r)
			continue
		}
		if r.Node != nil && h.lacksGuards {
			r.Node = new(*r.Node)
			r.Node.Level = medium.LevelOfGuards - 1
		}
		if old, ok := h.flood[r.Key()]; !ok || old.Version != r.Version {
			h.send(r)
		}
	}
	for _, k := range sortedKeys(h.flood) {
		if !now[k] {
			h.flush(k)
		}
	}
}

// refuse simulates the medium's rejection of a record.
func (h *host) refuse(r medium.Record) {
	if h.refused[r.Key()] == r.Version {
		return
	}
	h.refused[r.Key()] = r.Version
	h.w.at(0, h, func() {
		h.step(node.Medium{Event: medium.Refused{Key: r.Key(), Err: errors.New("flood record: too large")}})
	})
}

func (h *host) applyCalls(o node.Output) {
	h.wantedCalls = o.Calls
	for _, name := range slices.Sorted(maps.Keys(o.Calls)) {
		if c := o.Calls[name]; h.calls[name] != c.ID {
			h.calls[name] = c.ID
			h.call(c)
		}
	}
	for name := range h.calls {
		if _, ok := o.Calls[name]; !ok {
			delete(h.calls, name)
		}
	}
}

// call carries out a primitive as the scenario says.
func (h *host) call(c node.Call) {
	key := c.Service + " " + c.Primitive.String()
	if c.Kill {
		key = c.Service + " kill"
	}
	if h.w.noise {
		fmt.Fprintf(h.w.out, "%s %s calls %s\n", h.w.clock(), h.name, strings.TrimSpace(key+" "+c.Peer))
	}
	r := service.Result{Outcome: service.OK, Verified: true}
	took := 5 * time.Millisecond
	switch b := h.behave[key]; b {
	case "fail":
		r = service.Result{Outcome: service.Failure, Code: 1, Text: "does not work", Verified: true}
	case "hang":
		took = c.Timeout + h.w.reportsTimeoutAfter
		r = service.Result{Outcome: service.TimedOut, Text: "killed", Verified: true}
	case "unverified":
		r = service.Result{Outcome: service.Failure, Code: 2, Text: "something is left"}
	case "recall":
		r = service.Result{Outcome: service.NotFinished, Recall: time.Second}
		delete(h.behave, key)
	case "standby":
		r = service.Result{Outcome: service.Declined, Text: "a replica"}
	case "recalls": // for ever
		r = service.Result{Outcome: service.NotFinished, Recall: time.Second}
	case "slow":
		took = 3 * time.Second
		if took > c.Timeout && !h.w.specs[h.name][c.Service].OwnTimeout[c.Primitive] {
			took = c.Timeout
			r = service.Result{Outcome: service.TimedOut, Text: "killed", Verified: true}
		}
	}
	if c.Primitive == service.Start && !c.Kill && !h.procs[c.Service] { // a recall goes on with what has begun
		h.procs[c.Service] = true
		h.guard(c.Service)
	}
	h.w.at(took, h, func() {
		if (c.Primitive == service.Stop || c.Kill) && r.Verified {
			h.procs[c.Service] = false
		}
		switch {
		case c.Primitive == service.Stop && !c.Kill:
			delete(h.w.registry, c.Service)
		case c.Primitive == service.Publish && r.Outcome == service.OK:
			h.w.registry[c.Service] = h.name
		}
		h.step(node.Done{Service: c.Service, ID: c.ID, Result: r})
	})
}

// guard checks against the ground truth that no service starts while a reachable host runs it (S6), unless that host
// has released its address.
func (h *host) guard(name string) {
	for _, other := range h.w.names {
		o := h.w.hosts[other]
		if _, reached := h.told[o.id]; o == h || !o.procs[name] || !reached || !h.w.sees(h, o) {
			continue
		}
		spec := h.w.specs[h.name][name]
		if spec.Release == service.ReleaseAddress && !o.routes[name].Announced {
			continue
		}
		if spec.Anycast > 0 && h.w.specs[other][name].Anycast > 0 {
			continue
		}
		if spec.Overlap && h.w.specs[other][name].Overlap {
			continue // the simulator knows when that is right
		}
		if h.w.silentTwin == o {
			continue // its clone has booted while its srrd was dead, which looks like a reboot
		}
		if h.w.exact && !h.heard[medium.Key{Author: o.id, Service: name}] {
			continue
		}
		h.w.bad = append(h.w.bad, fmt.Sprintf("%s %s starts %s while %s runs it", h.w.clock(), h.name, name, other))
	}
}

func (h *host) schedule() {
	d := h.core.Deadline()
	if d == h.wake || d > h.w.now()+1000*time.Hour {
		return
	}
	h.wake = d
	h.w.at(max(d-h.w.now(), 0), h, func() {
		h.wake = 1 << 62
		h.step(node.Tick{})
	})
}

func (w *world) clock() string { return fmt.Sprintf("%8.3f", (w.now() - time.Hour).Seconds()) }

func (h *host) print() {
	for _, e := range h.core.TakeEvents() {
		line := h.w.clock() + " " + h.name + " "
		switch e.Kind {
		case node.EventState:
			line += fmt.Sprintf("%s: %s -> %s (%s", e.Subject, e.From, e.To, e.Reason)
			if e.Detail != "" {
				line += ": " + e.Detail
			}
			line += ")"
		case node.EventAlarm:
			line += "alarm " + e.Subject + ": " + cmp.Or(e.Detail, "over")
			if e.Subject == string(alarm.Unsettled) {
				h.w.bad = append(h.w.bad, line)
			}
		case node.EventPeer:
			continue
		default:
			line += strings.TrimSpace(fmt.Sprintf("%s: %s %s", e.Subject, e.Reason, e.Detail))
		}
		fmt.Fprintln(h.w.out, line)
	}
}

// testSpec returns a service with the configuration's defaults.
func testSpec(name string) service.Spec {
	s := service.Spec{
		Name: name, Preference: 100, DeadAfter: 7 * time.Second,
		Recovery:  service.Recovery{Restarts: 3, RestartWindow: 10 * time.Minute, FailureTimeout: 10 * time.Minute, FailureMax: 2 * time.Hour},
		Addresses: []netip.Addr{netip.AddrFrom4([4]byte{10, 71, byte(len(name)), name[0]})},
	}
	for p := range s.Primitives {
		s.Primitives[p] = true
		s.Timeout[p] = 30 * time.Second
	}
	for _, p := range []service.Primitive{service.Join, service.Leave, service.Failed, service.Status, service.Check, service.Publish} {
		s.Primitives[p] = false
	}
	return s
}

func (w *world) withID(id routerid.ID) (hs []*host) {
	for _, name := range w.names {
		if h := w.hosts[name]; h.id == id {
			hs = append(hs, h)
		}
	}
	return hs
}

// applyChecks runs the checks that the core wants, if the world does so.
func (h *host) applyChecks(o node.Output) {
	if !h.w.checked {
		return
	}
	maps.DeleteFunc(h.wants, func(name string, _ node.CheckWant) bool {
		if _, ok := o.Checks[name]; ok {
			return false
		}
		h.rounds[name]++
		return true
	})
	for _, name := range slices.Sorted(maps.Keys(o.Checks)) {
		want := o.Checks[name]
		old, had := h.wants[name]
		if had && old == want {
			continue
		}
		h.wants[name] = want
		h.rounds[name]++
		first := 2 * time.Millisecond
		if had && old.Now == want.Now {
			first = pause(want)
		}
		h.checkAfter(name, h.rounds[name], first)
	}
}

func pause(want node.CheckWant) time.Duration { return cmp.Or(want.Every, 2*time.Second) }

func (h *host) checkAfter(name string, round int, d time.Duration) {
	h.w.at(d, h, func() {
		if h.rounds[name] != round || h.core == nil {
			return
		}
		found, said := h.health[name]
		if !said {
			found = service.Up
		}
		if spec := h.w.specs[h.name][name]; found == service.Up && !h.procs[name] && spec.Primitives[service.Start] && !spec.Leader {
			found = service.Down
		}
		h.checkAfter(name, round, pause(h.wants[name]))
		h.step(node.Checked{Service: name, Health: found, Last: found, Text: "probe"})
	})
}

// probeEvery is the period of probes.
const probeEvery = 30 * time.Second

// applyProbes runs the probes that the core wants.
func (h *host) applyProbes(o node.Output) {
	maps.DeleteFunc(h.probes, func(name string, id uint64) bool { return o.Probes[name].ID != id })
	for _, name := range slices.Sorted(maps.Keys(o.Probes)) {
		want := o.Probes[name]
		if h.probes[name] == want.ID {
			continue
		}
		h.probes[name] = want.ID
		switch {
		case !want.First:
			h.probeAfter(name, want.ID, probeEvery)
		case h.behave[name+" probe"] == "slow":
			h.probeAfter(name, want.ID, 3*time.Second)
		default:
			h.probeAfter(name, want.ID, 0)
		}
	}
}

func (h *host) probeAfter(name string, id uint64, d time.Duration) {
	h.w.at(d, h, func() {
		if h.probes[name] != id {
			return
		}
		in := node.Probed{Service: name, ID: id}
		switch {
		case h.behave[name+" probe"] == "fail":
			in.Finding, in.Text = node.ProbeFailed, "no response"
		case h.procs[name]:
			in.Finding, in.Text = node.Running, "processes"
		}
		h.probeAfter(name, id, probeEvery)
		h.step(in)
	})
}
