// Package medium defines the records that nodes exchange and the medium that floods them. It is pure; the media are
// separate packages.
package medium

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// BootID is the kernel's /proc/sys/kernel/random/boot_id: it tells a restarted
// daemon from a rebooted host.
type BootID [16]byte

// Version orders the records of one author: the highest (Incarnation, Counter)
// wins, whatever arrives first.
type Version struct {
	Incarnation uint64 // grows with each start of the daemon and each loss of the medium; at most MaxIncarnation
	Counter     uint64 // grows with each record within an incarnation, from 1
}

// MaxIncarnation bounds incarnations, so that a higher one always exists.
const MaxIncarnation = 1 << 62

// MaxNumber bounds claims and the counters of intents, which are one more than the highest seen from any node.
const MaxNumber = 1 << 62

// MaxInstances is how many instance records of one node the other nodes keep.
const MaxInstances = 4096

// Less reports whether v is older than w.
func (v Version) Less(w Version) bool {
	if v.Incarnation != w.Incarnation {
		return v.Incarnation < w.Incarnation
	}
	return v.Counter < w.Counter
}

// Record describes one node, one of its instances, or the certificate of its key. Exactly one of Node, Instance and
// Certificate is set.
type Record struct {
	Author   routerid.ID
	Version  Version
	Nonce    uint64 // random per incarnation: detects a second node with our router ID
	Boot     BootID
	Node     *Node
	Instance *Instance
	// Certificate, in DER, vouches for the key that signs the author's records. It is internal to the media and
	// produces no Event.
	Certificate []byte
}

// Key identifies the subject of a record. A newer record with the same key replaces an older one.
type Key struct {
	Author  routerid.ID
	Service string // "" for the node record; certificateKey for a certificate
}

// Key returns the key of r.
func (r *Record) Key() Key {
	k := Key{Author: r.Author}
	switch {
	case r.Instance != nil:
		k.Service = r.Instance.Service
	case r.Certificate != nil:
		k.Service = certificateKey
	}
	return k
}

// Node is the body of a node record, in which srrd describes its node.
type Node struct {
	Name     string         // host name, at most 64 bytes
	Console  netip.AddrPort // of the API and console; zero: none
	Software string         // version of srrd, at most 32 bytes
	Flags    NodeFlags
	// Instances is the number of instance records that the author floods with this record, excluding Leaving ones.
	// Settled is meaningful only to a receiver that holds all of them. At most 65535.
	Instances int
	// InstanceSet is their fingerprint, see AddToSet.
	InstanceSet uint32
	// Suspects are the nodes that the author believes to be down though the
	// medium still reaches them, so that a third node can confirm. At most MaxSuspects.
	Suspects []routerid.ID
	// Confirmed are operators' stop confirmations for services that are not active here. At most MaxConfirmed.
	Confirmed []Confirmation
	// Intents of units whose own instance is not active here. At most MaxIntents.
	Intents  []UnitIntent
	Evidence NodeEvidence
	// Level says which rules the author follows beyond those of all versions; see CurrentLevel.
	Level uint8
	// Tolerance is the author's setting, in whole milliseconds.
	Tolerance time.Duration
	RollCall  RollCall
}

// CurrentLevel is the Level of this version. From level 1 on, a node counts a member that is WithoutOSPF as reachable by its
// peer link, and waits for a rival that clients do not reach to yield.
const CurrentLevel = LevelOfLANOverlap

// LevelOfGuards is the Level from which a holder lowers its metric while a member is silent.
const LevelOfGuards = 4

// LevelOfLANOverlap is the Level from which a node accepts overlap for a virtual IP.
const LevelOfLANOverlap = 4

// LevelOfRecalls is the Level from which a drained node ranks above those that clients do not reach.
const LevelOfRecalls = 4

// LevelOfStandIns is the Level from which a node sends the notifications of one that cannot deliver them.
const LevelOfStandIns = 4

// LevelOfDisruptions is the Level from which a node sets InstanceEvidence.Disrupted.
const LevelOfDisruptions = 3

// LevelOfProofs is the Level from which a node knows fencing: required.
const LevelOfProofs = 3

// LevelOfDoubts is the Level from which a node floods a PathReport, and relieves an unhealthy holder despite a failed trial.
const LevelOfDoubts = 2

