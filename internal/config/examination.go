package config

import (
	"context"
	"errors"
	"reflect"
	"sync"

	"srr/internal/agent"
)

// examination is the state of the host check of one service's agent. Config.WithShared hands it on while the definition
// stays the same, so that a change does not examine the other services; the preflight watches those. An agent with an
// error or a warning is examined again, since it may have been repaired.
type examination struct {
	subject subject

	mu       sync.Mutex
	finished bool              // the check has given a verdict at least once
	passed   bool              // without an error or a warning
	owners   map[string]string // what kinds.Spec.ForeignUnit has answered, by unit
}

// subject is what a check depends on, apart from the host and the owners of other units.
type subject struct {
	service       Service
	document      string // its text
	hasOtherUnits bool
}

// examinationOf returns the examination of a service, and whether it is that of the previous configuration.
func (l *loader) examinationOf(s *Service, foreign func(unit string) string) (e *examination, inherited bool) {
	now := subject{service: *s, hasOtherUnits: s.Agent.Unit != "" && foreign != nil}
	if s.Document != "" {
		now.document = l.shared.Documents[s.Document]
	}
	e = l.earlier[s.Name]
	inherited = e != nil && reflect.DeepEqual(&e.subject, &now) && e.hasOwners(foreign)
	if !inherited {
		e = &examination{subject: now}
	}
	l.examinations[s.Name] = e
	return e, inherited
}

// hasOwners reports whether the units that the service pulls in still belong to the same services.
func (e *examination) hasOwners(foreign func(unit string) string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for unit, owner := range e.owners {
		if foreign(unit) != owner {
			return false
		}
	}
	return true
}

// recordOwners wraps a kinds.Spec.ForeignUnit, which may be nil.
func (e *examination) recordOwners(foreign func(unit string) string) func(unit string) string {
	if !e.subject.hasOtherUnits {
		return nil
	}
	return func(unit string) string {
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.owners == nil {
			e.owners = map[string]string{}
		}
		e.owners[unit] = foreign(unit)
		return e.owners[unit]
	}
}

func (e *examination) state() (finished, passed bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.finished, e.passed
}

// run runs the check, unless it has passed.
func (e *examination) run(ctx context.Context, check func(context.Context) error) error {
	if _, passed := e.state(); passed {
		return nil
	}
	err := check(ctx)
	_, unexamined := errors.AsType[*agent.Unvalidated](err)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.finished = e.finished || !unexamined
	e.passed = err == nil && ctx.Err() == nil // an interrupted check omits its warnings
	return err
}

// UnchangedSince returns the services that an earlier configuration defines in the same way. It returns none if that
// is nil, or if the local files were read again: a reload examines everything.
func (c *Config) UnchangedSince(earlier *Config) map[string]bool {
	if earlier == nil || c.local == nil || earlier.local != c.local {
		return nil
	}
	before := indexUnits(earlier.Services).byName
	unchanged := map[string]bool{}
	for i := range c.Services {
		if s := &c.Services[i]; reflect.DeepEqual(s, before[s.Name]) {
			unchanged[s.Name] = true
		}
	}
	return unchanged
}
