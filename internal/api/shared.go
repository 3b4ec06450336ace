package api

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Shared is the state of a cluster whose servers share their configuration.
type Shared struct {
	Revision RevisionRef    `json:"revision"` // the head of the responding node
	Members  []SharedMember `json:"members"`
	// Steps remain to be done for a change of the members. The first is in progress.
	Steps []string `json:"steps,omitempty"`
	// Changing names the members that Steps concern. It is missing in the responses of older versions.
	Changing []string `json:"changing,omitempty"`
	// Branches are the latest revisions of a history that has diverged; missing if it has not.
	Branches []RevisionRef `json:"branches,omitempty"`
	// Rotating: a former CA is still accepted, until srrctl ca rotate --finish.
	Rotating bool `json:"rotating,omitempty"`
	// Exposed are former servers that have had the key of a CA that is still accepted.
	Exposed []string `json:"exposed,omitempty"`
	// Withheld are the services that the responding server does not activate yet, because it may lack their latest definition.
	Withheld []string `json:"withheld,omitempty"`
}

// Withholds reports whether a service is among Withheld. s may be nil.
func (s *Shared) Withholds(service string) bool {
	if s == nil {
		return false
	}
	_, found := slices.BinarySearch(s.Withheld, service)
	return found
}

// Member returns the member with a name; nil if there is none, or if s is nil.
func (s *Shared) Member(name string) *SharedMember {
	if s == nil {
		return nil
	}
	if i := slices.IndexFunc(s.Members, func(m SharedMember) bool { return m.Name == name }); i >= 0 {
		return &s.Members[i]
	}
	return nil
}

// MayBeChanging reports whether the remaining steps concern a member. An older version does not name the members, so
// that its steps may concern any. s may be nil.
func (s *Shared) MayBeChanging(name string) bool {
	return s != nil && len(s.Steps) > 0 && (len(s.Changing) == 0 || slices.Contains(s.Changing, name))
}

// RevisionRef identifies a revision. Numbers are unique within a branch, and IDs everywhere.
type RevisionRef struct {
	Number uint64 `json:"number"`
	ID     string `json:"id"`
}

// SharedMember is a server or witness of a shared cluster.
type SharedMember struct {
	Name    string   `json:"name"`
	Address string   `json:"address"`
	Links   []string `json:"links,omitempty"` // its further addresses
	Witness bool     `json:"witness,omitempty"`
	Voter   bool     `json:"voter,omitempty"`
	Self    bool     `json:"self,omitempty"`
	// Relays: it takes commands from the control sockets of the other servers.
	Relays bool `json:"relays,omitempty"`
	// State is current, applying, behind, failing, diverged, unreachable, or vacant (no host has joined yet).
	State string `json:"state"`
	// Revision is the latest one that the member is known to have in force.
	Revision RevisionRef `json:"revision,omitzero"`
	Detail   string      `json:"detail,omitempty"` // why it is not current
	Local    []string    `json:"local,omitempty"`  // shared definitions that its own files override
}

// The states of a SharedMember.
const (
	MemberCurrent     = "current"
	MemberApplying    = "applying"
	MemberBehind      = "behind"
	MemberFailing     = "failing"
	MemberDiverged    = "diverged"
	MemberUnreachable = "unreachable"
	MemberVacant      = "vacant"
)

// Revision is one entry of the shared history.
type Revision struct {
	RevisionRef
	Parents   []string  `json:"parents,omitempty"` // IDs
	Time      time.Time `json:"time"`              // by the clock of Author
	Author    string    `json:"author"`            // the server that has committed it
	User      string    `json:"user,omitempty"`
	Summary   string    `json:"summary"`
	Documents []string  `json:"documents,omitempty"` // the names of those that it has changed
	// State is missing on the responding node's branch. Otherwise it is "branch", "abandoned" (by config resolve), or
	// "quarantined" (its author was removed).
	State string   `json:"state,omitempty"`
	Heads []string `json:"heads,omitempty"` // the members whose latest revision it is
}

// Document is one shared definition, as the text of a file.
type Document struct {
	Name string `json:"name"` // service/NAME, group/NAME or settings
	Text string `json:"text"`
}

// Documents are the shared definitions after one revision.
type Documents struct {
	Revision  RevisionRef `json:"revision"`
	Documents []Document  `json:"documents"`
}