// AddToSet adds a service to the fingerprint of a set of services: the sum of the
// FNV-1a hashes of their names, so that the order does not matter. A count alone
// would let the record of a service that has left stand for one that is missing.
func AddToSet(set uint32, service string) uint32 {
	h := uint32(2166136261)
	for _, c := range []byte(service) {
		h = (h ^ uint32(c)) * 16777619
	}
	return set + h
}

// NodeFlags are the flags of a node record.
type NodeFlags uint16

// The flags.
const (
	Drained       NodeFlags = 1 << iota // the node is to hand over its services
	Maintenance                         // services that are reachable here are left untouched
	CutOff                              // no Full neighbor: withdrawn, starts nothing
	JoinGate                            // joined a moment ago, or its router would not announce: starts nothing yet
	Settled                             // every instance that this daemon holds has a record by now
	Stalled                             // the process was paused or starved lately
	NotDurable                          // the state file cannot be written
	NodeLeaving                         // the daemon ends on purpose and holds nothing any more
	Detached                            // the daemon ends on purpose and leaves its services running
	DrainHard                           // drained, and services that cannot move are stopped
	Duplicate                           // another node uses the author's router ID
	NoQuorum                            // reaches no majority of the voters: starts nothing strict
	NoWatchdog                          // with NoQuorum, which earlier versions rank by: the cause is a required watchdog, not the voters
	Probing                             // has not yet probed or offered the services that are new to it, or whose definition it replaces
	AwaitsFencing                       // cannot stop a strict service, and asks to be powered off
	WithoutOSPF                         // has lost ospfd, and its peer links stand in
)

// Has reports whether all flags of g are set.
func (f NodeFlags) Has(g NodeFlags) bool { return f&g == g }

// Confirmation is an operator's assertion that Service does not run on Node. It covers one boot and every incarnation
// up to the one named.
type Confirmation struct {
	Service     string
	Node        routerid.ID
	Boot        BootID
	Incarnation uint64
}

// UnitIntent is the intent for one unit.
type UnitIntent struct {
	Unit   service.Unit
	Intent Intent
}

// IntentKind is the state of a unit that operators request.
type IntentKind uint8

// The intents. IntentNone is the value of a register that was never written; it means run.
const (
	IntentNone IntentKind = iota
	IntentRun
	IntentStopped
	IntentPrefer
)

// Intent is one register per unit, replicated in every member's record. The
// highest IntentVersion wins.
type Intent struct {
	Kind    IntentKind
	Version IntentVersion
	Target  routerid.ID `json:",omitzero"` // of IntentPrefer. Older versions do not read 0.0.0.0 from their disk
	Until   time.Time   // of IntentPrefer; zero: no expiry. Whole seconds. Only the target evaluates it
	Author  string      // the requesting operator, at most 32 bytes
	Reason  string      // at most 64 bytes
	// Trial marks an IntentPrefer that the target gives back if clients do not reach it. Earlier versions drop the mark.
	Trial bool `json:",omitzero"`
}

// IntentVersion orders writes of one register. At equal counters a stop beats
// everything else, then the author's incarnation and router ID decide.
type IntentVersion struct {
	Counter     uint64 // only operators raise it; at most MaxNumber
	Stopped     bool
	Incarnation uint64
	Author      routerid.ID
}

// Less reports whether v loses against w.
func (v IntentVersion) Less(w IntentVersion) bool {
	switch {
	case v.Counter != w.Counter:
		return v.Counter < w.Counter
	case v.Stopped != w.Stopped:
		return w.Stopped
	case v.Incarnation != w.Incarnation:
		return v.Incarnation < w.Incarnation
	}
	return v.Author < w.Author
}

