package whatif

import (
	"errors"
	"slices"
	"time"

	"srr/internal/service"
)

// Score has the outcome of every single failure.
type Score struct {
	Differences []string
	Assumptions []string
	Failures    []Outcome
	Only        []Only
	Incomplete  bool // stopped before all were tried
}

// Outcome is the effect of one single failure.
type Outcome struct {
	Kind  Kind
	Line  string // the what-if line that reproduces it
	Lost  []Change
	Moved int
	// Relocated are those of the moved units that run on another node than before.
	Relocated []service.Unit
	Gap       time.Duration // the longest of any unit
	Err       error         // why it could not be tried
}

// Survived reports whether every unit that ran still runs, or runs again.
func (o *Outcome) Survived() bool { return len(o.Lost) == 0 && o.Err == nil }

// Only is a unit that one node alone can run.
type Only struct {
	Unit service.Unit
	Node string
}

// Survived counts the failures that were survived.
func (s *Score) Survived() (n int) {
	for k := range s.Failures {
		if s.Failures[k].Survived() {
			n++
		}
	}
	return n
}

// Survives simulates every single failure, each only with the units that it can affect, which are independent of all
// others. It polls stop, and returns the partial result if that reports true.
func (m *Model) Survives(stop func() bool) *Score {
	s := &Score{Only: m.only(), Assumptions: m.assumed}
	known := map[string]bool{}
	for _, f := range m.failures() {
		a, err := m.try(&f, stop)
		if errors.Is(err, ErrStopped) {
			s.Incomplete = true
			break
		}
		o := Outcome{Kind: f.kind, Line: f.line, Err: err}
		if a != nil {
			o.count(a)
			for _, d := range a.Differences {
				if !known[d] {
					known[d] = true
					s.Differences = append(s.Differences, d)
				}
			}
			if len(a.Assumptions) > 0 && len(s.Failures) == 0 {
				s.Assumptions = a.Assumptions
			}
		}
		s.Failures = append(s.Failures, o)
	}
	return s
}

func (m *Model) try(f *failure, stop func() bool) (*Answer, error) {
	commands, err := m.Translate(f.line)
	if err != nil || len(f.units) == 0 {
		return &Answer{}, err
	}
	return m.newWorld(m.withAvoidance(f.units), f.small, stop).ask(commands, nil)
}

func (o *Outcome) count(a *Answer) {
	for _, c := range a.Units {
		switch {
		case c.Lost():
			o.Lost = append(o.Lost, c)
		case c.anycast && !slices.ContainsFunc(c.After, func(node string) bool { return !slices.Contains(c.Before, node) }):
			o.Gap = max(o.Gap, c.Gap) // nothing has moved
		case len(c.Before) > 0:
			o.Gap = max(o.Gap, c.Gap)
			o.Moved++
			if !slices.Equal(c.Before, c.After) {
				o.Relocated = append(o.Relocated, c.Unit)
			}
		}
	}
}
