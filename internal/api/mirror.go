package api

import (
	"strconv"
	"strings"
)

// What can be done with a mirrored disk.
const (
	MirrorCreate  = "create"  // once: the copy of a node counts, and the others are made equal to it
	MirrorAdd     = "add"     // a new copy on a node, as after its disk was replaced
	MirrorAccept  = "accept"  // continue from a replica that is out of date, or of which the voters have no record
	MirrorDiscard = "discard" // give up what only a copy has that was set aside by that
	MirrorRemove  = "remove"  // a node is to have no copy any more
	MirrorUpgrade = "upgrade" // change to the latest on-disk format
	MirrorGrow    = "grow"    // enlarge the disk, and its file system

	MirrorVerify     = "verify"      // compare the replicas, and repair differences
	MirrorStopVerify = "stop-verify" // cancel that
)

// MirrorChange is what an operator wants of a mirrored disk.
type MirrorChange struct {
	Service string `json:"service"`
	// Do is one of create, add, accept, discard, remove, upgrade, grow, verify and stop-verify.
	Do string `json:"do"`
	// Node whose copy is meant.
	Node string `json:"node"`
	// Make is the type of the file system that create makes; missing: none.
	Make string `json:"make,omitempty"`
	// Overwrite has create and add take devices with something on them.
	Overwrite bool `json:"overwrite,omitempty"`
	// Accepted: whoever wants accept knows what is lost by it. Without it the answer says that.
	Accepted bool `json:"accepted,omitempty"`
	// Keep is the node whose data verify keeps where no majority decides; missing: it only reports those ranges.
	Keep string `json:"keep,omitempty"`
	// SizeBytes is the new size for grow; missing: as much as fits on the smallest device.
	SizeBytes int64 `json:"size_bytes,omitempty"`
	// OnBehalf is who asked the local user, for example SUDO_USER. It is only
	// recorded, and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// CommandLine has the flags by which data may be lost, too.
func (c *MirrorChange) CommandLine() string {
	text := strings.TrimSpace("mirror " + c.Do + " " + Truncate(c.Service, MaxReason) + " " + Truncate(c.Node, MaxReason))
	if c.Overwrite {
		text += " --overwrite"
	}
	if c.Keep != "" {
		text += " --keep " + Truncate(c.Keep, MaxReason)
	}
	if c.SizeBytes != 0 {
		text += " --size " + strconv.FormatInt(c.SizeBytes, 10)
	}
	if c.Accepted {
		text += " --yes"
	}
	return text
}