// Instance is the body of an instance record, in which srrd describes one service on its node.
type Instance struct {
	Service    string
	Group      string
	DependsOn  []string
	Addresses  []netip.Addr
	Critical   bool
	Preference int // 0–65535
	Scope      service.Scope
	Digest     [8]byte // of the configuration that must be equal everywhere
	State      service.State
	Flags      InstanceFlags
	Failure    Failure
	Claim      uint64 // of the unit on this node, at most MaxNumber; see selection.Lot
	Epoch      uint64 // of a strict service: that of the lease under which it runs here; 0: none
	Intent     Intent // of the unit
	// DeadAfter: this long after this record disappears from a reachable node, the node guarantees to hold nothing of
	// the service. 0: never by itself. Whole milliseconds.
	DeadAfter     time.Duration
	CheckInterval time.Duration // whole milliseconds; 0: not checked
	CheckedAt     time.Time     // whole seconds; of the last check before this record; zero: none
	Health        service.Health
	// Confirmed are operators' assertions that the service does not run on other nodes, at most MaxConfirmed; Service
	// is that of the record.
	Confirmed []Confirmation
	// Unknown are nodes that went silent while they held the service and never release it on their own. The list
	// informs nodes that join later and never saw their records. At most MaxUnknown.
	Unknown []routerid.ID
	// Attributes is data that the agents of a promotable service share, in their own format. At most MaxAttributes
	// bytes.
	Attributes   string
	Evidence     InstanceEvidence
	Path         PathReport
	ProbeResults ProbeResults
	Anycast      Anycast
	// Colocated is set if the author has lowered Preference because it runs a service that this one avoids.
	Colocated bool
	// Stray is set while the service runs on the author although srrd has not started it.
	Stray bool
	// StartedEarly is set if the program was started with its addresses on an interface.
	StartedEarly bool
	// Paused is the register for an operator's stop of this member of a group.
	Paused Pause
	// Faults counts the unit's links that do not work on the author, plus one for a ranking check that is down. It is 0
	// without the flag Unreached on a member, and in records of versions that do not count.
	Faults   int
	LAN      LANReport
	Handover Handover
}

// Pause counts the commands that have stopped and resumed one member of a group. The highest count wins.
type Pause uint32

// Stopped reports whether the last command was a stop.
func (p Pause) Stopped() bool { return p%2 == 1 }

// Holds reports whether the instance blocks a start on every other node: its state is a held one, unless it has released
// its addresses for a stop.
func (i *Instance) Holds() bool { return i.State.Held() && !i.Released() }

// Released reports whether the instance is released by its addresses, although its stop is unfinished or has failed.
func (i *Instance) Released() bool {
	return i.Flags.Has(Released) && (i.State == service.Stopping || i.State == service.FailedHeld)
}

// Failed reports whether the instance has failed, or is stopping for that reason.
func (i *Instance) Failed() bool {
	if i.State == service.Stopping {
		return i.Failure.Count > 0 && i.Failure.Claim == i.Claim
	}
	return i.State == service.FailedReleased || i.State == service.FailedHeld
}

// Usable reports whether the instance is active, has not failed, and is not leaving.
func (i *Instance) Usable() bool {
	return i.State.Active() && !i.GivenUp() && !i.Flags.Has(Leaving)
}

// Reserves reports whether a failed cleanup keeps the unit on the author, or a refused unmount until it has resumed.
func (i *Instance) Reserves() bool {
	resumesMount := i.Failure.Code == service.FailUnmount && i.State != service.Started
	return i.State.Held() && (i.Failure.Code == service.FailCleanup || resumesMount)
}

// GivenUp reports whether another node should take over after a failure. A service that is released by its addresses
// does not wait for the end of its stop, which may hang.
func (i *Instance) GivenUp() bool {
	return i.Failed() && (i.State != service.Stopping || i.Released())
}

// InstanceFlags are the flags of an instance record.
type InstanceFlags uint16

// The flags.
const (
	Released    InstanceFlags = 1 << iota // stopping or not stoppable, but its addresses are gone already
	Recovering                            // started, and restarting in place
	HeldOff                               // its last failure timed out; displaces no running holder
	Leaving                               // will be flushed on purpose: absence is released
	Announced                             // its addresses are announced; with Overlap and no address: it is published
	IntentSpent                           // of the target: the move named by Intent.Version is over
	Lacking                               // of a group that the author does not start: a critical member of its configuration is not active
	Strict                                // runs only with a lease of the voters
	OutOfDate                             // of a mirrored disk: the author's replica is out of date
	OnLAN                                 // at least one of its addresses is on a LAN, and so not announced by a router
	Standby                               // an external election decides where it runs, and has not chosen the author
	Unreached                             // the author's announcement of one of its addresses would not reach the network
	Overlap                               // its unit may run on two nodes during a planned move
	HandsOver                             // started, and serves only until a better node does, which may start meanwhile
	Draining                              // with HandsOver: connections may be open, and the better node is not to announce yet
	Prepared                              // its unit works beside one that hands over, and is not announced yet
)

// Has reports whether all flags of g are set.
func (f InstanceFlags) Has(g InstanceFlags) bool { return f&g == g }

// Failure is why an instance failed; the zero value: it did not.
type Failure struct {
	Code  service.FailureCode
	Exit  int    // the primitive's own code
	Text  string // one line, at most 120 bytes
	Claim uint64 // of the unit when it failed
	Count int    // failures since the last clear; 0: not failed
}
