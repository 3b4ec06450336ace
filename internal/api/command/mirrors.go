package command

import (
	"errors"
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
)

var disk = Param{Name: "service", Kind: Disk, Arg: "SERVICE", Subject: true}

func replicaNode(label string, options func(*Target) []Option) Param {
	return Param{Name: "node", Kind: Choice, Arg: "NODE", Label: label, Options: options}
}

// mirrorCommands act on a mirrored disk.
var mirrorCommands = []*Spec{
	{
		Words: "mirror create", Request: &api.MirrorChange{Do: api.MirrorCreate},
		Help: Help{
			Usage: "SERVICE",
			Short: "Create the replicas of a new mirrored disk",
			Long: `Creates a replica on the device of this node and of every other node that has the
service. The initial resync begins when the service starts. A device that holds data is
refused. To keep the data that a device has, use srrctl mirror adopt SERVICE.

With --fill, the new file system gets a copy of a directory before anything starts. Run
it as root on the server that has the data. The directory must be unused, and its owners
must have the same IDs on all nodes. If it is the mount point, it is renamed to
DIRECTORY.old after the copy. After an interruption, repeat the command. --wait then also
waits until the group is served and protected: for 5 minutes, or until --timeout.`,
			Example: "  srrctl mirror create disk --ext4\n  srrctl mirror create disk --ext4 --fill /var/lib/postgresql --wait",
		},
		Params: []Param{
			disk,
			{Name: "node", Kind: Node, Flag: "from", Usage: "node that is the source of the initial resync (default: this one)"},
			{
				Name: "make", Kind: Choice, Label: "File system to create", Options: func(*Target) []Option { return optionsOf("ext4", "xfs") },
				FlagPerValue: map[string]string{"ext4": "make an ext4 file system", "xfs": "make an XFS file system"},
			},
			{
				Name: "overwrite", Kind: Switch, Label: "Erase any existing data on the devices of all nodes",
				Flag: "overwrite", Usage: "erase any existing data on the devices",
			},
		},
		Forms: []Form{{
			Title: "Create mirror", Risky: true,
			Effect: "Creates a replica on every node that has the service. This node is the source of the initial resync. Existing data is not imported.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return !created(t) && !t.mirror().Unheard && !t.mirror().Unrecorded },
		}},
	},
	{
		Words: "mirror adopt", Request: &api.MirrorChange{Do: api.MirrorAdopt},
		Help: Help{
			Usage: "SERVICE",
			Short: "Create a mirrored disk from the data on this node's device",
			Long: `Makes the device of this node, a DRBD backing device or a plain disk, the first replica.
Nothing is copied or erased. The mirror needs the key metadata, and the device must be
unused: unmount it, and run drbdadm down on all nodes.

A device that DRBD did not leave up to date, or whose peer has newer data, is refused. If
that cannot be determined, the command lists its doubts and needs --yes. The devices of
the other nodes stay as they are until srrctl mirror add SERVICE NODE. Before the first
write, DRBD's metadata is marked as newer, so that DRBD would resync the peer in full.`,
			Example: `  srrctl mirror adopt disk
  srrctl mirror add disk n2 --wait`,
		},
		Params: []Param{
			disk,
			{
				Name: "overwrite", Kind: Switch, Label: "Replace an existing mirror and its metadata; the data on the device stay",
				Flag: "overwrite", Usage: "replace an existing mirror and its metadata; the data on the device stay",
			},
			{
				Name: Confirmed, Kind: Switch, Rule: "adopt", Label: "I know that this device has the newest data",
				Flag: "yes", Usage: "confirm that the device has the newest data, where that cannot be determined",
			},
		},
		Forms: []Form{{
			Title: "Adopt device", Risky: true,
			Effect: "The data on the device of this node become those of the disk. Nothing is copied or erased, and the devices of the other nodes stay as they are.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return t.mirror().ExternalMetadata && !t.mirror().Unheard && !running(t) },
		}},
	},
	{
		Words: "mirror add", Request: &api.MirrorChange{Do: api.MirrorAdd}, Runs: OnPrimary,
		Help: Help{
			Usage: "SERVICE NODE",
			Short: "Add the replica of a node, or rebuild it on a replaced device",
			Long: `Creates a new replica on the device of NODE, which then gets a full resync. The device must
be empty, or the former DRBD peer of an adopted device. --overwrite erases other data, and
prints what they were. A device with a replica of another disk of that node is refused.`,
			Example: "  srrctl mirror add disk n2",
		},
		Params: []Param{
			disk, replicaNode("Node", diskNodes),
			{
				Name: "overwrite", Kind: Switch, Label: "Erase any existing data on its device",
				Flag: "overwrite", Usage: "erase any existing data on the device of NODE",
			},
		},
		Forms: []Form{{
			Title: "Add replica", Risky: true,
			Effect: "Creates a replica on the device of a node, or rebuilds it on a replaced device. It then gets a full resync.",
			Scope:  ForDisk, Offered: created,
		}},
	},
	{
		Words: "mirror accept", Request: &api.MirrorChange{Do: api.MirrorAccept},
		Help: Help{
			Usage: "SERVICE NODE",
			Short: "Continue from a replica that is out of date, or unknown to the voters",
			Long: `Without --yes it changes nothing: it shows the generation and epoch of each replica, and
names the unreachable nodes. With --yes the disk continues from the replica of NODE. Those
that may be newer are set aside, and keep their data until they are discarded.

Use it when all up-to-date replicas are lost, or to continue from a restored snapshot. If
the voters have lost their state or the service was renamed, it rebuilds their record from
the headers of the replicas.`,
			Example: "  srrctl mirror accept disk n2",
		},
		Params: []Param{
			disk, replicaNode("Continue from the replica of", diskNodes),
			{
				Name: Confirmed, Kind: Switch, Rule: "accept", Label: "I accept that writes missing from this replica may be lost",
				Flag: "yes", Usage: "confirm that writes missing from the replica may be lost",
			},
		},
		Forms: []Form{{
			Title: "Accept replica", Risky: true,
			Effect: "The disk continues from a replica that is out of date, or unknown to the voters. Nothing changes until you have seen what would be lost, and confirmed it.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return !running(t) && (created(t) || t.mirror().Unrecorded) },
		}},
	},
	{
		Words: "mirror discard", Request: &api.MirrorChange{Do: api.MirrorDiscard}, Runs: OnPrimary,
		Help: Help{
			Usage:   "SERVICE NODE",
			Short:   "Overwrite a replica that was set aside",
			Long:    "Resyncs the replica from the primary. Data that only this replica had is permanently lost.",
			Example: "  srrctl mirror discard disk n1",
		},
		Params: []Param{disk, replicaNode("Overwrite the replica of", replicasSetAside)},
		Forms: []Form{{
			Title: "Discard replica", Risky: true,
			Effect: "Resyncs a replica that was set aside. Data that only this replica has is permanently lost.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return len(replicasSetAside(t)) > 0 },
		}},
	},
	{
		Words: "mirror remove", Request: &api.MirrorChange{Do: api.MirrorRemove}, Runs: OnPrimary,
		Help: Help{
			Usage: "SERVICE NODE",
			Short: "Permanently remove the replica of a node",
			Long: `The mirror continues without the replica and no longer reports it. First take the service
out of the configuration of that node, or move it away if it runs there.`,
			Example: "  srrctl mirror remove disk n3",
		},
		Params: []Param{disk, replicaNode("Remove the replica of", replicas)},
		Forms: []Form{{
			Title: "Remove replica", Risky: true,
			Effect: "The mirror permanently continues without the replica. First remove the service from the configuration of that node.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return len(t.mirror().Copies) > 1 },
		}},
	},
	{
		Words: "mirror upgrade", Request: &api.MirrorChange{Do: api.MirrorUpgrade}, Runs: OnPrimary,
		Help: Help{
			Usage: "SERVICE",
			Short: "Convert the replicas to the latest on-disk format",
			Long: `Rewrites the header of each replica in place, while the disk stays in use. Give it on the
node that runs the disk. It is refused unless every node with a replica is reachable and
supports the format. It cannot be undone: older versions can no longer use the mirror.`,
			Example: "  srrctl mirror upgrade disk",
		},
		Params: []Param{disk},
		Forms: []Form{{
			Title: "Upgrade format", Risky: true,
			Effect: "Converts the replicas to the latest on-disk format while the disk is in use. This cannot be undone: older versions of SRR can no longer use the mirror.",
			Scope:  ForDisk, Offered: func(t *Target) bool { return t.mirror().Format == 1 },
		}},
	},
	{
		Words: "mirror grow", Request: &api.MirrorChange{Do: api.MirrorGrow}, Runs: OnPrimary,
		Help: Help{
			Usage: "SERVICE",
			Short: "Enlarge the disk and its file system while they are in use",
			Long: `Enlarge the device on every node first, and give the command on the node that runs the
disk. The disk grows to the smallest device, and a mounted ext4 or XFS follows. It is
refused if a device is too small, or a node with a replica cannot be asked. It returns
when all is done, or says what is pending and exits with 5: after 40 s, or when a step
has failed. A disk cannot shrink.`,
			Example: `  srrctl mirror grow disk
  srrctl mirror grow disk --size 200GiB`,
		},
		Params: []Param{disk, {
			Name: "size", Label: "New total size", Hint: "such as 200GiB or 1.5TiB; empty: all that fits on the smallest device",
			Flag: "size", Usage: "new total size, such as 200GiB or 1.5TiB (default: all that fits)",
		}},
		Forms: []Form{{
			Title: "Grow", Risky: true,
			Effect: "Enlarges the disk and its file system while they are in use. Enlarge the device on every node first. A disk cannot shrink.",
			Scope:  ForDisk, Offered: created,
		}},
	},
	{
		Words: "mirror restore", Request: &api.MirrorChange{Do: api.MirrorRestore},
		Help: Help{
			Usage: "SERVICE",
			Short: "Let a follower replace the data of a stopped disk by one of its points",
			Long: `Prints a token for "srrctl follow restore POINT" on the follower, and changes nothing yet.
Run it as root on a node with an up-to-date replica, which is the one that is written.

The token is valid for one restore within an hour, and ends when the disk runs or srrd restarts.
Anyone who has it can read and overwrite the disk, and becomes its follower, so keep it secret.`,
			Example: "  srrctl stop db\n  srrctl mirror restore disk",
		},
		Params: []Param{disk},
	},
	{
		Words: "mirror follower", Request: &api.MirrorChange{Do: api.MirrorFollower}, Runs: OnPrimary,
		Help: Help{
			Usage: "SERVICE",
			Short: "Admit a follower, which keeps a distant copy with history",
			Long: `Prints a token for "srrctl follow start" on the follower. The token is valid once, for a
day. Anyone who has it can read the disk and stop its service, so keep it secret.

If the disk has a follower, the command changes --every and --max-age. --replace revokes
that follower and prints a new token, and --remove only revokes it. Its history stays.`,
			Example: `  srrctl mirror follower disk
  srrctl mirror follower disk --every 1m --max-age 15m`,
		},
		Params: []Param{
			disk,
			{
				Name: "every", Kind: Duration, Label: "Interval of the points", Hint: "such as 30s; empty: unchanged, at first 10s",
				Flag: "every", Usage: "interval of the points (at first 10s)",
			},
			{
				Name: "max-age", Kind: Duration, Label: "Late after", Hint: "such as 15m; empty: unchanged, at first 5m",
				Flag: "max-age", Usage: "age of the last point from which the follower is late (at first 5m, or three intervals)",
			},
			{Name: "replace", Kind: Switch, Label: "Revoke the present follower", Flag: "replace", Usage: "revoke the present follower, and print a new token"},
			{Name: "remove", Kind: Switch, Flag: "remove", Usage: "revoke the follower"},
		},
		Check: func(v Values) error {
			if v.On("remove") && (v.On("replace") || v.Has("every") || v.Has("max-age")) {
				return errors.New("--remove takes no other flag")
			}
			return nil
		},
		Forms: []Form{{
			Title:  "Follower",
			Effect: "Admits a distant host that keeps a copy of the disk with history, and shows its token. If there is a follower, changes its settings.",
			Fixed:  map[string]string{"remove": ""},
			Scope:  ForDisk, Offered: created,
		}, {
			Name: "mirror-remove-follower", Title: "Remove follower", Risky: true,
			Effect: "Revokes the follower. It keeps its history, and receives nothing more.",
			Fixed:  map[string]string{"remove": "true", "replace": "", "every": "", "max-age": ""},
			Scope:  ForDisk, Offered: func(t *Target) bool { return t.mirror().Follower != nil },
		}},
	},
	{
		Words: "mirror forget-source", Request: &api.MirrorChange{Do: api.MirrorForgetSource},
		Help: Help{
			Usage: "SERVICE",
			Short: "Declare the former site of a promoted disk lost",
			Long: `After "srrctl follow promote", this cluster asks the former source to set its replicas aside,
and has the alarm source-unconfirmed until that confirms it. This command ends both.
If that site returns nevertheless, it runs the disk too.`,
			Example: "  srrctl mirror forget-source disk",
		},
		Params: []Param{disk},
		Forms: []Form{{
			Title: "Forget former source", Risky: true,
			Effect: "Stops asking the former source to set its replicas aside. If that site returns, it runs the disk too.",
			Scope:  ForDisk, Offered: asksSource,
		}},
	},
	{
		Words: "mirror verify", Request: &api.MirrorChange{Do: api.MirrorVerify},
		Help: Help{
			Usage: "SERVICE",
			Short: "Compare the replicas, and repair differences",
			Long: `Compares all replicas block by block while the disk is in use, and rewrites those that
differ from the majority. Where there is none, as with two replicas, it changes nothing
and lists the ranges; --keep then says whose data overwrite the others. With --wait on a
terminal it asks for that. After a verification that found differences, --keep compares
only their extent. All replicas must be up to date.

If a verification is running, --wait follows that one. Interrupting the wait stops
nothing. With --wait the exit code is 5 if differences remain, and -o json prints only
the final state.`,
			Example: `  srrctl mirror verify disk --wait
  srrctl mirror verify disk --keep n1 --wait`,
		},
		Params: []Param{
			disk,
			{
				Name: "keep", Kind: Choice, Label: "Keep the data of", Required: true, Options: replicas,
				Flag: "keep", Usage: "where no majority decides, overwrite the other replicas with the data of `NODE`",
			},
			{Name: "stop", Kind: Switch, Flag: "stop", Usage: "cancel the running verification"},
		},
		Check: func(v Values) error {
			if v.Has("keep") && v.Get("keep") == "" {
				return errors.New("--keep needs the name of a node")
			}
			return nil
		},
		Forms: []Form{{
			Title:  "Verify",
			Effect: "Compares all replicas while the disk is in use, and rewrites blocks that differ from the majority. Differences without a majority are only reported.",
			Fixed:  map[string]string{"keep": "", "stop": ""},
			Scope:  ForDisk, Offered: verifiable,
		}, {
			Name: "mirror-keep", Title: "Resolve differences", Risky: true,
			Effect: "Verifies again. Where no majority decides, the data of the chosen node overwrite the other replicas.",
			Fixed:  map[string]string{"stop": ""},
			Scope:  ForDisk, Offered: func(t *Target) bool { return verifiable(t) && t.mirror().Differences() != "" },
		}, {
			Name: "mirror-stop", Title: "Stop verification",
			Effect: "Cancels the running verification.",
			Fixed:  map[string]string{"keep": "", "stop": "true"},
			Scope:  ForDisk, Offered: func(t *Target) bool { return t.mirror().Verification.Active() },
		}},
	},
}

