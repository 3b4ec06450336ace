package lease

import "time"

// Kind is what a voter is asked for.
type Kind uint8

// The kinds. The numbers are on the wire: append only.
const (
	// Read changes nothing: what is known of the services, and how long others have to wait.
	Read Kind = 1 + iota
	// Prepare asks for the promise to take nothing from lower ballots.
	Prepare
	// Write stores records and promises their holder time. The same record once more only
	// renews that promise, and costs no disk write.
	Write
	// Propose asks the same as Prepare for the successor of the set of voters.
	Propose
	// Choose stores a successor.
	Choose
	// Seal tells that the successor is decided: the voter grants nothing more, and hands out
	// all that it knows.
	Seal
	// Begin makes a voter one of the next set, with what the former ones knew.
	Begin
	// Exclude tells a voter that was given up, and has come back, who votes instead.
	Exclude
)

// Request is what a node asks one voter. Which fields count depends on the kind.
type Request struct {
	Kind Kind
	// Claim and Round come back with the answer, so that one to an earlier question does not
	// count for a later one.
	Claim, Round uint64
	StorageID    StorageID // of the voter who is meant; zero: whoever it is, and it will say so
	Saves        uint64    // what that voter has said it had written: less would be an old backup of it
	Set          uint64    // version of the set in which it is asked
	Ballot       Ballot    // Prepare, Propose, Choose, Begin of the first set
	// Entries name the services, and have their records in a Write and all there is in a
	// Begin. In Read and Prepare, an epoch there is one whose holder has been proven to have
	// stopped, so that nobody has to wait for it; or, with a length, one that nobody reaches,
	// if it has not asked this voter for so long either.
	Entries []Entry
	Next    Set           // Choose, Seal, Begin, Exclude
	Wait    time.Duration // Begin: for how long leases may still run that former voters have promised
}

// Verdict is what a voter says to a question.
type Verdict uint8

// The verdicts. The numbers are on the wire: append only.
const (
	Yes          Verdict = 1 + iota
	Wait                 // it has promised time to somebody else, or may have before it restarted
	Preempted            // it has promised a higher ballot
	Moved                // others vote now, or this one does not know yet that it votes: see Set
	WrongStorage         // not the state that was asked: see State
	Refused              // the question makes no sense, or there is no room
)

// Response is what a voter says. It may leave only when all that Voter.Ask has returned until
// then is on the disk.
type Response struct {
	Claim, Round uint64
	Verdict      Verdict
	StorageID    StorageID
	Saves        uint64
	Ballot       Ballot        // the highest that it has promised of what was asked
	Wait         time.Duration // until a Prepare could succeed; after a Seal, as in Question
	Entries      []Entry       // what it knows of what was asked
	// Set is who votes, as far as this voter knows. With version 0 it never was in a set, and
	// these are the voters in its file.
	Set Set
}
