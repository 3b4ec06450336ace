// Package textdiff compares texts line by line.
package textdiff

import (
	"strings"

	"github.com/rogpeppe/go-internal/diff"
)

// Kind is the role of a line in a unified diff, and its first character.
type Kind byte

// The kinds of lines.
const (
	Hunk    Kind = '@' // the position of the following lines
	Context Kind = ' '
	Removed Kind = '-'
	Added   Kind = '+'
	Note    Kind = '\\' // the previous line lacks a line break
)

// Line is one line of a unified diff. Text includes the first character, but no line break. It is not escaped.
type Line struct {
	Kind Kind
	Text string
}

// Lines returns a unified diff with three lines of context and without a file header; nil if the texts are equal.
func Lines(before, after string) (lines []Line) {
	_, hunks, _ := strings.Cut(string(diff.Diff("a", []byte(before), "b", []byte(after))), "+++ b\n")
	for line := range strings.Lines(hunks) {
		lines = append(lines, Line{Kind(line[0]), strings.TrimSuffix(line, "\n")})
	}
	return lines
}
