package web

import (
	"slices"

	"srr/internal/api"
)

// adminCommand is a command for a mirrored disk or for the voters. All share one form.
type adminCommand struct {
	verbText
	Name   string // in the URL
	words  string // of srrctl, before the arguments
	do     string // of api.MirrorChange; "": it changes the voters
	flag   string // of srrctl, after the arguments
	fields []adminField
	// onPrimary: while the disk runs, only its node takes the command.
	onPrimary bool
	// applies reports whether the command is meaningful in the disk's state.
	applies func(m *api.Mirror, running bool) bool
}

// adminField is one argument or flag of a command.
type adminField struct {
	Name, Label, Hint string
	Required          bool
	Checkbox          bool
	flag              string                      // of srrctl; "": an argument, "--": the value is the flag's name
	options           func(*adminTarget) []string // nil: free text
}

// adminTarget is the subject of a command.
type adminTarget struct {
	snap *api.Snapshot
	disk *api.Service // nil: the voters
}

// replicas are the nodes whose replica is in one of the states, or in any if none is given.
func replicas(states ...string) func(*adminTarget) []string {
	return func(t *adminTarget) (nodes []string) {
		for _, c := range t.disk.Mirror.Copies {
			if len(states) == 0 || slices.Contains(states, c.State) {
				nodes = append(nodes, c.Node)
			}
		}
		return nodes
	}
}

