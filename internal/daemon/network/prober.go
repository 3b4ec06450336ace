package network

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/daemon/subsystem"
	"srr/internal/medium"
	"srr/internal/node"
)

// A filter on a router or host can block an address that is announced correctly, and only a probe from outside detects
// that. So standbys probe the addresses, and publish the results (docs/operating.md#served-and-protected).
const (
	probeEvery   = 3 * time.Second // per service, or the interval of its check if that is longer
	roundsAtOnce = 20              // per second, regardless of the number of services: 1,000 take 50 s
	maxInFlight  = 200
	silentAfter  = 3 // consecutive failures of a probe
	// slowFailure is how long a check may take before its failure counts once more, so that a long timeout delays no verdict.
	slowFailure = 4 * time.Second
	// changesAtOnce limits the records per second that are flooded because of probe results.
	changesAtOnce = 20
)

// prober schedules the probes, and decides what to publish. It does no I/O, and the loop owns it.
type prober struct {
	services map[string]*observed
	moves    map[string]*move // by service; see first_probe.go
	inFlight int
	results  chan roundResult // buffered until the next tick, so that no result wakes the loop
	alarms   subsystem.AlarmSet
}

func newProber() *prober {
	return &prober{
		services: map[string]*observed{},
		moves:    map[string]*move{},
		results:  make(chan roundResult, maxInFlight),
	}
}

// subject is a service whose addresses may be probed.
type subject struct {
	definition definition
	holder     routerid.ID // 0: this node does not probe it now
	claim      uint64      // of the holder
	isPresumed bool        // see membership.View.PresumedHolder
	starting   bool        // the holder's own check has not passed, so a failed probe says nothing about its path
	every      time.Duration
	rival      routerid.ID
	proven     medium.Probes // by other nodes; adopted, so that it outlasts a restart of any one srrd
	confirmed  medium.Probes // succeed from other standbys
}

// definition identifies the probes of a service. What was proven for another one does not count.
type definition struct {
	digest [8]byte
	check  uint32 // a hash
	probed bool
}

// observed is the state of one service.
type observed struct {
	subject
	current, published medium.ProbeResults
	announcedClaim     uint64 // the last that noteMove has seen

	begunAt  time.Duration // of the last round; 0: none for this holder
	inFlight bool
	failures [2][medium.MaxAddresses]int // consecutive, of the ping and the check of each address
	suspect  bool                        // a probe has failed, and not yet often enough
	answer   lastAnswer
}

// roundResult is the outcome of all probes of a service. One that could not be carried out is in neither set.
type roundResult struct {
	service    string
	subject    subject
	up, failed medium.Probes
	took       time.Duration
}

// setSubjects replaces the services, and keeps the state of those that remain.
func (t *prober) setSubjects(all map[string]subject) {
	maps.DeleteFunc(t.services, func(name string, _ *observed) bool { _, stays := all[name]; return !stays })
	for name, s := range all {
		if t.services[name] == nil {
			t.services[name] = &observed{}
		}
		t.services[name].follow(s)
	}
}

// redefine replaces the results of the changed services by what is remembered of their addresses. Results name addresses
// by position, so the core must get the inputs before it publishes the new definitions.
func (t *prober) redefine(all map[string]*targets, earlier *responses) (inputs []node.Input) {
	for name, o := range t.services {
		next := cmp.Or(all[name], &targets{})
		if next.definition == o.definition {
			continue
		}
		proven, _ := earlier.proven(next)
		o.follow(subject{definition: next.definition, proven: proven, rival: o.rival})
		o.published = o.current
		inputs = append(inputs, node.ProbedOutside{Service: name, ProbeResults: o.current})
	}
	return inputs
}

func (o *observed) follow(s subject) {
	if !s.sameTarget(o.subject) {
		proven := o.current.Proven
		if s.definition != o.definition {
			proven = medium.Probes{}
		}
		*o = observed{
			published: o.published, inFlight: o.inFlight, answer: o.answer, announcedClaim: o.announcedClaim,
			current: medium.ProbeResults{Claim: s.claim, Proven: proven},
		}
		if s.holder != 0 {
			o.answer = lastAnswer{}
		}
	}
	o.subject, o.current.Rival = s, s.rival
	o.current.Proven = o.current.Proven.Or(s.proven)
}

