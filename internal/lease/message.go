package lease

import "time"

// Kind is the type of a request.
type Kind uint8

// The kinds. The numbers are on the wire: append only.
const (
	// Read returns the entries of the services and how long the proposer has to wait. It changes nothing.
	Read Kind = 1 + iota
	// Prepare is Paxos phase 1: the voter promises to reject lower ballots.
	Prepare
	// Write is Paxos phase 2: it stores records and grants their holder the lease. Repeating the same record only
	// renews the lease, and costs no disk write.
	Write
	// Propose is phase 1 for the next voter set.
	Propose
	// Choose is phase 2 for the next voter set.
	Choose
	// Seal announces that the next set is decided: the voter stops granting and returns all its entries.
	Seal
	// Begin initialises a voter of the next set with the entries of the former voters.
	Begin
	// Exclude announces the current set to a voter that a recovery has removed.
	Exclude
	// Lockout asks the voter to reject the renewals and acquisitions of a silent node until its reservations end. The
	// response has those reservations, the remaining time in Wait, and the node that is to run the agent in Ballot.Node.
	Lockout
	// Announce says that an operator is fencing a node, which may fence no other for Wait. The response has the node's
	// reservations, and in Ballot.Counter 1 plus the milliseconds since its last request, or 0 if there was none.
	Announce
	// Fenced reports that a node was powered off after it had written the entries. Their reservations end.
	Fenced
	// Renew repeats a Write that the voter has accepted, but may not have stored yet. Its response does not wait for
	// that, so it extends a held lease and commits nothing. Voters of 1.0.0 refuse it.
	Renew
	// Bid tests with a write that the voter of a pair could store a win. A node sends it, and the next two, only to
	// its own voter. The verdict is Preempted if that has conceded.
	Bid
	// Concede gives up the race for the current set, for good.
	Concede
	// Win reports that the node has won that race. The response has the next set.
	Win
	// Bar is a Lockout of a silent node that needs no reservation, and lasts for at least Wait. Voters of 1.1.0 refuse it.
	Bar
	// ExtendBar renews that while the agent runs, even if the node has returned.
	ExtendBar
)

// Request is a message from a proposer to one voter. The kind determines which fields are used.
type Request struct {
	Kind Kind
	// Claim and Round are echoed in the response, so that a stale response is not counted for a later request.
	Claim, Round uint64
	StorageID    StorageID // of the addressed voter; zero: unknown, and the response reports it
	Saves        uint64    // the voter's last reported write count; a lower count means a restored backup
	Set          uint64    // version of the proposer's voter set
	Ballot       Ballot    // Prepare, Propose, Choose, Begin of the first set; in fencing, Node is the target
	// Entries name the services. A Write carries their records, a Begin all entries. In a Read or Prepare, an epoch
	// names a holder whose lease is not waited for: one that is proven to have stopped or, if a length is given, an
	// unreachable one that has not renewed at this voter for that long.
	Entries []Entry
	Next    Set           // Choose, Seal, Begin, Exclude
	Wait    time.Duration // Begin: how long leases granted by the former voters may still run; see also relief.go
	// Reserved takes the place of Wait if the leases that may still run are those of the holders in Entries.
	Reserved time.Duration
	// Tested says that the sender can use the storage witness. Only a node's polls of its own voter have it.
	Tested bool
}

// Verdict is the result of a request.
type Verdict uint8

// The verdicts. The numbers are on the wire: append only.
const (
	Yes          Verdict = 1 + iota
	Wait                 // another node has the lease, or may have had it before the voter restarted
	Preempted            // the voter has promised a higher ballot
	Moved                // the voter is sealed or in another set: see Response.Set
	WrongStorage         // the voter has another StorageID than the request, or was restored from a backup
	Refused              // the request is invalid, or the voter is full
)

// Response is a voter's reply. It may be sent only when the Save with the write count Saves is durable.
type Response struct {
	Claim, Round uint64
	Verdict      Verdict
	StorageID    StorageID
	Saves        uint64        // the last write on which the response depends, or a later one that is durable
	Ballot       Ballot        // the highest ballot promised for the subject of the request
	Wait         time.Duration // until a Prepare could succeed; after a Seal, as in Request
	Reserved     time.Duration // after a Seal, as in Request
	Entries      []Entry       // the voter's entries of the requested services
	// Set is the newest set that the voter knows. With version 0 it has never been in a set, and the members are its
	// configured voters.
	Set Set
	// Tested is that of the last poll by the voter's own node, in the response to a poll.
	Tested bool
}
