// Package script is the fault language: one line per fault, in the vocabulary of `srr-lab fault` and of the scenarios
// of internal/node. The plan of any seed can be printed in it and replayed.
package script

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Line is one command of a script: words, and options of the form key=value.
type Line struct {
	Words   []string
	Options []Option
}

// Option is one key=value; a flag has no value.
type Option struct{ Key, Value string }

// Parse splits a command.
func Parse(s string) Line {
	var l Line
	for f := range strings.FieldsSeq(s) {
		if k, v, ok := strings.Cut(f, "="); ok {
			l.Options = append(l.Options, Option{k, v})
		} else {
			l.Words = append(l.Words, f)
		}
	}
	return l
}

// Step is a command and when it is given, since the beginning of the run.
type Step struct {
	At   time.Duration
	Text string
}

func (s Step) String() string {
	if s.At == 0 {
		return s.Text
	}
	return fmt.Sprintf("@%s %s", s.At, s.Text)
}

// ParseSteps parses the output of Step.String, one step per line. It skips empty lines and lines that begin with #.
func ParseSteps(text string) ([]Step, error) {
	var steps []Step
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		s := Step{Text: line}
		if at, rest, ok := strings.Cut(line, " "); ok && strings.HasPrefix(at, "@") {
			d, err := time.ParseDuration(at[1:])
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
			s = Step{At: d, Text: strings.TrimSpace(rest)}
			if strings.HasPrefix(s.Text, "@") || strings.HasPrefix(s.Text, "#") {
				return nil, fmt.Errorf("line %d: want a command after %s, not %q", i+1, at, s.Text)
			}
		}
		steps = append(steps, s)
	}
	return steps, nil
}

// duration reads a duration, zero for none.
func duration(s string) (time.Duration, error) {
	if s == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(s)
	if err != nil {
		return 0, fmt.Errorf("parse %q: want a duration such as 3s", s)
	}
	return d, nil
}

func number(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil {
		return 0, fmt.Errorf("parse %q: want a number", s)
	}
	return n, nil
}
