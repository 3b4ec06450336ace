package api

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

// Service is one service on all its nodes.
type Service struct {
	Name      string   `json:"name"`
	Kind      string   `json:"kind"` // "network" or "resource"
	Group     string   `json:"group,omitempty"`
	DependsOn []string `json:"depends_on,omitempty"`
	Critical  bool     `json:"critical,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	Scope     string   `json:"scope,omitempty"` // "as", "area 0.0.0.1", "link eth0"
	// Runs and Why are what Snapshot.Where says, for who reads the API: running, not running or
	// not known, and why it is not running.
	Runs Runs `json:"runs,omitempty"`
	Why  Why  `json:"why,omitempty"`
	// Served and Protected are missing in the answers of older versions.
	Served    *Verdict `json:"served,omitempty"`
	Protected *Verdict `json:"protected,omitempty"`
	// Local: configured on the answering node. Agent, the check interval, the
	// primitives and the file are known only then.
	Local                bool     `json:"local,omitempty"`
	Agent                string   `json:"agent,omitempty"`
	CheckIntervalSeconds float64  `json:"check_interval_seconds,omitempty"`
	Primitives           []string `json:"primitives,omitempty"`
	// File is where it is configured there: file, line and column. OwnFile: it has the file for
	// itself, so that the console can change it.
	File      string     `json:"file,omitempty"`
	OwnFile   bool       `json:"own_file,omitempty"`
	Instances []Instance `json:"instances"` // by router ID
	// Mirror is a disk that follows the service; only nodes that have a copy know of it.
	Mirror *Mirror `json:"mirror,omitempty"`
}

// Instance is a service on one node.
type Instance struct {
	RouterID routerid.ID `json:"router_id"`
	Node     string      `json:"node,omitempty"` // its name
	State    string      `json:"state"`          // service.State, "active/started"
	Since    time.Time   `json:"since,omitzero"`
	Reason   string      `json:"reason,omitempty"` // of the last change of state
	Detail   string      `json:"detail,omitempty"`
	// Hold is how the answering node judges it: Held and Unknown block every
	// other starter.
	Hold       string `json:"hold"`
	HoldReason string `json:"hold_reason,omitempty"` // why, where it is not plain
	// NeedsWord: it is never released by itself. Somebody has to make sure that nothing runs
	// there, and to say so (confirm-stopped).
	NeedsWord bool `json:"needs_word,omitempty"`
	// LastKnown is since when its node is not heard any more: all that is said of it is as it
	// was then. Zero: it is as it is now.
	LastKnown time.Time `json:"last_known,omitzero"`
	Claim     uint64    `json:"claim,omitempty"`
	// Epoch is that of the lease under which a strict service runs there; missing: it has none.
	Epoch      uint64     `json:"epoch,omitempty"`
	Failure    *Failure   `json:"failure,omitempty"`
	Flags      []string   `json:"flags,omitempty"` // released recovering held off leaving announced lacking strict
	Preference int        `json:"preference"`
	Health     string     `json:"health,omitempty"` // up, down, unknown; "" without a check
	Check      *LastCheck `json:"check,omitempty"`
	Addresses  []Address  `json:"addresses,omitempty"` // what is known of them on that node
	Pending    *Pending   `json:"pending,omitempty"`
	Stays      string     `json:"stays,omitempty"`  // why it runs on though the answering node, its own, is drained
	Digest     string     `json:"digest,omitempty"` // of the configuration that must be equal
	// Lacks is what a mirrored disk waits for on the answering node, its own, as in "disk waits for n1".
	Lacks string `json:"lacks,omitempty"`
	// Attributes are for the agents of a promotable service.
	Attributes string `json:"-"`
	// Preflight is missing if srrd on that node is an older version.
	Preflight *Preflight `json:"preflight,omitempty"`
	// Evidence is what the verdicts are made from.
	Evidence discovery.InstanceEvidence `json:"-"`
	// CheckDiffers: its health check is not that of the answering node.
	CheckDiffers bool `json:"check_differs,omitempty"`
	// Differs: its configuration is not that of the reference instance.
	Differs          bool    `json:"differs,omitempty"`
	DeadAfterSeconds float64 `json:"dead_after_seconds,omitempty"`
}

// How an instance is judged.
const (
	Held     = "held"
	Released = "released"
	Unknown  = "unknown"
)

// Failure is why an instance failed.
type Failure struct {
	Code  string    `json:"code"`           // service.FailureCode, "start failed"
	Exit  int       `json:"exit,omitempty"` // the primitive's own code
	Text  string    `json:"text,omitempty"`
	Count int       `json:"count"` // since the last clear
	At    time.Time `json:"at,omitzero"`
	Until time.Time `json:"until,omitzero"` // when it expires
}

// LastCheck is the last check of an instance that the answering node knows of. Another node reports
// only the checks that change something; see Node.ConfirmedAt.
type LastCheck struct {
	At          time.Time `json:"at,omitzero"`
	Text        string    `json:"text,omitempty"`
	TookSeconds float64   `json:"took_seconds,omitempty"`
}

// Address is a virtual address on one node.
type Address struct {
	Address string `json:"address"`
	// By is who announces it: ospfd, ospf6d, bgpd, ARP or NDP. Empty: the answering node does not have it.
	By        string `json:"by,omitempty"`
	Owned     bool   `json:"owned,omitempty"`
	Announced bool   `json:"announced,omitempty"`
	Error     string `json:"error,omitempty"`
	// Unable is why the network would not hear of it from the answering node; an alarm says so, too.
	Unable string `json:"unable,omitempty"`
}

// Pending is what the machine of an instance waits for.
type Pending struct {
	Action   string    `json:"action"` // "primitive start", "ospfd to flood its record", …
	Since    time.Time `json:"since,omitzero"`
	Deadline time.Time `json:"deadline,omitzero"`
}
