// Package keepalived reads the keepalived.conf of each node of a cluster, and
// translates them into configurations of srrd.
//
// Read builds a tree of statements, as keepalived 2.2 would see them. Import finds the instances in the trees, matches
// them between the nodes, and returns the files to write and a note for every statement that is not in them.
//
// Errors and notes never quote a line or the arguments of a command, because those may contain passwords. They name the
// location and the keyword.
package keepalived

import "srr/internal/migrate"

// The notes are those of package migrate.
type (
	Place = migrate.Place
	Error = migrate.Error
	Kind  = migrate.Kind
	Note  = migrate.Note
	notes = migrate.Notes
)

// The kinds of notes.
const (
	LeftOut  = migrate.LeftOut
	Ignored  = migrate.Ignored
	Changed  = migrate.Changed
	Needless = migrate.Needless
)

func failedInclude(kind Kind, at Place, why string) Note {
	return Note{Place: at, Kind: kind, Text: migrate.Printable("include: " + why), FailedInclude: true}
}
