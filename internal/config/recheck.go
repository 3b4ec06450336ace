package config

import (
	"context"
	"slices"
)

// Recheck repeats the validation of a file, unit or image that this host lacked, or that could not be examined in time.
type Recheck struct {
	// Service cannot start without it. Empty: only a hook, a weight, a notification or fencing needs it.
	Service string

	check    hostCheck
	document string // see Problem.Document
}

// Fencing reports whether a fence device needs it.
func (r *Recheck) Fencing() bool { return r.check.policy == fenceDevice }

// Advises reports whether the subject is an agent whose metadata supplies timeouts.
func (r *Recheck) Advises() bool { return r.check.advise != nil }

// WithLateAdvice returns the configuration with the timeouts of the agents whose metadata arrived after it was loaded.
func (c *Config) WithLateAdvice() *Config {
	next := *c
	next.Services = slices.Clone(c.Services)
	for _, p := range c.Unvalidated {
		if p.Recheck == nil || !p.Recheck.Advises() {
			continue
		}
		if s := next.Service(p.Recheck.Service); s != nil {
			p.Recheck.check.advise(s)
		}
	}
	return &next
}

// Validate repeats the validation, and returns the problems that remain, and the warnings that the first attempt could
// not give. It may block even after ctx has ended.
func (r *Recheck) Validate(ctx context.Context) (remaining, warnings Problems) {
	l := newLoader()
	l.report(&r.check, r.check.run(ctx))
	for _, ps := range []Problems{l.problems, l.warnings} {
		for i := range ps {
			ps[i].Document = r.document
		}
	}
	if r.check.policy.warns() {
		return l.warnings, nil
	}
	return l.problems, l.warnings
}

// PreventStart reports whether a load with Source.AtStart fails for any of the problems.
func (ps Problems) PreventStart() bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return !p.Unvalidated })
}

// Missing returns the problems about files, units and images that this host lacks.
func (ps Problems) Missing() Problems {
	return slices.DeleteFunc(slices.Clone(ps), func(p Problem) bool { return !p.Missing })
}
