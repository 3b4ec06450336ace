// Package membership is what this node knows of the others: who can be reached, what they say, and
// what they may run without saying so. It is pure, and decides nothing for this node: that reads
// the view, and finds in Touched and News what it has to look at again.
package membership

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/timerheap"
	"srr/internal/discovery"
	"srr/internal/service"
)

// Never is later than every deadline.
const Never = time.Duration(1<<63 - 1)

// Options are what a view depends on.
type Options struct {
	// DetachFor is for how long the addresses of a detached srrd live on.
	DetachFor time.Duration
	// AloneAfter is how long it is believed that others are there of whom nothing is heard.
	AloneAfter time.Duration
	// StartCutOff: no neighbor is needed to know who is alive, as on a LAN without a router.
	StartCutOff bool
	// Direct: nodes talk to each other, and no LSA has to be sent again before one is found.
	Direct bool
}

// View is what one node knows of all others. Not safe for concurrent use.
type View struct {
	Options
	// TooMany says whose records were more than are kept; "" if none were.
	TooMany string
	// Suspects are the nodes that the medium suspects to be down, sorted, as many as a record
	// holds. Replaced, never changed.
	Suspects []routerid.ID
	// ChangedAt is when a node came, went, or began to speak last.
	ChangedAt time.Duration

	self  routerid.ID
	now   time.Duration
	net   network
	nodes map[routerid.ID]*Node
	all   []*Node // the same, sorted

	services  map[string]*known // that any record names
	addresses naming
	units     map[service.Unit]*Unit // that are configured here
	local     map[string]*Unit       // the unit of each service that is configured here

	members   map[discovery.Key]Member
	confirmed map[discovery.Key]discovery.Confirmation

	timers  *timerheap.Heap[check, time.Duration]
	touched []*Unit
	news    []News
	taken   []News        // by the last call of News
	ids     []routerid.ID // memory of Parts
}

// New returns the view of a node that has heard nobody yet.
func New(self routerid.ID, now time.Duration, opt Options) *View {
	return &View{
		Options: opt, self: self, now: now,
		net: network{
			reach: map[routerid.ID]discovery.Reach{}, blindSince: Never,
			lost: map[routerid.ID]time.Duration{}, parted: map[routerid.ID]time.Duration{},
		},
		nodes:     map[routerid.ID]*Node{},
		services:  map[string]*known{},
		addresses: naming{by: map[netip.Addr][]discovery.Key{}},
		units:     map[service.Unit]*Unit{},
		local:     map[string]*Unit{},
		members:   map[discovery.Key]Member{},
		confirmed: map[discovery.Key]discovery.Confirmation{},
		timers:    timerheap.New[check](cmp.Compare[time.Duration]),
	}
}

// At sets the time, since boot, of all that is said and asked from now on.
func (v *View) At(now time.Duration) { v.now = now }

// Node returns what is known of another node; nil: nothing is.
func (v *View) Node(id routerid.ID) *Node { return v.nodes[id] }

// Nodes are all of which anything is known, sorted; nobody changes them.
func (v *View) Nodes() []*Node { return v.all }

// Up reports whether a node can be reached.
func (v *View) Up(id routerid.ID) bool { return v.net.reach[id].State != discovery.ReachDown }

// News is what this node may have to react to.
type News struct {
	What    What
	Node    routerid.ID // that it is about
	Service string
	Record  *discovery.Record       // of Counts
	Word    *discovery.Confirmation // of AboutThisNode
	Reason  service.Reason          // of Confirmed
	Text    string                  // of Noted
}

// What is a kind of News.
type What uint8

// The kinds.
const (
	Noted         What = iota // for the journal: Text says what happened to Node
	Counts                    // Record counts from now on
	Joined                    // Service is active on Node, which can be reached
	Left                      // it is not any more
	MayHaveEnded              // Node may have called `stop` of Service since the last time
	Confirmed                 // Service does not run on Node, says somebody, and is believed
	Unconfirmed               // that does not count any more
	AboutThisNode             // somebody says so of a service on this node
	Remembered                // what Member says of Service on Node has changed, and must survive
)

func (v *View) tell(n News) { v.news = append(v.news, n) }

// News returns what has happened since the last call, in that order. The call after the next one
// writes over it.
func (v *View) News() []News {
	v.news, v.taken = v.taken[:0], v.news
	return v.taken
}

// check is a look at all nodes that is due at some time.
type check uint8

// Node is what is known of another node. Only this package changes it.
type Node struct {
	ID      routerid.ID
	Record  *discovery.Record   // its node record, of its present incarnation; nil: srrd there is silent
	Flags   discovery.NodeFlags // of its last node record
	UpSince time.Duration       // when it could be reached, or not any more

	who       identity
	newest    discovery.Version // of the node record
	instances map[string]*Instance
	tally     tally         // of instances
	here      Set           // of their records: asked for at each look at each service
	watches   bool          // it can be reached for lateBy, see hearConfirmations
	wasUp     bool          // it could be reached at any time since it is known
	expect    time.Duration // longest dead_after of what it is known to run, but for never
}

// The checks, in the order in which they are done.
const (
	identities check = iota
	reporters
	unseen
)

// lookAt has a check done at t, if that is still to come.
func (v *View) lookAt(c check, t time.Duration) {
	if v.now < t && t < Never {
		v.timers.SetIfEarlier(c, t)
	}
}

