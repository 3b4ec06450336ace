package api

import (
	"strconv"
	"strings"
)

// The operations on a mirrored disk.
const (
	MirrorCreate  = "create"  // once: one node's replica is the source of the initial resync
	MirrorAdopt   = "adopt"   // instead of create: the data on one node's device become those of the disk
	MirrorAdd     = "add"     // add a replica on a node, for example after its device was replaced
	MirrorAccept  = "accept"  // continue from a replica that is out of date, or of which the voters have no record
	MirrorDiscard = "discard" // discard the data of a replica that accept has set aside
	MirrorRemove  = "remove"  // remove a node's replica
	MirrorUpgrade = "upgrade" // change to the latest on-disk format
	MirrorGrow    = "grow"    // enlarge the disk, and its file system
	MirrorFill    = "fill"    // a step of create with data from a directory

	MirrorFollower = "follower" // admit, configure or remove the follower
	MirrorFollow   = "follow"   // give a node's device to a follower of another site, and set all replicas aside
	// MirrorForgetSource declares the former source of a promoted disk lost.
	MirrorForgetSource = "forget-source"
	MirrorRestore      = "restore" // let a follower replace the data by one of its points

	MirrorVerify     = "verify"      // compare the replicas, and repair differences
	MirrorStopVerify = "stop-verify" // cancel the verification
)

// MirrorChange requests an operation on a mirrored disk.
type MirrorChange struct {
	Service string `json:"service"`
	// Do is one of create, fill, adopt, add, accept, discard, remove, upgrade, grow, verify, stop-verify, forget-source, restore, follower and follow.
	Do string `json:"do"`
	// Node is the node whose replica is affected.
	Node string `json:"node"`
	// Make is the type of the file system that create makes; missing: none.
	Make string `json:"make,omitempty"`
	// Fill goes with the operation fill, which only root on a server may request.
	Fill *Fill `json:"fill,omitempty"`
	// Overwrite lets create and add use devices that contain data, and adopt replace an existing mirror.
	Overwrite bool `json:"overwrite,omitempty"`
	// Accepted confirms the data loss that accept causes, or the doubts of adopt. Without it, the response only describes them.
	Accepted bool `json:"accepted,omitempty"`
	// Keep is the node whose data verify keeps where no majority decides; missing: it only reports those ranges.
	Keep string `json:"keep,omitempty"`
	// SizeBytes is the new size for grow; missing: as much as fits on the smallest device.
	SizeBytes int64 `json:"size_bytes,omitempty"`
	// Replace lets follower revoke the present follower for a new one, and Remove revokes it.
	Replace bool `json:"replace,omitempty"`
	Remove  bool `json:"remove,omitempty"`
	// EverySeconds is the interval of the follower's points, and MaxAgeSeconds the age from which it is late; missing: unchanged.
	EverySeconds  int64 `json:"every_seconds,omitempty"`
	MaxAgeSeconds int64 `json:"max_age_seconds,omitempty"`
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// CommandLine returns the change as srrctl arguments, including the flags that permit data loss.
func (c *MirrorChange) CommandLine() string {
	text := strings.TrimSpace("mirror " + c.Do + " " + Truncate(c.Service, MaxReason) + " " + Truncate(c.Node, MaxReason))
	if c.Do == MirrorFill && c.Fill != nil {
		text = "mirror create " + Truncate(c.Service, MaxReason) + " --fill (" + Truncate(c.Fill.Step, MaxReason) + ")"
	}
	if c.Overwrite {
		text += " --overwrite"
	}
	if c.Keep != "" {
		text += " --keep " + Truncate(c.Keep, MaxReason)
	}
	if c.SizeBytes != 0 {
		text += " --size " + strconv.FormatInt(c.SizeBytes, 10)
	}
	if c.Replace {
		text += " --replace"
	}
	if c.Remove {
		text += " --remove"
	}
	if c.Accepted {
		text += " --yes"
	}
	return text
}
