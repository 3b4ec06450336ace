package api

import (
	"slices"
	"strconv"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// Snapshot is the whole cluster as one node sees it. It is a value that is
// published once and read by many: nobody changes it.
type Snapshot struct {
	Cluster  string      `json:"cluster"`
	RouterID routerid.ID `json:"router_id"` // of the node that answers
	Node     string      `json:"node"`      // its name
	Software string      `json:"software"`
	At       time.Time   `json:"at"` // when it was true
	// Sequence grows with every change of anything but At, within one run of
	// the daemon.
	Sequence uint64    `json:"sequence"`
	Medium   Medium    `json:"medium"`
	Gate     Gate      `json:"gate"`
	Alarms   []Alarm   `json:"alarms"`   // of the answering node
	Nodes    []Node    `json:"nodes"`    // by router ID, this one included
	Units    []Unit    `json:"units"`    // by name
	Services []Service `json:"services"` // by name
	// Quorum describes the voters for strict services; missing if the node's configuration has none.
	Quorum *Quorum `json:"quorum,omitempty"`
}

// Medium is the state of the signalling medium at the answering node.
type Medium struct {
	Kind  string    `json:"kind"`            // "ospf (frr)", or MediumPeers
	State string    `json:"state"`           // MediumUp, MediumDown, MediumConnecting
	Since time.Time `json:"since,omitzero"`  // in this state
	Error string    `json:"error,omitempty"` // why it is not up
	// Neighbors are the adjacencies that are Full; or the peers that answer, and the gateway.
	Neighbors []routerid.ID `json:"neighbors,omitempty"`
}

// MediumPeers is the kind of medium in which nodes talk to each other directly.
const MediumPeers = "peers"

// Heard says for people how many neighbors or peers respond. The gateway is not counted.
func (s *Snapshot) Heard() string {
	count, text := len(s.Medium.Neighbors), "Full neighbor"
	if s.Medium.Kind == MediumPeers {
		count, text = 0, "peer"
		for i := range s.Nodes {
			if slices.Contains(s.Medium.Neighbors, s.Nodes[i].RouterID) {
				count++
			}
		}
	}
	if count != 1 {
		text += "s"
	}
	return strconv.Itoa(count) + " " + text
}

// The states of a medium.
const (
	MediumUp         = "up"
	MediumDown       = "down"
	MediumConnecting = "connecting"
)

// Gate says whether the answering node may start services.
type Gate struct {
	State   string    `json:"state"` // GateOpen, GateJoining, GateCutOff
	Since   time.Time `json:"since,omitzero"`
	Reasons []string  `json:"reasons,omitempty"` // what it waits for, if it is not open
	OpensAt time.Time `json:"opens_at,omitzero"` // at the latest, if that is known
}

// The states of the gate.
const (
	GateOpen    = "open"
	GateJoining = "joining" // started or rejoined a moment ago: starts nothing yet
	GateCutOff  = "cut off" // no Full neighbor: announcements withdrawn, starts nothing
)

// Severity orders alarms and problems, worst first.
type Severity = alarm.Severity

// The severities: something is not served; something is degraded and needs a
// person; worth knowing.
const (
	Critical = alarm.Critical
	Warning  = alarm.Warning
	Notice   = alarm.Notice
)

// Alarm is something that a person has to look at. It stands as long as its
// cause.
type Alarm struct {
	Severity Severity    `json:"severity"`
	Code     string      `json:"code"` // stable word for filters: "duplicate-router-id", "stray", …
	Since    time.Time   `json:"since,omitzero"`
	Service  string      `json:"service,omitempty"`
	RouterID routerid.ID `json:"router_id,omitzero"` // of the node concerned
	Text     string      `json:"text"`
	Advice   string      `json:"advice,omitempty"` // what to do
	Action   *Action     `json:"action,omitempty"` // the same as a command, if one remedies it
}

// Node is one node as the answering node knows it.
type Node struct {
	RouterID routerid.ID `json:"router_id"`
	Name     string      `json:"name,omitempty"` // "" if it never told
	Self     bool        `json:"self,omitempty"`
	State    string      `json:"state"`            // NodeUp, …
	Source   string      `json:"source,omitempty"` // who says so: "spf", "bfd", …
	Since    time.Time   `json:"since,omitzero"`
	Software string      `json:"software,omitempty"`
	Console  string      `json:"console,omitempty"` // address and port of its API
	// Flags: drained, maintenance, cut off, join gate, settled, self-doubt,
	// not durable, leaving, detached, duplicate router ID, no quorum.
	Flags    []string      `json:"flags,omitempty"`
	Suspects []routerid.ID `json:"suspects,omitempty"` // whom it believes to be down
	// GateSince is since when it is joining, or has joined; zero: longer than the answering
	// node watches.
	GateSince time.Time `json:"gate_since,omitzero"`
	// ConfirmedAt is when it last confirmed that its state is current, which it does once a minute;
	// missing: its version does not.
	ConfirmedAt time.Time `json:"confirmed_at,omitzero"`
	Boot        string    `json:"boot,omitempty"`
	Incarnation uint64    `json:"incarnation,omitempty"`
	// Evidence is what it has confirmed then.
	Evidence discovery.NodeEvidence `json:"-"`
	// Expected is the key of the configuration that names it: peers or voters. Missing: it was only seen.
	Expected string `json:"expected,omitempty"`
	// LastSeen is when its srrd was last heard, also before a restart; missing: it is heard now, or never was.
	LastSeen time.Time `json:"last_seen,omitzero"`
	// Awaited: it is down only in that the answering node has just started, and has not heard it yet.
	Awaited bool `json:"awaited,omitempty"`
	// NoServices: it is heard, and no service is activated there.
	NoServices bool `json:"no_services,omitempty"`
	// ActivationFailed: it is heard, and has a service that it could not activate.
	ActivationFailed bool `json:"activation_failed,omitempty"`
}

// SourceNotHeard is the source of a node that is down because it is expected, and has not been heard since srrd started.
const SourceNotHeard = "not heard"

// The states of a node.
const (
	NodeUp      = "up"
	NodeSuspect = "suspect" // a neighbor has lost it
	NodeDown    = "down"    // the network says that it cannot be reached
	NodeSilent  = "silent"  // can be reached, but srrd there is silent
)

// Flags of nodes and instances that this package looks at.
const (
	FlagDrained     = "drained"
	FlagDrainedHard = "stops what cannot leave"
	FlagMaintenance = "maintenance"
	FlagCutOff      = "cut off"
	FlagJoinGate    = "join gate"
	FlagSelfDoubt   = "self-doubt"
	FlagNotDurable  = "not durable"
	FlagLeaving     = "leaving"
	FlagDetached    = "detached"
	FlagDuplicate   = "duplicate router ID"
	FlagHeldOff     = "held off"
	FlagRecovering  = "recovering"
	FlagReleased    = "released"
	FlagAnnounced   = "announced"
	FlagLacking     = "lacking"         // a critical member of its group is not active there
	FlagStrict      = "strict"          // it runs only with a lease of the voters
	FlagOutOfDate   = "out of date"     // of a mirrored disk: the copy there lacks something
	FlagStandby     = "standby"         // somebody else elects who runs it, and it is not the turn of this node
	FlagUnhealthy   = "unhealthy"       // its check is down, so the node ranks below the healthy ones
	FlagUnreached   = "cannot announce" // the network would not hear of one of its addresses from there
	FlagHandsOver   = "hands over"      // it serves only until a better node does, which starts meanwhile
	FlagDraining    = "draining"        // it hands over when its open connections have ended
	FlagPrepared    = "prepared"        // it works beside one that hands over, and is not announced yet
	FlagNoQuorum    = "no quorum"
)

// Unit is what selection places: a group, or a service without one.
type Unit struct {
	Name    string   `json:"name"`
	Group   bool     `json:"group,omitempty"`
	Members []string `json:"members"` // services in start order
	Intent  *Intent  `json:"intent,omitempty"`
	// Ranking are the candidates, best first, as the answering node ranks them.
	Ranking []routerid.ID `json:"ranking,omitempty"`
	// Eligible is how many of them may run it now, or stand by for the one that is elected.
	Eligible int `json:"eligible"`
	// Missing are nodes that had it, cannot be reached, and have been gone for so
	// long that they are no instances any more.
	Missing []routerid.ID `json:"missing,omitempty"`
}

// Intent is what operators want of a unit; none: that it runs.
type Intent struct {
	Kind   string      `json:"kind"`           // IntentRun, IntentStopped, IntentPrefer
	Node   routerid.ID `json:"node,omitzero"`  // of IntentPrefer
	Until  time.Time   `json:"until,omitzero"` // of IntentPrefer; zero: no expiry
	Author string      `json:"author,omitempty"`
	Reason string      `json:"reason,omitempty"`
	// Spent: a move that is over. It changes nothing any more.
	Spent bool `json:"spent,omitempty"`
}

// Moved is the move that is in force; nil: there is none.
func (u *Unit) Moved() *Intent {
	if u.Intent == nil || u.Intent.Kind != IntentPrefer || u.Intent.Spent {
		return nil
	}
	return u.Intent
}

// The intents.
const (
	IntentRun     = "run"
	IntentStopped = "stopped"
	IntentPrefer  = "prefer"
)

// Why the configuration expects a node.
const (
	ExpectedPeer  = "peers"
	ExpectedVoter = "voters"
)

// Stopped reports whether an operator stopped the unit.
func (u *Unit) Stopped() bool { return u.Intent != nil && u.Intent.Kind == IntentStopped }

// Title is the unit in words.
func (u *Unit) Title() string {
	if u.Group {
		return "group " + u.Name
	}
	return u.Name
}

// Word is what to type for the unit.
func (u *Unit) Word() string {
	if u.Group {
		return "group/" + u.Name
	}
	return u.Name
}

// Key names the unit.
func (u *Unit) Key() service.Unit { return service.Unit{Name: u.Name, Group: u.Group} }
