package lease

import (
	"time"
)

// MaxServices bounds the entries of a voter, all of which must fit into one message.
const MaxServices = 8192

// Head is the persistent state of a voter apart from its entries.
type Head struct {
	StorageID StorageID
	Saves     uint64 // number of disk writes so far
	Set       Set    // the set that it votes in; version 0: none yet

	// Acceptor state for the successor of Set, which is decided once per version.
	Promised Ballot
	Accepted Ballot // the ballot of Next
	Next     Set    // version 0: none
	Sealed   bool   // Next is decided, and the voter grants no more leases
	Conceded bool   // its node has given up the race for Set or, if it votes alone, for the one before

	// Longest is the length of the longest lease granted by this voter that may still run. After a restart its start is
	// unknown.
	Longest time.Duration
}

// Save must be written atomically, and after all earlier ones. Head.Saves identifies it; see Response. Without a Head
// there is nothing to write.
type Save struct {
	Head    *Head
	Entries []Entry // each replaces the one of the same service
}

// Voter is a Paxos acceptor that grants leases. It is not safe for concurrent use.
//
// Invariants:
//   - Within one set, neither the promised ballot nor the record of a service ever goes back, and the promise is at
//     least the ballot of the record.
//   - No ballot is promised for a service before quiet, nor while it is reserved for another node, unless the proposer
//     names the holder's epoch as stopped.
//   - A reservation ends early only if a record with another holder is accepted, or its holder was fenced.
//   - head.Longest is at least the length of each lease that is still reserved. Reservations are not stored, so after a
//     restart quiet takes their place.
//   - Every change of head or of an Entry raises head.Saves, and is returned as a Save. Response.Saves names the last
//     one on which a response depends.
//   - A sealed voter grants nothing until it joins another set, and an outdated one never again.
type Voter struct {
	head     Head
	services map[string]*slot
	listed   []Member
	outdated bool
	tested   bool // see Response.Tested
	known    Set  // see ObserveSet
	// barrier is the write count that every response waits for: the last write that has changed the set or raised
	// Head.Longest, or a later one that is durable.
	barrier uint64

	// quiet is the end of the period in which the voter promises no ballot, because leases granted before its restart,
	// or by the former voters, may still run.
	quiet time.Duration
	sweep time.Duration // when to recompute Longest

	lastRequest map[string]time.Duration // by node
	reconnected map[string]time.Duration // by node: its first request after a silence
	lockouts    map[string]lockout       // by the node that is being fenced
}

// slot is the state of one service.
type slot struct {
	Entry
	lastWrite time.Duration // the holder's last Write
	until     time.Duration // when the reservation for the holder ends; not persisted
	offer     offer
	saved     uint64 // the write count of the last change of Entry
}

// NewVoter returns a voter with the given persistent state. The Head of a new voter has only a fresh StorageID. file
// has the configured voters, for the bootstrap.
func NewVoter(now time.Duration, h Head, entries []Entry, file []Member) *Voter {
	v := &Voter{head: h, barrier: h.Saves, listed: file, lastRequest: map[string]time.Duration{}}
	v.reconnected, v.lockouts = map[string]time.Duration{}, map[string]lockout{}
	v.begin(now, entries)
	return v
}

// minQuietLease is the lower bound to which Head.Longest decays. A restarted voter may have been removed by a recovery,
// and the proposers need this time to reach it with an Exclude.
const minQuietLease = 5 * time.Second

// begin loads the entries and starts the quiet period, which lasts until all earlier leases must have expired.
func (v *Voter) begin(now time.Duration, entries []Entry) {
	v.services = make(map[string]*slot, len(entries))
	for _, e := range entries {
		v.services[e.Service] = &slot{Entry: e}
	}
	v.quiet = now + ReservedFor(v.head.Longest)
	v.sweep = v.quiet
}

// outstanding returns how long a lease granted by this voter may still run.
func (v *Voter) outstanding(now time.Duration) time.Duration {
	end := v.quiet
	for _, s := range v.services {
		end = max(end, s.until)
	}
	return max(end-now, 0)
}

