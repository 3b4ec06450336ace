package medium

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/routerid"
)

// Evidence is what a node has verified about itself, for status displays and for the failover of a hung service.
// No ranking depends on it.
//
// It is level-triggered: instance records change only when a result does. The node record confirms all of them every
// ReportEvery, so that a node with a thousand services floods one record a minute.
const (
	ReportEvery = time.Minute
	// StaleAfter is the age from which evidence no longer counts. One report may be missed.
	StaleAfter = 5 * ReportEvery / 2
)

// NodeEvidence is the evidence in a node record.
type NodeEvidence struct {
	// Report counts the reports of this run of srrd; 0: its version has no evidence.
	Report uint32
	// SoleNeighbor is the author's neighbor if it has exactly one.
	SoleNeighbor routerid.ID
	Voters       int // in the voter set; 0: the author knows none
	// Inactive are services that the author has configured and not disabled, but that have no instance
	// record: they were deactivated, their files are missing, or their activation has failed. By NameHash; at most MaxInactive.
	Inactive         []uint32
	ActivationFailed bool // of any service
	// AcceptsOutage: an operator has shut the author down with --stop.
	AcceptsOutage bool
	// Usable are the voters that answer the author and can write, by NameHash. At most maxVoters.
	Usable []uint32
	// Unfenceable are the nodes whose fence device the author cannot use, by NameHash. At most MaxUnfenceable.
	Unfenceable []uint32
	// HostID identifies the author's machine, for the verification of its fence device; 0: fencing is not configured.
	HostID uint64
	// Alarms are those of the author, the worst first. At most MaxAlarms.
	Alarms  []Alarm
	Reboots Reboots
}

// MaxUnfenceable is how many unusable fence devices a node record lists.
const MaxUnfenceable = 32

// CannotFence reports whether the named node has a fence device that the author cannot use.
func (e *NodeEvidence) CannotFence(name string) bool {
	return len(e.Unfenceable) > 0 && slices.Contains(e.Unfenceable, NameHash(name))
}

// MaxInactive is how many inactive services a node record lists.
const MaxInactive = 16

// NameHash stands for the name of a voter or a service. The names would not fit into a node record.
func NameHash(name string) uint32 { return AddToSet(0, name) }

// IsInactive reports whether the author lists a service as inactive.
func (e *NodeEvidence) IsInactive(name string) bool {
	return len(e.Inactive) > 0 && slices.Contains(e.Inactive, NameHash(name))
}

// QuorumWithout reports whether the author keeps a majority of the voters if the named node is lost.
func (e *NodeEvidence) QuorumWithout(name string) bool {
	left := len(e.Usable)
	if slices.Contains(e.Usable, NameHash(name)) {
		left--
	}
	return left > e.Voters/2
}

// LacksVotes reports whether the author is known to have no majority of usable voters.
func (e *NodeEvidence) LacksVotes() bool { return e.Voters > 0 && len(e.Usable) <= e.Voters/2 }

// SameQuorum reports whether both say the same about voters and fence devices.
func (e *NodeEvidence) SameQuorum(o *NodeEvidence) bool {
	sameVoters := e.Voters == o.Voters && slices.Equal(e.Usable, o.Usable)
	return sameVoters && e.HostID == o.HostID && slices.Equal(e.Unfenceable, o.Unfenceable)
}

func (e *NodeEvidence) same(o *NodeEvidence) bool {
	return e.Report == o.Report && e.SoleNeighbor == o.SoleNeighbor && e.ActivationFailed == o.ActivationFailed &&
		slices.Equal(e.Inactive, o.Inactive) && e.SameQuorum(o) &&
		slices.Equal(e.Alarms, o.Alarms) && e.Reboots.Same(&o.Reboots) && e.AcceptsOutage == o.AcceptsOutage
}