// presume directs the probes at a holder without a record, if there is one. They must not count against a successor's claim.
func (s *subject) presume(holder routerid.ID) {
	if holder != 0 {
		s.holder = holder
		s.claim = 0
		s.isPresumed = true
	}
}

func (s subject) sameTarget(o subject) bool {
	return s.definition == o.definition && s.holder == o.holder && s.claim == o.claim
}

// turn is the place of a service in the order of the probes.
type turn struct {
	after   time.Duration
	service string
}

func (a turn) compare(b turn) int {
	if a.after != b.after {
		return cmp.Compare(a.after, b.after)
	}
	return cmp.Compare(a.service, b.service)
}

// due returns the services to probe now: the suspect ones first, then the least recently probed. may filters them.
func (t *prober) due(now time.Duration, may func(service string) bool) (names []string) {
	limit := min(roundsAtOnce, maxInFlight-t.inFlight)
	first := make([]turn, 0, limit+1) // sorted; sorting all services would be a tenth of a standby's work
	for name, o := range t.services {
		waits := o.begunAt != 0 && !o.suspect && now+subsystem.TickInterval/2 < o.begunAt+o.every
		if o.holder == 0 || o.inFlight || waits {
			continue
		}
		next := turn{o.begunAt, name}
		if o.suspect {
			next.after = -1
		}
		if at, _ := slices.BinarySearchFunc(first, next, turn.compare); at < limit && may(name) {
			first = slices.Insert(first, at, next)
			first = first[:min(len(first), limit)]
		}
	}
	for _, next := range first {
		names = append(names, next.service)
	}
	for _, name := range names {
		t.services[name].begunAt, t.services[name].inFlight = now, true
	}
	t.inFlight += len(names)
	return names
}

func (t *prober) record(r roundResult) {
	t.inFlight--
	o := t.services[r.service]
	if o == nil {
		return
	}
	o.inFlight = false
	if !r.subject.sameTarget(o.subject) {
		return
	}
	if r.subject.starting || o.starting {
		r.failed = medium.Probes{}
	}
	o.noteAnswer(r)
	c := &o.current
	c.Proven = c.Proven.Or(r.up)
	pings := count(&o.failures[0], 1, r.up.Ping, r.failed.Ping, &c.Answered.Ping, &c.Silent.Ping)
	checks := count(&o.failures[1], 1+int(r.took/slowFailure), r.up.Check, r.failed.Check, &c.Answered.Check, &c.Silent.Check)
	o.suspect = pings || checks
}

// count adds the results of one kind of probe, and reports whether a failure is still undecided.
func count(failures *[medium.MaxAddresses]int, weight int, up, failed medium.AddressSet, answered, silent *medium.AddressSet) (suspect bool) {
	*answered |= up
	*silent &^= up
	for k := range failures {
		if up.Has(k) {
			failures[k] = 0
		} else if failed.Has(k) {
			failures[k] += weight
			silent.Include(k, failures[k] >= silentAfter)
			suspect = suspect || failures[k] < silentAfter
		}
	}
	*answered &^= *silent
	return suspect
}

// outdated reports whether the published results say something that no longer holds. Those about a former holder are
// ignored by all nodes, and is left alone so that a failover floods nothing more.
func (o *observed) outdated() bool {
	c, p := o.current, o.published
	if c.Answered == (medium.Probes{}) && c.Silent == (medium.Probes{}) && c.Claim != p.Claim {
		return c.Proven != p.Proven || c.Rival != p.Rival
	}
	return c != p
}

// changes returns the results to publish now, outages first, and whether all of them are confirmations.
func (t *prober) changes() (inputs []node.Input, onlyConfirm bool) {
	var names []string
	for name, o := range t.services {
		if o.outdated() {
			names = append(names, name)
		}
	}
	calm := func(name string) int {
		if c := &t.services[name].current; c.Silent != (medium.Probes{}) || c.Rival != 0 {
			return 0
		}
		return 1
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(calm(a), calm(b)), cmp.Compare(a, b)) })
	return t.publish(names[:min(len(names), changesAtOnce)])
}

func (t *prober) publish(names []string) (inputs []node.Input, onlyConfirm bool) {
	onlyConfirm = true
	for _, name := range names {
		o := t.services[name]
		onlyConfirm = onlyConfirm && addsSuccesses(o.current, o.published)
		o.published = o.current
		inputs = append(inputs, node.ProbedOutside{Service: name, ProbeResults: o.current})
	}
	return inputs, onlyConfirm
}
