// Package migrate has what the importers of other products' configurations share: notes, names and output files.
package migrate

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Place is a line of a file, counted from 1. Line 0 is the file as a whole.
type Place struct {
	File string
	Line int
}

func (p Place) String() string {
	if p.Line == 0 {
		return Printable(p.File)
	}
	return fmt.Sprintf("%s:%d", Printable(p.File), p.Line)
}

// Error is input that cannot be imported.
type Error struct {
	Place
	Cause string
}

func (e *Error) Error() string { return e.Place.String() + ": " + e.Cause }

// Errorf returns an *Error at this place.
func (p Place) Errorf(format string, args ...any) error {
	return &Error{p, Printable(fmt.Sprintf(format, args...))}
}

// Kind says what became of the statement that a note is about.
type Kind int

// The kinds, in the order of the report.
const (
	Refused  Kind = iota // It keeps a whole group out of the new files.
	LeftOut              // It had an effect, and is not in the new files.
	Ignored              // It is not in the new files, and had no effect before either.
	Changed              // It is in the new files, and works differently there.
	Minor                // It is lost or works differently, but services run, fail over and recover as before.
	Needless             // It is not in the new files, and srrd does without it.
)

// ChangesBehavior reports whether the user must read a note of this kind.
func (k Kind) ChangesBehavior() bool { return k == Refused || k == LeftOut || k == Changed }

// Note is a message for the user about one statement.
type Note struct {
	Place
	Kind Kind
	Text string

	FailedInclude bool // it is about an include that has read nothing
}

// Notes collects the notes of an import.
type Notes []Note

// Add records a note.
func (n *Notes) Add(kind Kind, at Place, format string, args ...any) {
	*n = append(*n, Note{Place: at, Kind: kind, Text: Printable(fmt.Sprintf(format, args...))})
}

// Sorted returns the notes in the order of the report, without duplicates.
func (n Notes) Sorted() []Note {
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

// Printable replaces unprintable characters, so that input can neither control a terminal nor end a comment.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}

// Count formats a number with its noun.
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Within clamps a value to the range that srr.yaml accepts.
func Within[T int | time.Duration](n *Notes, at Place, what string, v T, bounds [2]T) T {
	taken := min(max(v, bounds[0]), bounds[1])
	if taken != v {
		n.Add(Changed, at, "%s %v is outside the range that srrd accepts: it becomes %v", what, v, taken)
	}
	return taken
}

// PrintNotes prints sorted notes under their headings. Product is the name of the program whose files were read.
func PrintNotes(w io.Writer, notes []Note, product string) {
	headings := map[Kind]string{
		Refused:  "Refused:",
		LeftOut:  "Not imported:",
		Ignored:  "Not imported, and ignored by " + product + " too:",
		Changed:  "Imported, with a difference:",
		Minor:    "Minor differences:",
		Needless: "Not needed with srrd:",
	}
	for i, note := range notes {
		if i == 0 || note.Kind != notes[i-1].Kind {
			fmt.Fprintf(w, "\n%s\n", headings[note.Kind])
		}
		fmt.Fprintf(w, "  %s: %s\n", note.Place, note.Text)
	}
}
