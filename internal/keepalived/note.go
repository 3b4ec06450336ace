// Package keepalived reads the keepalived.conf of each node of a cluster, and
// translates them into configurations of srrd.
//
// Read builds a tree of statements, as keepalived 2.2 would see them. Import finds the instances in the trees, matches
// them between the nodes, and returns the files to write and a note for every statement that is not in them.
//
// Errors and notes never quote a line or the arguments of a command, because those may contain passwords. They name the
// location and the keyword.
package keepalived

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Place is a line of a file, counted from 1. Line 0 is the file as a whole.
type Place struct {
	File string
	Line int
}

func (p Place) String() string {
	if p.Line == 0 {
		return printable(p.File)
	}
	return fmt.Sprintf("%s:%d", printable(p.File), p.Line)
}

// Error is input that cannot be imported.
type Error struct {
	Place
	Cause string
}

func (e *Error) Error() string { return e.Place.String() + ": " + e.Cause }

func (p Place) errorf(format string, args ...any) error {
	return &Error{p, printable(fmt.Sprintf(format, args...))}
}

// Kind says what became of the statement that a note is about.
type Kind int

// The kinds, in the order of the report.
const (
	LeftOut  Kind = iota // It worked in keepalived, and is not in the new files.
	Ignored              // It is not in the new files, and keepalived did not use it either.
	Changed              // It is in the new files, and works differently there.
	Needless             // It is not in the new files, and srrd does without it.
)

// Note is a message for the user about one statement.
type Note struct {
	Place
	Kind Kind
	Text string

	failedInclude bool // it is about an include that has read nothing
}

type notes []Note

func (n *notes) add(kind Kind, at Place, format string, args ...any) {
	*n = append(*n, Note{Place: at, Kind: kind, Text: printable(fmt.Sprintf(format, args...))})
}

func (n *notes) addFailedInclude(kind Kind, at Place, why string) {
	*n = append(*n, Note{Place: at, Kind: kind, Text: printable("include: " + why), failedInclude: true})
}

// sorted also drops duplicates: two nodes may share a file, and two instances a script.
func (n notes) sorted() []Note {
	slices.SortFunc(n, func(a, b Note) int {
		switch {
		case a.Kind != b.Kind:
			return int(a.Kind - b.Kind)
		case a.File != b.File:
			return strings.Compare(a.File, b.File)
		case a.Line != b.Line:
			return a.Line - b.Line
		}
		return strings.Compare(a.Text, b.Text)
	})
	return slices.Compact(n)
}

// printable replaces unprintable characters, so that input can neither control a terminal nor end a comment.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
