// Package alarm defines the persistent conditions of a node that need an operator's attention.
package alarm

// Code identifies an alarm in the API, in metrics and in the documentation. It never changes.
type Code string

// Alarms about this node.
const (
	Medium           Code = "medium"
	Notices          Code = "notices"
	CutOff           Code = "cut off"
	PeerLink         Code = "peer-link"
	LinkLost         Code = "link-lost"
	Routing          Code = "routing"
	Unreached        Code = "cannot-announce"
	Redistribution   Code = "redistribution"
	Announcement     Code = "announcement" // also about another node
	Zebra            Code = "zebra"
	DuplicateID      Code = "duplicate-router-id" // also about another node
	Unsettled        Code = "unsettled"
	NotDurable       Code = "not-durable"
	NotEnabled       Code = "not-enabled"
	OSPFAPI          Code = "ospf-api"
	Console          Code = "console"
	Listen           Code = "listen"
	Certificate      Code = "certificate"
	Renewal          Code = "renewal"
	ConfigConflict   Code = "config-conflict"
	ConfigApply      Code = "config-apply"
	ConfigLost       Code = "config-lost"
	ConfigCopy       Code = "config-copy"
	Membership       Code = "membership"
	NotInForce       Code = "not-in-force"
	Doubtful         Code = "doubtful"
	Unexamined       Code = "unexamined"
	TooMany          Code = "peers"
	Quorum           Code = "quorum"
	Voter            Code = "voter" // about one voter
	Voters           Code = "voters"
	Fence            Code = "fence"
	Watchdog         Code = "watchdog"
	WatchdogObserved Code = "watchdog-observed"
	Mirrors          Code = "mirrors"
	MirrorOutdated   Code = "mirror-outdated"
	MirrorHung       Code = "mirror-hung"
)

// Alarms about another node.
const (
	NoAnswer      Code = "no-answer"
	ForeignRoute  Code = "foreign-route"
	MediumMissing Code = "medium-missing"
	Record        Code = "record"
	Signature     Code = "signature"
	Tolerance     Code = "tolerance"

	FenceDevice   Code = "fence-device"
	FencingFailed Code = "fencing-failed"
)

// Alarms about a service.
const (
	Failed     Code = "failed"
	Refused    Code = "refused"
	Check      Code = "check"
	Last       Code = "last"
	Stray      Code = "stray"
	Probe      Code = "probe"
	UnitAtBoot Code = "unit-at-boot"
	Address    Code = "address"
	LANSplit   Code = "lan-split"
	Publish    Code = "publish"
	Clash      Code = "clash"
	Differs    Code = "differs"
	NoWatchdog Code = "no-watchdog"
	// Addresses: only the addresses differ, as during a rolling reload.
	Addresses    Code = "addresses"
	Lease        Code = "lease"
	Copies       Code = "copies"
	Copy         Code = "copy" // this node's replica
	BadSector    Code = "bad-sector"
	MirrorFormat Code = "mirror-format"

	ReplicasDiffer Code = "replicas-differ"
	Growth         Code = "growth"
	DiskStalled    Code = "disk-stalled"
	SlowReplica    Code = "slow-replica"
)

// LogName returns the alarm's name in log and journal.
func (c Code) LogName() string {
	switch c {
	case DuplicateID:
		return "duplicate"
	case NotDurable:
		return "state"
	}
	return string(c)
}