// InstanceEvidence is the evidence in an instance record. The zero value: the author reports none.
type InstanceEvidence struct {
	// Preflight is whether the service could be started on the author.
	Preflight Preflight
	Fault     string // why the preflight has failed or is overdue; one line, cut to fit the record
	// Check is whether Health is the result of a recent check.
	Check CheckAge
	// NeedsNeighbor: the author would not start the service while it has no neighbor.
	NeedsNeighbor bool
	// Unfit: the instance stands by because its check fails or cannot run, not because another node leads.
	Unfit bool
	// Unpublished: the last periodic publish or DNS update has failed.
	Unpublished bool
	// ProbeFailed: the last probe could not tell whether the service runs on this standby.
	ProbeFailed bool
	// Stranded: clients would reach none of its addresses on the author.
	Stranded bool
	// Disconnected: that is no guess, since the link or the routing session of each address is down.
	Disconnected bool
	// RunsJob: a planned move is to wait for a scheduled job.
	RunsJob bool
	// Disrupted: a fault has interrupted the service on the author, rather than an order, and no node has served it since.
	Disrupted bool
	// MissedChecks is for how many whole intervals its check had not passed by then, up to MaxMissedChecks.
	MissedChecks uint8
	// RequiresFencing: the author takes the unit only with a proof. CannotFence: it has no device to get one now.
	RequiresFencing, CannotFence bool
	CheckDigest                  uint32 // of the definition of the health check; 0: there is none
}

// MaxMissedChecks is what the record has room for.
const MaxMissedChecks = 63

// Preflight is the result of the periodic test, without side effects, of the preconditions of a start.
type Preflight uint8

// The results. The numbers are on the wire: append only.
const (
	PreflightUnreported Preflight = iota
	PreflightPending              // the first one has not finished
	PreflightPassed
	PreflightFailed
	PreflightOverdue // it hangs
)

// CheckAge tells whether the health check has a recent result.
type CheckAge uint8

// The ages. The numbers are on the wire: append only.
const (
	CheckCurrent CheckAge = iota // also if no check is to run
	CheckAwaited                 // the first one has not returned
	CheckOverdue
)

const (
	maxVoters = 15
	maxFault  = 120

	// Node evidence: report u32, sole neighbor u32, voters u32, bits u16, number of inactive services u16,
	// then u32 for each of these, and for each usable voter.
	nodeEvidenceFixed   = 16
	bitActivationFailed = 1 << 0
	bitAcceptsOutage    = 1 << 1
	// Instance evidence: preflight u8, check u8, bits u8, more bits u8, check digest u32, then the fault.
	instanceEvidenceFixed = 8
	bitNeedsNeighbor      = 1 << 0
	bitUnfit              = 1 << 1
	bitUnpublished        = 1 << 2
	bitProbeFailed        = 1 << 3
	bitStranded           = 1 << 4
	bitDisconnected       = 1 << 5
	bitRequiresFencing    = 1 << 6
	bitCannotFence        = 1 << 7
	bitRunsJob            = 1 << 0 // of the second byte
	bitDisrupted          = 1 << 1
	missedChecksShift     = 2
)

// room is the longest value that still fits into the record. Evidence is written last and is truncated or omitted, so
// that it cannot make a record too large.
func (w *writer) room() int { return MaxSize - len(w.b) - 4 }

