package lease

import (
	"time"
)

// maxServices bounds what a voter keeps: all of it has to fit into one message.
const maxServices = 8192

// Head is what a voter keeps besides its entries.
type Head struct {
	StorageID StorageID
	Saves     uint64 // how often it has written anything
	Set       Set    // in which it votes; version 0: in none yet

	// The successor of Set is decided like a record, once for each version.
	Promised Ballot
	Accepted Ballot // with which Next was
	Next     Set    // version 0: none
	Sealed   bool   // Next is decided: nothing is granted any more

	// Longest is the length of the longest lease that may still run because of what this voter has
	// promised. After a restart it does not know since when.
	Longest time.Duration
}

// Save is what has to be on the disk before this answer or any later one leaves: all of it
// or nothing. Without a Head there is nothing to write.
type Save struct {
	Head    *Head
	Entries []Entry // each replaces the one of the same service
}

// Voter grants leases. It is not safe for concurrent use.
type Voter struct {
	head     Head
	services map[string]*seat
	listed   []Member
	outdated bool
	known    Set // see Knows

	// quiet is until when it promises no ballot: it has forgotten for how long it had
	// promised time, or others had before it came into the set.
	quiet time.Duration
	sweep time.Duration // when to look whether Longest has ended
}

// seat is what a voter knows of one service.
type seat struct {
	Entry
	heard time.Duration // when its holder asked last
	until time.Duration // the holder in the record has its promise until then; not on the disk
}

// NewVoter returns a voter that has what is on its disk: of a new one a Head with nothing but
// a State that nobody ever had. The file names the voters with which it founds the first set.
func NewVoter(now time.Duration, h Head, entries []Entry, file []Member) *Voter {
	v := &Voter{head: h, listed: file}
	v.begin(now, entries)
	return v
}

// returning is the lease for which a voter waits after a start at least, if there ever was one as long: it
// may have been given up meanwhile, and others have to find out that it is back, and tell it.
const returning = 5 * time.Second

// begin goes on with what it, or voters before it, have promised. It promises nobody else anything
// until the last lease of then must have ended.
func (v *Voter) begin(now time.Duration, entries []Entry) {
	v.services = make(map[string]*seat, len(entries))
	for _, e := range entries {
		v.services[e.Service] = &seat{Entry: e}
	}
	v.quiet = now + promised(v.head.Longest)
	v.sweep = v.quiet
}

// owes is for how long a lease may still run because of what it has promised.
func (v *Voter) owes(now time.Duration) time.Duration {
	end := v.quiet
	for _, s := range v.services {
		end = max(end, s.until)
	}
	return max(end-now, 0)
}

// forget finds out whether the longest lease has ended, so that nobody waits for it after the next
// restart. That is rare: holders renew their leases, or give them back.
func (v *Voter) forget(now time.Duration) bool {
	if v.head.Longest == 0 || now < v.sweep {
		return false
	}
	longest := min(v.head.Longest, returning)
	for _, s := range v.services {
		if s.until > now {
			longest = max(longest, s.Record.Length, (s.until-now)*20/21) // the promise may be that of a longer lease
		}
	}
	v.sweep = now + promised(longest)
	was := v.head.Longest
	v.head.Longest = longest
	return longest != was
}

// Outdated reports whether others know that this voter has written more than it has: it was
// put back to a backup or a snapshot. It answers nobody; a new voter has to take its place.
func (v *Voter) Outdated() bool { return v.outdated }

// ObserveSet tells it who votes, as far as its node has heard. The voters of a file that was never brought up
// to date may all have been replaced, and have lost their disks since. They must not found a second set.
func (v *Voter) ObserveSet(s Set) { v.known = s }

// Head returns what it keeps besides its entries.
func (v *Voter) Head() Head { return v.head }

// Handle answers a question of the node that from names, as its certificate does.
func (v *Voter) Handle(now time.Duration, from string, q *Request) (Response, Save) {
	a := Response{Claim: q.Claim, Round: q.Round, StorageID: v.head.StorageID}
	forgot := v.forget(now)
	s := v.ask(now, from, q, &a)
	if forgot && s.Head == nil {
		s = v.save()
	}
	a.Saves = v.head.Saves
	return a, s
}

