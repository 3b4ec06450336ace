package command

import (
	"time"

	"srr/internal/api"
)

// longestLease is the largest quorum.lease, which a recovery assumes by default.
const longestLease = 5 * time.Minute

const (
	voterHint   = "NODE, NODE=ADDRESS, or NAME=/PATH for a storage witness; the address or path is optional if quorum.voters of this node has it"
	voterChange = " It needs a majority of the current voters and a response from each new one, and waits up to 30 s. Running services are not interrupted. Also update quorum.voters in the configuration files."
)

const howVotersChange = `Give a new voter as NODE=ADDRESS. The address is optional if this node's quorum.voters
has it, and the default port is 8444. srrd must be running on the new voter, with a
certificate of this cluster and the same quorum.voters.

The third voter of two servers can be a storage witness, given as NAME=/PATH: a shared
block device, or a file on NFS or SMB (untested). Unless the cluster is shared, first put
it into quorum.voters on both servers, and run "srrctl reload-config" on both. The
command initialises blank storage, and never overwrites other data.

Run the command on any server, but not on a witness. It needs a majority of the current
voters and a response from each new one. It waits up to 30 s; after that it changes
nothing and reports what it was waiting for. Running services are not interrupted. Also
update quorum.voters in the configuration files, although that key only sets the initial
voters.`

// quorumCommands change the voters.
var quorumCommands = []*Spec{
	{
		Words: "quorum replace", Request: &api.VoterChange{},
		Help: Help{
			Usage: "OLD NEW",
			Short: "Replace a voter, even one that has failed",
			Long: `Replaces the voter OLD with NEW. A node that has lost its state counts as a new voter,
even under the same name: "replace pi pi" admits it again. The same holds for a storage
witness that was wiped.

` + howVotersChange,
			Example: `  srrctl quorum replace pi pi2=192.0.2.11
  srrctl quorum replace pi pi         after it got a new disk
  srrctl quorum replace pi lun=/dev/disk/by-id/wwn-0x6001405f`,
		},
		Params: []Param{
			{Name: "old", Kind: Choice, Arg: "OLD", Label: "Old voter", Options: voters},
			{Name: "new", Arg: "NEW", Label: "New voter", Hint: voterHint, Options: voters},
		},
		Forms: []Form{{
			Title: "Replace voter", Risky: true,
			Effect: "Replaces a voter, even one that has failed. A node that has lost its state counts as a new voter, even under the same name." + voterChange,
			Scope:  ForQuorum, Offered: hasMajority,
		}},
	},
	{
		Words: "quorum set", Request: &api.VoterChange{},
		Help: Help{
			Usage: "NODE[=ADDRESS]...",
			Short: "Set the list of voters, for example to go from three to five",
			Long: `Makes exactly these 3, 5 or 7 nodes the voters, or two servers and a storage witness.

` + howVotersChange,
			Example: `  srrctl quorum set n1 n2 pi n4=10.0.0.4 n5=10.0.0.5
  srrctl quorum set n1 n2 lun=/dev/disk/by-id/wwn-0x6001405f`,
		},
		Params: []Param{
			{Name: "voters", List: true, Arg: "NODE[=ADDRESS]", Label: "All voters, separated by spaces", Hint: voterHint, Options: voters},
		},
		Forms: []Form{{
			Title: "Set voters", Risky: true,
			Effect: "Makes exactly these 3, 5 or 7 nodes the voters, or two servers and a storage witness." + voterChange,
			Scope:  ForQuorum, Offered: hasMajority,
		}},
	},
	{
		Words: "quorum recover", Request: &api.VoterChange{Recover: true},
		Help: Help{
			Usage: "[NODE[=ADDRESS]...]",
			Short: "Recover after the permanent loss of a majority of the voters",
			Long: `Forces a new list of 1, 3, 5 or 7 voters, made of surviving and new nodes. Without
arguments this node becomes the only voter, until "srrctl quorum set" adds others. No
majority has to agree, so use this command only if the lost voters will never return. If
a majority remains, or will be powered on again, use "replace". Two servers can have a
storage witness, NAME=/PATH, as their third voter.

If the lost voters are merely behind a network partition, they keep their own quorum,
and strict services run twice (split brain) until the partition heals. The command
therefore lists the voters that it considers lost, and asks you to type that list.
Scripts pass the same words with --confirm.

No strict service starts until the longest lease that a lost voter could have granted
has expired. That takes 5 min 15 s. To shorten the wait, pass the longest lease
of all nodes with --longest-lease.

A lost voter that returns is told of the recovery and grants no leases. Afterward,
unless the cluster is shared, update quorum.voters in the configuration files, and run
"srrctl reload-config" on each server.`,
			Example: `  srrctl quorum recover --longest-lease 10s
  srrctl quorum recover n1 n4=10.0.4.1 pi2=192.0.2.11
  srrctl quorum recover n1 n4 pi2 --confirm "n2, pi are lost for ever"`,
		},
		Params: []Param{
			{
				Name: "voters", List: true, Arg: "[NODE[=ADDRESS]]", Options: voters,
				Label: "New voters, separated by spaces", Hint: "1, 3, 5 or 7 of NODE or NODE=ADDRESS; empty: this node alone",
			},
			{
				Name: "lease", Kind: Duration, Default: longestLease,
				Flag: "longest-lease", Usage: "longest lease of all nodes, as srrctl quorum shows it",
				Label: "Longest lease of all nodes, including the lost ones", Hint: "such as 10s; empty: 5m. No strict service starts before it has expired",
			},
			{Name: Confirmed, Flag: "confirm", Usage: "the `WORDS` that name the lost voters, exactly as the prompt asks for them"},
		},
		Forms: []Form{{
			Title: "Recover quorum", Risky: true,
			Effect: "Forces a new list of voters after the permanent loss of a majority. If the lost voters are only behind a network partition, strict services run twice (split brain). " +
				"Nothing changes until you have typed which voters are lost.",
			Scope: ForQuorum, Offered: func(t *Target) bool { return t.Snapshot.Quorum.Set > 0 && !t.Snapshot.Quorum.Reached },
		}},
	},
}

func hasMajority(t *Target) bool { return t.Snapshot.Quorum.Set > 0 && t.Snapshot.Quorum.Reached }

func voters(t *Target) (options []Option) {
	if q := t.Snapshot.Quorum; q != nil {
		for i := range q.Voters {
			options = append(options, Option{Value: q.Voters[i].Name})
		}
	}
	return options
}
