// Package keepalived reads the keepalived.conf of each node of a cluster, and
// translates them into configurations of srrd.
//
// Read builds a tree of statements, as keepalived 2.2 would see them. Import finds the instances in the trees, matches
// them between the nodes, and returns the files to write and a note for every statement that is not in them.
//
// Errors and notes never quote a line or the arguments of a command, because those may contain passwords. They name the
// location and the keyword.
package keepalived

import "srr/internal/importing"

// The notes are those of package importing.
type (
	Place = importing.Place
	Error = importing.Error
	Kind  = importing.Kind
	Note  = importing.Note
	notes = importing.Notes
)

// The kinds of notes.
const (
	LeftOut  = importing.LeftOut
	Ignored  = importing.Ignored
	Changed  = importing.Changed
	Needless = importing.Needless
)

func failedInclude(kind Kind, at Place, why string) Note {
	return Note{Place: at, Kind: kind, Text: importing.Printable("include: " + why), FailedInclude: true}
}