// DocumentDiff is the change of one definition. An empty text means that it does not exist.
type DocumentDiff struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// SharedFile is a file of the operator.
type SharedFile struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// SharedChange is a command that changes a shared cluster. Do selects the fields that are used.
type SharedChange struct {
	// Do is apply, remove, import, rename, rollback, resolve, enable, add-node, replace-node, remove-node, link-node,
	// address-node or rotate-ca.
	Do    string       `json:"do"`
	Files []SharedFile `json:"files,omitempty"` // apply
	Prune bool         `json:"prune,omitempty"` // apply: remove the definitions that the files lack
	// Names are services or groups: those to remove, import or roll back, or the old and the new name.
	Names    []string `json:"names,omitempty"`
	Revision string   `json:"revision,omitempty"` // rollback: a number, or at least four digits of an ID
	// Node is the member to replace, remove or link, or for resolve the server whose branch is kept.
	Node string `json:"node,omitempty"`
	// New is NAME=ADDRESS of a member to add. For a replacement it is optional.
	New         string            `json:"new,omitempty"`
	Witness     bool              `json:"witness,omitempty"`
	RouterID    string            `json:"router_id,omitempty"`
	Replicas    map[string]string `json:"replicas,omitempty"`     // devices of the new member, by service
	Links       []string          `json:"links,omitempty"`        // link-node: all further addresses of the member
	Addresses   []string          `json:"addresses,omitempty"`    // address-node: NAME=ADDRESS of each member that moves
	KeepDevices bool              `json:"keep_devices,omitempty"` // replace-node: the new host has the replicas of the old one
	Compromised bool              `json:"compromised,omitempty"`
	Finish      bool              `json:"finish,omitempty"` // rotate-ca: stop accepting the former CA

	// Down are servers that the operator declares to be powered off.
	Down []string `json:"down,omitempty"`
	// DryRun validates and describes the change. Its result has the Base for the request that commits it.
	DryRun bool `json:"dry_run,omitempty"`
	// Base is the ID of a revision. The change is refused if that is no longer the latest.
	Base string `json:"base,omitempty"`
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
	// Continues marks the repetition of a request that was pending. It does not begin a removal that was canceled meanwhile.
	Continues bool `json:"continues,omitempty"`
}

// The commands of a SharedChange.
const (
	SharedApply       = "apply"
	SharedRemove      = "remove"
	SharedImport      = "import"
	SharedRename      = "rename"
	SharedRollback    = "rollback"
	SharedResolve     = "resolve"
	SharedEnable      = "enable"
	SharedAddNode     = "add-node"
	SharedReplaceNode = "replace-node"
	SharedRemoveNode  = "remove-node"
	SharedLinkNode    = "link-node"
	SharedAddressNode = "address-node"
	SharedRotateCA    = "rotate-ca"
)

// SharedResult describes a change, or after a dry run what it would be.
type SharedResult struct {
	Changed  bool           `json:"changed"`
	Text     string         `json:"text"`              // one line
	Base     string         `json:"base,omitempty"`    // the ID of the latest revision before the change
	Revision RevisionRef    `json:"revision,omitzero"` // the new one
	Previous RevisionRef    `json:"previous,omitzero"` // the one whose definitions it replaces
	Diff     []DocumentDiff `json:"diff,omitempty"`
	// Effects are further consequences, one line each, such as a service that is restarted.
	Effects  []string `json:"effects,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Absent   []string `json:"absent,omitempty"` // servers that get the change when they return
	// Failing are reachable servers that have not stored or cannot apply the committed change, each with the reason.
	Failing []string `json:"failing,omitempty"`
	// Applying are servers that have the change, but still wait for a service to stop.
	Applying []string `json:"applying,omitempty"`
	// Outages are services that ran before the change, and now run nowhere although nobody has stopped them. Each has the reason.
	Outages []string `json:"outages,omitempty"`
	// Starting are services that ran before the change, and are still starting.
	Starting []string `json:"starting,omitempty"`
	// Unknown are services that ran before the change, and may now run on nodes that this one does not hear.
	Unknown []string `json:"unknown,omitempty"`
	// Pending: the command is not finished. Repeat the request without Base; Text says what it waits for.
	Pending bool `json:"pending,omitempty"`
	// Join is the command to run on a new member. It contains a secret token.
	Join string `json:"join,omitempty"`
}

// Backup is a backup of the cluster. It contains secrets.
type Backup struct {
	Data []byte `json:"data"` // the content of the file
}

// CommandLine returns the change as srrctl arguments. It names files, but omits their texts.
func (c *SharedChange) CommandLine() string {
	command := map[string]string{
		SharedEnable: "cluster enable", SharedAddNode: "node add", SharedReplaceNode: "node replace", SharedRemoveNode: "node remove",
		SharedLinkNode: "node links", SharedAddressNode: "node address", SharedRotateCA: "ca rotate", SharedResolve: "config resolve --keep",
	}[c.Do]
	words := []string{cmp.Or(command, "config "+c.Do), c.Revision, c.Node, c.New}
	words = slices.Concat(words, c.Links, c.Addresses)
	flag := func(set bool, name string) {
		if set {
			words = append(words, name)
		}
	}
	flag(c.Do == SharedLinkNode && len(c.Links) == 0, "--none")
	flag(c.Prune, "--prune")
	flag(c.Witness, "--witness")
	flag(c.Compromised, "--compromised")
	flag(c.KeepDevices, "--keep-devices")
	flag(c.Finish, "--finish")
	flag(c.RouterID != "", "--router-id "+c.RouterID)
	for _, node := range c.Down {
		words = append(words, "--down "+node)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Replicas)) {
		words = append(words, "--replica "+name+"="+c.Replicas[name])
	}
	words = append(words, c.Names...) // The long lists come last, because the line may be truncated.
	for _, f := range c.Files {
		words = append(words, f.Name)
	}
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}