// Deadline is when Look has something to do next; Never if it has not.
func (v *View) Deadline() time.Duration {
	if _, at, some := v.timers.Next(); some {
		return at
	}
	return Never
}

// Set tells which instance records a node floods, those not counted that take their leave, or are
// of link scope and so not for everybody.
type Set struct {
	Count int
	Sum   uint32 // of discovery.AddToSet
}

// Add adds an instance that counts.
func (s *Set) Add(b *discovery.Instance) {
	if Stays(b) {
		s.Count++
		s.Sum = discovery.AddToSet(s.Sum, b.Service)
	}
}

// remove undoes Add: the set is a sum.
func (s *Set) remove(b *discovery.Instance) {
	if Stays(b) {
		s.Count--
		s.Sum -= discovery.AddToSet(0, b.Service)
	}
}

// Stays reports whether an instance is counted in a Set.
func Stays(b *discovery.Instance) bool {
	return !b.Flags.Has(discovery.Leaving) && b.Scope.Kind != service.ScopeLink
}

func (p *Node) compare(id routerid.ID) int { return cmp.Compare(p.ID, id) }

// complete reports whether the node has settled, and all its records are here: of the same
// services, not just as many (docs/decisions/holds.md).
func (p *Node) complete() bool {
	if p.Record == nil || !p.Record.Node.Flags.Has(discovery.Settled) {
		return false
	}
	return p.here == Set{p.Record.Node.Instances, p.Record.Node.InstanceSet}
}

// talks reports whether any record of the node is there: ospfd flushes all of them when srrd ends,
// so until the last one is gone it lives (docs/decisions/holds.md).
func (p *Node) talks() bool { return p.Record != nil || p.tally.early > 0 }

// Instance is all that is known of one service on one other node. Whether that node may hold the
// service, only View.Hold tells.
type Instance struct {
	Record  *discovery.Record // the newest that counts; nil: none does
	heardAt time.Duration     // when it came
	// early is newer, but says nothing yet beyond that the service is not free: the node record
	// of its incarnation is not here. Nobody ranks by it.
	early  *discovery.Record
	oldest discovery.Version // what is older never counts
	gone   *absence          // why it may be held without a record; nil: it is not
	// silenced are the boots that held it, and under whose router ID another one speaks now.
	silenced map[discovery.BootID]silenced
}

// tally counts what is known of all instances of a node.
type tally struct{ records, early, gone, silenced int }

func (t *tally) add(s *Instance, by int) {
	if s.Record != nil {
		t.records += by
	}
	if s.early != nil {
		t.early += by
	}
	if s.gone != nil {
		t.gone += by
	}
	t.silenced += by * len(s.silenced)
}

var nothing Instance // is known, see Of

// Of returns what is known of a service on the node, to be read only.
func (p *Node) Of(name string) *Instance {
	if s := p.instances[name]; s != nil {
		return s
	}
	return &nothing
}

// change changes what is known of a service, and forgets it when nothing is left.
func (p *Node) change(name string, do func(*Instance)) {
	s := p.instances[name]
	if s == nil {
		s = &Instance{}
		p.instances[name] = s
	}
	p.tally.add(s, -1)
	do(s)
	p.tally.add(s, 1)
	if s.Record == nil && s.early == nil && s.gone == nil && len(s.silenced) == 0 && s.oldest == (discovery.Version{}) {
		delete(p.instances, name)
	}
}

// names are the services of which anything is known, sorted.
func (p *Node) names() []string { return slices.Sorted(maps.Keys(p.instances)) }

// tells reports whether there is any record of the instance.
func (s *Instance) tells() bool { return s.Record != nil || s.early != nil }

// identity is what is known of who speaks under a node's router ID: one machine, or two that share
// it (docs/decisions/holds.md). A boot ID never comes back: who was superseded by another boot, and
// speaks again, is a second machine.
type identity struct {
	boot    discovery.BootID   // who spoke last
	past    []discovery.BootID // who was superseded, newest last, at most maxPast
	spokeAt time.Duration      // when the last node record came
	// shared: two nodes use the ID, as far as is known since sharedAt. Neither
	// counts.
	shared   bool
	sharedAt time.Duration
	// until is how long it is not clear who speaks; 0: it is clear; Never: until
	// a record, the network or an operator tells.
	until time.Duration
}

// silenced is for how long a boot that does not speak now may hold a service.
type silenced struct {
	until time.Duration // at least; Never: not by itself
	// talked: the boot spoke until another one did. If it lived, and were another machine, it
	// would answer that.
	talked bool
}

// Shared reports whether two nodes use the router ID. Then neither counts.
func (p *Node) Shared() bool { return p.who.shared }

// silencedUntil is until when a service may be held by a boot that does not speak now; 0: it is not.
func (p *Node) silencedUntil(s *Instance) (until time.Duration) {
	for _, h := range s.silenced {
		if h.until == Never && h.talked {
			until = max(until, p.who.until)
		} else {
			until = max(until, h.until)
		}
	}
	return until
}

// mayHold reports whether the node may hold the service though no record says so.
func (p *Node) mayHold(name string) bool { return p.untold(p.Of(name)) }

// untold is the same of what is known of a service.
func (p *Node) untold(s *Instance) bool {
	return s.gone != nil || s.early != nil || p.silencedUntil(s) > 0
}
