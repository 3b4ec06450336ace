package lease

import (
	"cmp"
	"time"
)

// Limits of the lease length. Beyond MaxLength a restarted voter would block new leases for too long.
const (
	MinLength = 2 * time.Second
	MaxLength = 5 * time.Minute
)

// ReservedFor returns how long a voter reserves a granted lease. The margin covers a clock drift of 2 % each way; the
// holder counts from when it sent the request.
func ReservedFor(length time.Duration) time.Duration { return length + length/20 }

// lengthOf is the inverse of ReservedFor, rounded up.
func lengthOf(promise time.Duration) time.Duration { return (promise*20 + 20) / 21 }

// Ballot is a Paxos proposal number; the higher one wins. A node never reuses a ballot, since it first reads the
// promises of a majority.
type Ballot struct {
	Counter uint64
	Node    string
}

// Compare orders ballots by counter, then by node name.
func (b Ballot) Compare(o Ballot) int {
	return cmp.Or(cmp.Compare(b.Counter, o.Counter), cmp.Compare(b.Node, o.Node))
}

// next is the lowest ballot of the node above b.
func (b Ballot) next(node string) Ballot { return Ballot{b.Counter + 1, node} }

// promises has the highest promised ballot that each voter has reported, by node.
type promises map[string]Ballot

func (b promises) observe(node string, told Ballot) {
	if last, heard := b[node]; !heard || last.Compare(told) < 0 {
		b[node] = told
	}
}

// top returns the highest plausible ballot, and at least floor. It ignores a ballot that leads the lowest one by more
// than the possible number of holders, so that a faulty voter cannot exhaust the counters.
func (b promises) top(floor uint64) Ballot {
	lowest, top := uint64(maxNumber), Ballot{Counter: floor}
	for _, o := range b {
		lowest = min(lowest, o.Counter)
	}
	for _, o := range b {
		if o.Counter <= max(lowest, floor)+1<<holderBits && top.Compare(o) < 0 {
			top = o
		}
	}
	return top
}

// Record is the replicated register of one service.
type Record struct {
	Ballot   Ballot // with which it was accepted
	Revision uint64 // orders records of the same ballot
	Epoch    uint64 // rises with each acquisition, and stays while the lease is held
	Holder   string // a node name; empty: released
	Length   time.Duration
	// Data is set by the holder and opaque to voters. Mirrors use it to record which replicas are current.
	Data string
}

// compare orders records by when they were written.
func (r *Record) compare(o *Record) int {
	return cmp.Or(r.Ballot.Compare(o.Ballot), cmp.Compare(r.Revision, o.Revision))
}

// Entry is a voter's acceptor state for one service.
type Entry struct {
	Service  string
	Promised Ballot // lower ballots are rejected
	Record   Record
}

// merge keeps the higher promise and the newer record of both entries.
func (e *Entry) merge(o *Entry) {
	if e.Promised.Compare(o.Promised) < 0 {
		e.Promised = o.Promised
	}
	if e.Record.compare(&o.Record) < 0 {
		e.Record = o.Record
	}
}