func (w *writer) nodeEvidence(e *NodeEvidence) {
	if e.same(&NodeEvidence{}) {
		return
	}
	word := uint32(len(e.Inactive))
	if e.ActivationFailed {
		word |= bitActivationFailed << 16
	}
	if e.AcceptsOutage {
		word |= bitAcceptsOutage << 16
	}
	var b []byte
	for _, n := range slices.Concat([]uint32{e.Report, uint32(e.SoleNeighbor), uint32(e.Voters), word}, e.Inactive, e.Usable) {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	if len(b) <= w.room() {
		w.put(tagNodeEvidence, b)
	}
	b = binary.BigEndian.AppendUint64(nil, e.HostID)
	for _, n := range e.Unfenceable {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	if (e.HostID != 0 || len(e.Unfenceable) > 0) && len(b) <= w.room() {
		w.put(tagFencing, b)
	}
}

// parseFencing reads the host ID u64, then u32 for each unusable device.
func (e *NodeEvidence) parseFencing(v []byte) error {
	if len(v) < 8 || len(v)%4 != 0 || len(v) > 8+4*MaxUnfenceable {
		return fmt.Errorf("length %d, want a multiple of 4 from 8 to %d", len(v), 8+4*MaxUnfenceable)
	}
	e.HostID = binary.BigEndian.Uint64(v)
	for v = v[8:]; len(v) > 0; v = v[4:] {
		e.Unfenceable = append(e.Unfenceable, binary.BigEndian.Uint32(v))
	}
	return nil
}

func parseNodeEvidence(v []byte) (NodeEvidence, error) {
	if len(v) < nodeEvidenceFixed || len(v)%4 != 0 {
		return NodeEvidence{}, fmt.Errorf("length %d, want a multiple of 4 from %d", len(v), nodeEvidenceFixed)
	}
	u32 := binary.BigEndian.Uint32
	e := NodeEvidence{Report: u32(v), SoleNeighbor: routerid.ID(u32(v[4:])), Voters: int(u32(v[8:]))}
	e.ActivationFailed = binary.BigEndian.Uint16(v[12:])&bitActivationFailed != 0
	e.AcceptsOutage = binary.BigEndian.Uint16(v[12:])&bitAcceptsOutage != 0
	inactive := int(binary.BigEndian.Uint16(v[14:]))
	for v = v[nodeEvidenceFixed:]; len(v) > 0; v = v[4:] {
		if len(e.Inactive) < inactive {
			e.Inactive = append(e.Inactive, u32(v))
		} else {
			e.Usable = append(e.Usable, u32(v))
		}
	}
	if len(e.Inactive) < inactive {
		return NodeEvidence{}, fmt.Errorf("%d of %d inactive services are listed", len(e.Inactive), inactive)
	}
	return e, nil
}

func (e *NodeEvidence) check() error {
	if e.Voters > maxVoters || len(e.Usable) > e.Voters {
		return fmt.Errorf("evidence: %d of %d voters are usable, want at most %d voters", len(e.Usable), e.Voters, maxVoters)
	}
	if len(e.Inactive) > MaxInactive {
		return fmt.Errorf("evidence: %d inactive services, want at most %d", len(e.Inactive), MaxInactive)
	}
	return nil
}

func (w *writer) instanceEvidence(e *InstanceEvidence) {
	room := w.room() - instanceEvidenceFixed
	if *e == (InstanceEvidence{}) || room < 0 {
		return
	}
	b := []byte{byte(e.Preflight), byte(e.Check), 0, e.MissedChecks << missedChecksShift}
	if e.NeedsNeighbor {
		b[2] |= bitNeedsNeighbor
	}
	if e.Unfit {
		b[2] |= bitUnfit
	}
	if e.Unpublished {
		b[2] |= bitUnpublished
	}
	if e.Stranded {
		b[2] |= bitStranded
	}
	if e.Disconnected {
		b[2] |= bitDisconnected
	}
	if e.RequiresFencing {
		b[2] |= bitRequiresFencing
	}
	if e.CannotFence {
		b[2] |= bitCannotFence
	}
	if e.Disrupted {
		b[3] |= bitDisrupted
	}
	if e.RunsJob {
		b[3] |= bitRunsJob
	}
	if e.ProbeFailed {
		b[2] |= bitProbeFailed
	}
	b = binary.BigEndian.AppendUint32(b, e.CheckDigest)
	w.put(tagEvidence, append(b, tidyText(e.Fault, room)...))
}

// parseInstanceEvidence keeps unknown result values. Readers treat them as missing evidence.
func parseInstanceEvidence(v []byte) (InstanceEvidence, error) {
	if len(v) < instanceEvidenceFixed {
		return InstanceEvidence{}, fmt.Errorf("length %d, want at least %d", len(v), instanceEvidenceFixed)
	}
	return InstanceEvidence{
		Preflight: Preflight(v[0]), Check: CheckAge(v[1]), NeedsNeighbor: v[2]&bitNeedsNeighbor != 0, Unfit: v[2]&bitUnfit != 0,
		Unpublished: v[2]&bitUnpublished != 0, ProbeFailed: v[2]&bitProbeFailed != 0, Stranded: v[2]&bitStranded != 0,
		Disconnected:    v[2]&bitDisconnected != 0,
		Disrupted:       v[3]&bitDisrupted != 0,
		MissedChecks:    v[3] >> missedChecksShift,
		RunsJob:         v[3]&bitRunsJob != 0,
		RequiresFencing: v[2]&bitRequiresFencing != 0, CannotFence: v[2]&bitCannotFence != 0,
		CheckDigest: binary.BigEndian.Uint32(v[4:]), Fault: string(v[instanceEvidenceFixed:]),
	}, nil
}
