// Package drift compares the files that a service has on its nodes. Its results are only reported: no decision depends
// on them.
package drift

import (
	"path"
	"slices"
	"strings"
)

// The limits for one service on one node.
const (
	MaxEntries = 2000     // files and directories
	MaxBytes   = 64 << 20 // of their contents
	MaxPaths   = 1000     // in the lists of a Manifest
)

// Manifest describes the files of a service on one node. It is immutable. A password could be guessed from its digests,
// so it is only for the other servers.
type Manifest struct {
	// Include and Exclude are the patterns of the key files.
	Include []string `json:"include,omitempty"`
	Exclude []string `json:"exclude,omitempty"`
	// Implied are the patterns and accounts that the node has examined because of the service's unit.
	Implied []string `json:"implied,omitempty"`
	// DropIns are those of the unit. A node that lacks one has no reason to examine its path.
	DropIns []string `json:"drop_ins,omitempty"`
	// Entries has what exists, by its absolute path, or by "user NAME" or "group NAME".
	Entries map[string]Entry `json:"entries,omitempty"`
	// Fault says why the node has examined nothing.
	Fault string `json:"fault,omitempty"`
}

// Type is the type of an Entry.
type Type string

// The types.
const (
	File      Type = "file"
	Directory Type = "directory"
	Link      Type = "link" // one that is not followed
	Account   Type = "account"
	Skipped   Type = "skipped" // nothing is known of it, or of anything below it
)

// Entry is a file, a directory or an account.
type Entry struct {
	Type   Type   `json:"type"`
	Digest string `json:"digest,omitempty"` // of a file's content or a link's target; secret
	// Attributes may be shown: the owner and mode of a file, or the IDs of an account.
	Attributes string `json:"attributes,omitempty"`
	Modified   int64  `json:"modified,omitempty"` // of a file, in Unix milliseconds
	Fault      string `json:"fault,omitempty"`    // why it was skipped; "": on purpose
}

// IsDeclared reports whether the service has the key files.
func (m *Manifest) IsDeclared() bool { return len(m.Include)+len(m.Exclude) > 0 }

// IsBounded reports whether the manifest keeps the limits. Besides files, it has entries for accounts and faults.
func (m *Manifest) IsBounded() bool {
	paths := len(m.Include) + len(m.Exclude) + len(m.Implied) + len(m.DropIns)
	return paths <= MaxPaths && len(m.Entries) <= MaxEntries+MaxPaths
}

// omits reports whether the node has left a path out.
func (m *Manifest) omits(name string) bool {
	isSkipped := func(p string) bool { return m.Entries[p].Type == Skipped }
	return m.Fault != "" || Covers(m.Exclude, name) || holdsUpward(name, isSkipped)
}

// Covers reports whether one of the patterns matches a path or a directory above it.
func Covers(patterns []string, name string) bool {
	return holdsUpward(name, func(p string) bool { return Matches(patterns, p) })
}

// Matches reports whether one of the patterns matches a name. The syntax is that of path.Match.
func Matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if !HasWildcard(pattern) {
			return pattern == name
		}
		matches, _ := path.Match(pattern, name) // a malformed pattern matches nothing
		return matches
	})
}

// HasWildcard reports whether a pattern is more than a path.
func HasWildcard(pattern string) bool { return strings.ContainsAny(pattern, "*?[") }

// holdsUpward reports whether a condition holds for a clean path, or for a directory above it.
func holdsUpward(name string, condition func(string) bool) bool {
	for !condition(name) {
		slash := strings.LastIndexByte(name, '/')
		if slash < 0 || name == "/" {
			return false
		}
		name = name[:max(slash, 1)]
	}
	return true
}