// MirrorOperations returns the values of MirrorChange.Do.
func MirrorOperations() (operations []string) {
	for _, s := range mirrorCommands {
		operations = append(operations, s.Request.(*api.MirrorChange).Do)
	}
	return append(operations, api.MirrorStopVerify, api.MirrorFollow, api.MirrorFill)
}

// mirror returns one without replicas if the target is not a disk.
func (t *Target) mirror() *api.Mirror {
	if t.Service == nil || t.Service.Mirror == nil {
		return &api.Mirror{}
	}
	return t.Service.Mirror
}

func created(t *Target) bool { return len(t.mirror().Copies) > 0 }

func asksSource(t *Target) bool {
	return t.Service != nil && slices.ContainsFunc(t.Snapshot.Alarms, func(a api.Alarm) bool {
		return a.Code == string(alarm.SourceUnconfirmed) && a.Service == t.Service.Name
	})
}

func running(t *Target) bool { return len(t.Service.Running()) > 0 }

func verifiable(t *Target) bool {
	m := t.mirror()
	return running(t) && m.Good() > 1 && m.Good() == len(m.Copies) && !m.Verification.Active()
}

// replicas are the nodes that have one.
func replicas(t *Target) (options []Option) {
	for _, c := range t.mirror().Copies {
		options = append(options, Option{Value: c.Node})
	}
	return options
}

func replicasSetAside(t *Target) (options []Option) {
	for _, c := range t.mirror().Copies {
		if c.State == api.CopySetAside {
			options = append(options, Option{Value: c.Node})
		}
	}
	return options
}

// diskNodes have a replica, or are configured to have one.
func diskNodes(t *Target) []Option {
	if t.Service == nil {
		return nil
	}
	var nodes []string
	for _, c := range t.mirror().Copies {
		nodes = append(nodes, c.Node)
	}
	for i := range t.Service.Instances {
		nodes = append(nodes, t.Service.Instances[i].Title())
	}
	slices.Sort(nodes)
	return optionsOf(slices.Compact(nodes)...)
}