// decayLongest lowers Head.Longest once the longest lease has ended, to shorten the quiet period after the next
// restart. It reports a change, which is rare.
func (v *Voter) decayLongest(now time.Duration) bool {
	if v.head.Longest == 0 || now < v.sweep {
		return false
	}
	longest := min(v.head.Longest, minQuietLease)
	for _, s := range v.services {
		if s.until > now {
			longest = max(longest, s.Record.Length, (s.until-now)*20/21) // the reservation may stem from a longer lease
		}
	}
	v.sweep = now + ReservedFor(longest)
	was := v.head.Longest
	v.head.Longest = longest
	return longest != was
}

// Outdated reports whether a proposer knows a higher write count than this voter has, which means that it was restored
// from a backup or snapshot. It then rejects all requests and must be replaced.
func (v *Voter) Outdated() bool { return v.outdated }

// ObserveSet gives the voter the newest set that its node knows. This prevents a second bootstrap by the voters of an
// outdated configuration file, all of which may have been replaced and have lost their disks since.
func (v *Voter) ObserveSet(s Set) { v.known = s }

// Head returns the persistent state apart from the entries.
func (v *Voter) Head() Head { return v.head }

// Handle processes a request. from is the node name in the sender's certificate.
func (v *Voter) Handle(now time.Duration, from string, req *Request) (Response, Save) {
	resp := Response{Claim: req.Claim, Round: req.Round, StorageID: v.head.StorageID}
	v.noteRequest(now, from)
	forgot := v.decayLongest(now)
	s := v.dispatch(now, from, req, &resp)
	if forgot && s.Head == nil {
		s = v.save()
	}
	resp.Saves = v.dependsOn(req, &resp)
	return resp, s
}

// Durable reports that the Save with a write count, and so every earlier one, is on the disk. All later responses carry
// that count, so that every proposer can detect a restored backup.
func (v *Voter) Durable(saves uint64) { v.barrier = max(v.barrier, saves) }

// dependsOn returns the write count that must be durable before a response is sent. Services are independent, so a Read
// or Write does not wait for the entries of others.
func (v *Voter) dependsOn(req *Request, resp *Response) uint64 {
	switch {
	case resp.Verdict == Moved || resp.Verdict == WrongStorage:
		return v.head.Saves
	case req.Kind == Renew:
		return v.barrier
	case req.Kind != Read && req.Kind != Write:
		return v.head.Saves
	}
	saves := v.barrier
	for i := range req.Entries {
		if s := v.services[req.Entries[i].Service]; s != nil {
			saves = max(saves, s.saved)
		}
	}
	return saves
}

func (v *Voter) dispatch(now time.Duration, from string, req *Request, resp *Response) Save {
	if req.StorageID == v.head.StorageID && req.Saves > v.head.Saves {
		v.outdated = true
	}
	resp.Ballot, resp.Set = v.head.Promised, v.head.Set
	switch {
	case v.outdated || req.StorageID != v.head.StorageID:
		resp.Verdict = WrongStorage
		return Save{}
	case req.Kind >= Propose && req.Kind <= Exclude:
		return v.reconfigure(now, req, resp)
	case v.head.Sealed:
		resp.Verdict, resp.Set = Moved, v.head.Next
		return Save{}
	case v.head.Set.Version == 0 || req.Set != v.head.Set.Version:
		resp.Verdict = Moved
		return Save{}
	}
	resp.Set = Set{}
	if v.isRelieved(now, from, req) {
		v.read(now, from, req.Entries, resp)
		resp.Verdict = Wait
		resp.Wait = max(resp.Wait, offerLasts)
		return Save{}
	}
	switch req.Kind {
	case Read:
		v.read(now, from, req.Entries, resp)
		v.relayTest(from, req, resp)
		v.reportBar(now, from, req, resp)
	case Prepare:
		return v.prepare(now, from, req, resp)
	case Write:
		return v.write(now, from, req.Entries, resp)
	case Renew:
		return v.renew(now, from, req.Entries, resp)
	case Lockout, Announce, Fenced, Bar, ExtendBar:
		v.fence(now, from, req, resp)
	case Bid, Concede, Win:
		return v.race(from, req.Kind, resp)
	default:
		resp.Verdict = Refused
	}
	return Save{}
}

// save counts the write, so that a restored backup can be detected.
func (v *Voter) save(entries ...Entry) Save {
	v.head.Saves++
	for i := range entries {
		v.slot(entries[i].Service).saved = v.head.Saves
	}
	h := v.head
	return Save{&h, entries}
}

