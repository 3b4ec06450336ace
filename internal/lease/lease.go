// Package lease grants the leases of strict services, which must never run twice. Proposers request them (Proposer,
// Claim; Manager on top), and voters, the acceptors of Paxos, grant them by majority (Voter). The package is pure: all
// messages and the time, on the boot-time clock, are arguments.
//
// The voters agree on one small Record per service by CASPaxos, that is, Paxos with a register instead of a log. Only
// the holder changes a record, and services are independent of each other.
//
//	request   a voter accepts it if                  effect
//	Read      always                                 none
//	Prepare   it has promised no higher ballot and   it rejects lower ballots
//	          has granted no lease to another node
//	Write     it has promised no higher ballot       the record is on its disk, and is reserved
//	                                                 for the holder for 1.05 lease lengths
//
// A proposer reads until a majority is free, prepares, takes the newest of the returned records, and writes them with
// itself as holder. Its lease runs from when it *sent* the Write. Repeating the Write renews the lease without a disk
// write. So the lease ends before any voter of that majority may promise anything to another node, even if clocks drift
// by 2 % each way.
//
// Consequences:
//
//   - A renewal waits for no write of another service. While a changed record of its own is being written, the holder
//     also sends Renew. A reservation needs no durable record, because it survives a restart as the quiet period.
//   - A ballot only orders proposers. The epoch rises when a service is acquired, and stays while it is held. If a
//     voter has promised a higher ballot, the holder prepares again with a still higher one and keeps its epoch.
//   - A restarted voter knows the length of the leases that may still run, but not their start. It promises no ballot
//     for 1.05 times the longest one. Holders can renew at once.
//   - A voter is identified by its StorageID, not by its name. One that has lost its disk is a new voter, and one that
//     was restored from a backup detects that from the write count in requests.
//   - A shorter length applies to the holder from when it is sent. Voters keep their earlier, longer promise, since
//     srrd may die before its enforcer has the new deadlines.
//
// Reconfiguration: the current Set decides on the next one by Paxos. Its voters are then sealed: they stop granting and
// return their entries. The next voters begin with the newest entries of a majority, as if they had just restarted. Any
// proposer that meets a voter that does not know its set completes the change, so an interrupted change is harmless.
// The first set is bootstrapped only if all its members are configured with the same voters.
//
// When a majority is lost for good, an operator names the next voters: see Proposer.Recover. They continue with numbers
// that the lost voters cannot have seen, and first wait out the longest lease that those may have granted.
//
// Fencing ends the reservations of a node that is proven to be powered off: see Manager.SetFenceDevices. A service
// can also require such a proof after the lease: see Manager.RequireFencing.
//
// Package sim/leases simulates all this with seeded schedules.
package lease