// diskNodes have a replica, or are configured to have one.
func diskNodes(t *adminTarget) []string {
	nodes := replicas()(t)
	for i := range t.disk.Instances {
		nodes = append(nodes, t.disk.Instances[i].Title())
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func voterNames(t *adminTarget) (names []string) {
	for _, v := range t.snap.Quorum.Voters {
		names = append(names, v.Name)
	}
	return names
}

func nodeField(label string, options func(*adminTarget) []string) adminField {
	return adminField{Name: "node", Label: label, Required: true, options: options}
}

func created(m *api.Mirror, _ bool) bool { return len(m.Copies) > 0 }

func verifiable(m *api.Mirror, running bool) bool {
	return running && m.Good() > 1 && m.Good() == len(m.Copies) && !m.Verification.Active()
}

func overwriteField(devices string) adminField {
	return adminField{Name: "overwrite", Label: "Erase any existing data on " + devices, Checkbox: true, flag: "--overwrite"}
}

const (
	voterHint   = "NODE or NODE=ADDRESS; the address is optional if quorum.voters of this node has it"
	voterChange = " It needs a majority of the current voters and a response from each new one, and waits up to 30 s. Running services are not interrupted. Also update quorum.voters in the configuration files."
)

// adminCommands are in the order of their buttons.
var adminCommands = []adminCommand{
	{
		verbText: verbText{"Create mirror", "Creates a replica on every node that has the service. This node is the source of the initial resync. Existing data is not imported.", true},
		Name:     "mirror-create", words: "mirror create", do: api.MirrorCreate,
		fields: []adminField{
			{Name: "make", Label: "File system to create", flag: "--", options: func(*adminTarget) []string { return []string{"ext4", "xfs"} }},
			overwriteField("the devices of all nodes"),
		},
		applies: func(m *api.Mirror, _ bool) bool { return len(m.Copies) == 0 && !m.Unheard && !m.Unrecorded },
	},
	{
		verbText: verbText{"Add replica", "Creates a replica on the device of a node, or rebuilds it on a replaced device. It then gets a full resync.", true},
		Name:     "mirror-add", words: "mirror add", do: api.MirrorAdd, onPrimary: true,
		fields:  []adminField{nodeField("Node", diskNodes), overwriteField("its device")},
		applies: created,
	},
	{
		verbText: verbText{"Accept replica", "The disk continues from a replica that is out of date, or unknown to the voters. Nothing changes until you have seen what would be lost, and confirmed it.", true},
		Name:     "mirror-accept", words: "mirror accept", do: api.MirrorAccept,
		fields:  []adminField{nodeField("Continue from the replica of", diskNodes)},
		applies: func(m *api.Mirror, running bool) bool { return !running && (len(m.Copies) > 0 || m.Unrecorded) },
	},
	{
		verbText: verbText{"Discard replica", "Resyncs a replica that was set aside. Data that only this replica has is permanently lost.", true},
		Name:     "mirror-discard", words: "mirror discard", do: api.MirrorDiscard, onPrimary: true,
		fields: []adminField{nodeField("Overwrite the replica of", replicas(api.CopySetAside))},
		applies: func(m *api.Mirror, _ bool) bool {
			return slices.ContainsFunc(m.Copies, func(c api.MirrorCopy) bool { return c.State == api.CopySetAside })
		},
	},
	{
		verbText: verbText{"Remove replica", "The mirror permanently continues without the replica. First remove the service from the configuration of that node.", true},
		Name:     "mirror-remove", words: "mirror remove", do: api.MirrorRemove, onPrimary: true,
		fields:  []adminField{nodeField("Remove the replica of", replicas())},
		applies: func(m *api.Mirror, _ bool) bool { return len(m.Copies) > 1 },
	},
	{
		verbText: verbText{"Upgrade format", "Converts the replicas to the latest on-disk format while the disk is in use. This cannot be undone: older versions of SRR can no longer use the mirror.", true},
		Name:     "mirror-upgrade", words: "mirror upgrade", do: api.MirrorUpgrade, onPrimary: true,
		applies: func(m *api.Mirror, _ bool) bool { return m.Format == 1 },
	},
	{
		verbText: verbText{"Grow", "Enlarges the disk and its file system while they are in use. Enlarge the device on every node first. A disk cannot shrink.", true},
		Name:     "mirror-grow", words: "mirror grow", do: api.MirrorGrow, onPrimary: true,
		fields:  []adminField{{Name: "size", Label: "New total size", Hint: "such as 200GiB or 1.5TiB; empty: all that fits on the smallest device", flag: "--size"}},
		applies: created,
	},
	{
		verbText: verbText{"Verify", "Compares all replicas while the disk is in use, and rewrites blocks that differ from the majority. Differences without a majority are only reported.", false},
		Name:     "mirror-verify", words: "mirror verify", do: api.MirrorVerify,
		applies: verifiable,
	},
	{
		verbText: verbText{"Resolve differences", "Verifies again. Where no majority decides, the data of the chosen node overwrite the other replicas.", true},
		Name:     "mirror-keep", words: "mirror verify", do: api.MirrorVerify,
		fields:  []adminField{{Name: "keep", Label: "Keep the data of", Required: true, flag: "--keep", options: replicas()}},
		applies: func(m *api.Mirror, running bool) bool { return verifiable(m, running) && m.Differences() != "" },
	},
	{
		verbText: verbText{"Stop verification", "Cancels the running verification.", false},
		Name:     "mirror-stop", words: "mirror verify", do: api.MirrorStopVerify, flag: "--stop",
		applies: func(m *api.Mirror, _ bool) bool { return m.Verification.Active() },
	},
	{
		verbText: verbText{"Replace voter", "Replaces a voter, even one that has failed. A node that has lost its state counts as a new voter, even under the same name." + voterChange, true},
		Name:     "quorum-replace", words: "quorum replace",
		fields: []adminField{
			{Name: "old", Label: "Old voter", Required: true, options: voterNames},
			{Name: "new", Label: "New voter", Hint: voterHint, Required: true},
		},
	},
	{
		verbText: verbText{"Set voters", "Makes exactly these 3, 5 or 7 nodes the voters." + voterChange, true},
		Name:     "quorum-set", words: "quorum set",
		fields: []adminField{{Name: "voters", Label: "All voters, separated by spaces", Hint: voterHint, Required: true}},
	},
	{
		verbText: verbText{"Recover quorum", "Forces a new list of voters after the permanent loss of a majority. If the lost voters are only behind a network partition, strict services run twice (split brain). " +
			"Nothing changes until you have typed which voters are lost.", true},
		Name: "quorum-recover", words: "quorum recover",
		fields: []adminField{
			{Name: "voters", Label: "New voters, separated by spaces", Hint: "1, 3, 5 or 7 of NODE or NODE=ADDRESS; empty: this node alone"},
			{Name: "lease", Label: "Longest quorum.lease of all nodes, including the lost ones", Hint: "such as 10s; empty: 5m. No strict service starts before it has expired", flag: "--longest-lease"},
		},
	},
}