// read fills in the entries of the services, and how long the proposer would have to wait.
func (v *Voter) read(now time.Duration, from string, asked []Entry, resp *Response) {
	resp.Verdict, resp.Wait = Yes, max(v.quiet-now, v.lockedOut(now, from))
	for i, e := range asked {
		known := Entry{Service: e.Service}
		if s := v.services[e.Service]; s != nil {
			known = s.Entry
			stopped := e.Record.Epoch != 0 && e.Record.Epoch == s.Record.Epoch && now >= s.lastWrite+e.Record.Length
			if s.Record.Holder != from && !stopped {
				resp.Wait = max(resp.Wait, s.until-now)
			}
		}
		if i == 0 || resp.Ballot.Compare(known.Promised) < 0 {
			resp.Ballot = known.Promised
		}
		resp.Entries = append(resp.Entries, known)
	}
}

// prepare promises a ballot for all of the services or for none.
func (v *Voter) prepare(now time.Duration, from string, req *Request, resp *Response) Save {
	v.read(now, from, req.Entries, resp)
	switch {
	case req.Ballot.Node != from || !v.hasRoom(req.Entries):
		resp.Verdict = Refused
	case resp.Wait > 0:
		resp.Verdict = Wait
	case req.Ballot.Counter <= resp.Ballot.Counter: // so the epoch never exceeds the ballot counter
		resp.Verdict = Preempted
	}
	if resp.Verdict != Yes {
		return Save{}
	}
	changed := make([]Entry, 0, len(req.Entries))
	for _, e := range req.Entries {
		s := v.slot(e.Service)
		s.Promised = req.Ballot
		changed = append(changed, s.Entry)
	}
	return v.save(changed...)
}

// write accepts all of the records or none, and reserves them for their holder from now on.
func (v *Voter) write(now time.Duration, from string, entries []Entry, resp *Response) Save {
	v.read(now, from, entries, resp)
	for i := range entries {
		r, known := &entries[i].Record, &resp.Entries[i]
		switch {
		case r.Ballot.Node != from || r.Holder != from && r.Holder != "" || r.Length < MinLength || r.Length > MaxLength:
			resp.Verdict = Refused
			return Save{}
		case r.Ballot.Compare(known.Promised) < 0 || r.compare(&known.Record) < 0:
			resp.Verdict = Preempted
		case r.Holder != "" && v.lockedOut(now, from) > 0:
			resp.Verdict = Wait
		}
	}
	if !v.hasRoom(entries) {
		resp.Verdict = Refused
	}
	if resp.Verdict != Yes {
		return Save{}
	}
	resp.Entries, resp.Wait = nil, max(v.quiet-now, 0) // the reservation for a former holder ends here
	var changed []Entry
	longest := v.head.Longest
	for _, e := range entries {
		s := v.slot(e.Service)
		if s.Record.Holder != e.Record.Holder {
			s.until = 0
		}
		if s.Record != e.Record {
			s.Promised, s.Record = e.Record.Ballot, e.Record
			changed = append(changed, s.Entry)
		}
		if s.Record.Holder != "" { // never shortened: the holder's enforcer may still have the longer deadlines
			s.lastWrite, s.until = now, max(s.until, now+ReservedFor(s.Record.Length))
			v.head.Longest = max(v.head.Longest, s.Record.Length)
		}
	}
	if changed == nil && v.head.Longest == longest {
		return Save{}
	}
	save := v.save(changed...)
	if v.head.Longest > longest { // after a restart, only Longest protects the reservation
		v.barrier = v.head.Saves
	}
	return save
}

// renew extends the reservation of records that the voter has accepted before. The response has no entries, since those
// may not be durable.
func (v *Voter) renew(now time.Duration, from string, entries []Entry, resp *Response) Save {
	for i := range entries {
		if s := v.services[entries[i].Service]; s == nil || s.Record != entries[i].Record {
			resp.Verdict = Refused
			return Save{}
		}
	}
	save := v.write(now, from, entries, resp)
	resp.Entries = nil
	return save
}

// hasRoom reports whether the entries fit within MaxServices.
func (v *Voter) hasRoom(entries []Entry) bool {
	n := len(v.services)
	for _, e := range entries {
		if v.services[e.Service] == nil {
			n++
		}
	}
	return n <= MaxServices
}

func (v *Voter) slot(service string) *slot {
	s := v.services[service]
	if s == nil {
		s = &slot{Entry: Entry{Service: service}}
		v.services[service] = s
	}
	return s
}