func (v *Voter) ask(now time.Duration, from string, q *Request, a *Response) Save {
	if q.StorageID == v.head.StorageID && q.Saves > v.head.Saves {
		v.outdated = true
	}
	a.Ballot, a.Set = v.head.Promised, v.head.Set
	switch {
	case v.outdated || q.StorageID != v.head.StorageID:
		a.Verdict = WrongStorage
		return Save{}
	case q.Kind >= Propose:
		return v.succeed(now, q, a)
	case v.head.Sealed:
		a.Verdict, a.Set = Moved, v.head.Next
		return Save{}
	case v.head.Set.Version == 0 || q.Set != v.head.Set.Version:
		a.Verdict = Moved
		return Save{}
	}
	a.Set = Set{}
	switch q.Kind {
	case Read:
		v.read(now, from, q.Entries, a)
	case Prepare:
		return v.prepare(now, from, q, a)
	case Write:
		return v.write(now, from, q.Entries, a)
	default:
		a.Verdict = Refused
	}
	return Save{}
}

// save counts what is written, so that an old backup can be told from what it replaced.
func (v *Voter) save(entries ...Entry) Save {
	v.head.Saves++
	h := v.head
	return Save{&h, entries}
}

// read fills in what is known of the services, and how long the node would have to wait.
func (v *Voter) read(now time.Duration, from string, asked []Entry, a *Response) {
	a.Verdict, a.Wait = Yes, max(v.quiet-now, 0)
	for i, e := range asked {
		known := Entry{Service: e.Service}
		if s := v.services[e.Service]; s != nil {
			known = s.Entry
			stopped := e.Record.Epoch != 0 && e.Record.Epoch == s.Record.Epoch && now >= s.heard+e.Record.Length
			if s.Record.Holder != from && !stopped {
				a.Wait = max(a.Wait, s.until-now)
			}
		}
		if i == 0 || a.Ballot.Compare(known.Promised) < 0 {
			a.Ballot = known.Promised
		}
		a.Entries = append(a.Entries, known)
	}
}

// prepare promises a ballot for all of the services or for none.
func (v *Voter) prepare(now time.Duration, from string, q *Request, a *Response) Save {
	v.read(now, from, q.Entries, a)
	switch {
	case q.Ballot.Node != from || !v.room(q.Entries):
		a.Verdict = Refused
	case a.Wait > 0:
		a.Verdict = Wait
	case q.Ballot.Counter <= a.Ballot.Counter: // so no service has had more holders than ballots
		a.Verdict = Preempted
	}
	if a.Verdict != Yes {
		return Save{}
	}
	changed := make([]Entry, 0, len(q.Entries))
	for _, e := range q.Entries {
		s := v.seat(e.Service)
		s.Promised = q.Ballot
		changed = append(changed, s.Entry)
	}
	return v.save(changed...)
}

// write takes all of the records or none, and promises their holder time from now on.
func (v *Voter) write(now time.Duration, from string, entries []Entry, a *Response) Save {
	v.read(now, from, entries, a)
	for i := range entries {
		r, known := &entries[i].Record, &a.Entries[i]
		switch {
		case r.Ballot.Node != from || r.Holder != from && r.Holder != "" || r.Length < MinLength || r.Length > MaxLength:
			a.Verdict = Refused
			return Save{}
		case r.Ballot.Compare(known.Promised) < 0 || r.compare(&known.Record) < 0:
			a.Verdict = Preempted
		}
	}
	if !v.room(entries) {
		a.Verdict = Refused
	}
	if a.Verdict != Yes {
		return Save{}
	}
	a.Entries, a.Wait = nil, max(v.quiet-now, 0) // what it has promised to a former holder ends here
	var changed []Entry
	longest := v.head.Longest
	for _, e := range entries {
		s := v.seat(e.Service)
		if s.Record.Holder != e.Record.Holder {
			s.until = 0
		}
		if s.Record != e.Record {
			s.Promised, s.Record = e.Record.Ballot, e.Record
			changed = append(changed, s.Entry)
		}
		if s.Record.Holder != "" { // its fence may not know yet that the lease is shorter now
			s.heard, s.until = now, max(s.until, now+promised(s.Record.Length))
			v.head.Longest = max(v.head.Longest, s.Record.Length)
		}
	}
	if changed == nil && v.head.Longest == longest {
		return Save{}
	}
	return v.save(changed...)
}

// room reports whether it can keep these as well.
func (v *Voter) room(entries []Entry) bool {
	n := len(v.services)
	for _, e := range entries {
		if v.services[e.Service] == nil {
			n++
		}
	}
	return n <= maxServices
}

func (v *Voter) seat(service string) *seat {
	s := v.services[service]
	if s == nil {
		s = &seat{Entry: Entry{Service: service}}
		v.services[service] = s
	}
	return s
}
