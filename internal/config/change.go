package config

import (
	"fmt"
	"net/netip"
)

// Change is one difference between two configurations.
type Change struct {
	Service  string // "" for the node itself
	Property string // the key, such as "check.interval"; "added" and "removed" for whole services
	From, To string
	Where    Position // in the new configuration; of a removed service in the old one
	Block
}

const (
	added   = "added"
	removed = "removed"
)

// Block is what keeps a reload from applying a change. It is zero if nothing does.
type Block struct {
	Reason Reason
	Taken  netip.Addr // for AddressTaken
	// Other describes the user of the address for AddressTaken, and names the related service for RelatedBlocked.
	Other string
}

// Reason is the kind of a Block.
type Reason int

// The reasons.
const (
	Unblocked      Reason = iota
	ServiceActive         // the service must be inactive on this node
	NeedsRestart          // the setting is fixed while srrd runs
	AddressTaken          // another service has a new address on another node
	NoAnnouncer           // the host routes need a medium or protocol that only a restart brings
	RelatedBlocked        // it must be applied together with a blocked change
)

func (b Block) explain() string {
	switch b.Reason {
	case ServiceActive:
		return "only while it is inactive on this node"
	case NeedsRestart:
		return "only when srrd starts"
	case AddressTaken:
		return b.Other
	case NoAnnouncer:
		return "its host routes cannot be announced until srrd is restarted"
	case RelatedBlocked:
		return "together with " + b.Other
	default:
		return ""
	}
}

// NeedsInactive reports whether a change is blocked only because its service is active.
func (c Change) NeedsInactive() bool { return c.Reason == ServiceActive }

// String describes the change in one line.
func (c Change) String() string {
	s := "node: "
	if c.Service != "" {
		s = "service " + c.Service + ": "
	}
	if c.Property == added || c.Property == removed {
		s += c.Property
	} else {
		s += fmt.Sprintf("%s %q → %q", c.Property, c.From, c.To)
	}
	if c.Reason != Unblocked {
		s += " (" + c.explain() + ")"
	}
	return s
}
