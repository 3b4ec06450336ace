// Package compat recognizes the messages of SRR 1.0.0 and earlier, which carry no codes. They come from resident
// processes, from other nodes, and from stored journal entries.
//
// No other package may branch on SRR's wording. The literals are frozen: they stay as they are when the current
// messages are reworded.
package compat

import "strings"

// LeaseEnded recognizes mirror.FaultLease.
func LeaseEnded(fault string) bool {
	return strings.Contains(fault, "the lease ends, and no majority of the voters has renewed it")
}

// StaleReplica recognizes mirror.FaultStale.
func StaleReplica(fault string) bool {
	return strings.Contains(fault, "its device was restored from a snapshot or backup")
}

// UnrecordedReplica recognizes mirror.FaultUnrecorded.
func UnrecordedReplica(fault string) bool {
	return strings.Contains(fault, "holds a replica of which the voters have no record")
}

// NoRecordYet recognizes mirror.FaultNoRecordYet.
func NoRecordYet(fault string) bool { return fault == "the voters have not told of the mirror yet" }

// DeviceOccupied recognizes mirror.FaultOccupied.
func DeviceOccupied(fault string) bool { return strings.Contains(fault, "--overwrite") }

// AlarmEvent recognizes the reason of an api.EventAlarm.
func AlarmEvent(reason string) bool {
	return strings.HasPrefix(reason, "alarm") && !strings.HasSuffix(reason, "is over")
}

// TakeoverEvent recognizes the reason of an api.EventTakeover.
func TakeoverEvent(reason string) bool { return reason == "took over" }

// CommandEvent recognizes the reason of an api.EventCommand.
func CommandEvent(reason string) bool { return reason == "command" }

// PeerEvent returns the node in the reason of an event about another node.
func PeerEvent(reason string) (node string, ok bool) { return strings.CutPrefix(reason, "node ") }

// PendingPrimitive returns the primitive in the action of an api.Pending.
func PendingPrimitive(action string) (primitive string, ok bool) {
	return strings.CutPrefix(action, "primitive ")
}
