package config

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"srr/internal/agent"
)

// Missing is a file, unit or image that the configuration names and this host lacks.
type Missing struct {
	// Service cannot start without it. Empty: only a hook, a weight, a notification or fencing needs it.
	Service string

	check    hostCheck
	document string // see Problem.Document
}

// missingBy returns nil unless err means that the subject of the check is not on this host.
func missingBy(q *hostCheck, err error) *Missing {
	if _, absent := errors.AsType[*agent.Absent](err); absent || q.dispensable || q.mayBeMissing && errors.Is(err, fs.ErrNotExist) {
		return &Missing{Service: q.service, check: *q}
	}
	return nil
}

// Fencing reports whether a fence device needs it.
func (m *Missing) Fencing() bool { return m.check.fencing }

// Validate repeats the validation, and returns the problems that remain. It may block even after ctx has ended.
func (m *Missing) Validate(ctx context.Context) Problems {
	l := newLoader()
	l.report(&m.check, m.check.run(ctx))
	remaining := l.problems
	if m.check.warnOnly {
		remaining = l.warnings
	}
	for i := range remaining {
		remaining[i].Document = m.document
	}
	return remaining
}

// PreventStart reports whether LoadAtStart fails for any of the problems.
func (ps Problems) PreventStart() bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return !p.Unvalidated })
}

// Missing returns the problems about files, units and images that this host lacks.
func (ps Problems) Missing() Problems {
	return slices.DeleteFunc(slices.Clone(ps), func(p Problem) bool { return p.Missing == nil })
}
