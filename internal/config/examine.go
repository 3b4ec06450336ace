package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/ocf"
)

// maxParallelChecks limits concurrent host checks: each may spawn a process.
const examineAtOnce = 8

// startValidationTimeout bounds all host checks at daemon start: the addresses left by the previous daemon expire after
// AddressLifetime, and the new one must also find their services by then.
const examineAtStart = time.Second

// validationGrace lets checks that have noticed the timeout report their own error.
const examineGrace = 100 * time.Millisecond

// LoadAtStart is Load for daemon startup. A check that was impossible or timed out is not an error, but is listed in
// Config.Unvalidated: if the service cannot run, it fails later without delaying other services. Files, units and
// images that the host lacks are listed there too, see Missing.
func LoadAtStart(path string, prober Prober) (*Config, error) {
	ctx, cancel := context.WithTimeout(context.Background(), examineAtStart)
	defer cancel()
	c, err := loadUntil(ctx, path, prober, nil)
	problems, _ := errors.AsType[Problems](err)
	if problems.PreventStart() {
		return nil, err
	}
	if c != nil {
		c.Unvalidated = problems
		return c, nil
	}
	return nil, err
}

// hostCheck validates one file, unit or image that the configuration names.
type question struct {
	at  Position // of the name
	ask func(context.Context) error
	// missing is the hint to show if the file does not exist.
	missing string
	// mayBeMissing lets srrd start although the file does not exist, and wait for it.
	mayLack bool
	// service is the service that cannot start without it; empty: none.
	service string
	// warnOnly makes a failure a warning, since srrd has always started despite it.
	doubt bool
	// parameters are the agent's, if the check concerns an agent.
	parameters *ocf.Parameters
}

// validateHost runs the host checks of all sections that are otherwise valid.
func (l *loading) examine(ctx context.Context, c *Config, f *File, prober Prober) {
	questions := slices.Concat(l.agentQuestions(c, f, prober), l.deviceQuestions(f), l.notifyQuestions(f, prober), l.hookQuestions(f, prober))
	for i, err := range askAll(ctx, questions) {
		l.report(&questions[i], err)
	}
	for i := range c.Services {
		l.advise(&c.Services[i], f.Services[c.Services[i].Name])
	}
}

// runChecks returns the results in the order of the checks. It does not wait for checks that outlast ctx: a file may be
// on a hung disk.
func askAll(ctx context.Context, questions []question) []error {
	slots := make(chan struct{}, examineAtOnce)
	answered := make([]chan error, len(questions))
	for i, q := range questions {
		answered[i] = make(chan error, 1)
		go func() {
			select {
			case slots <- struct{}{}:
				err := q.ask(ctx)
				if q.doubt && ctx.Err() != nil {
					err = nil // interrupted, such as a modprobe on a busy host
				}
				answered[i] <- err
				<-slots
			case <-ctx.Done():
			}
		}()
	}
	over := make(chan struct{})
	defer context.AfterFunc(ctx, func() { time.Sleep(examineGrace); close(over) })()
	out := make([]error, len(questions))
	for i := range out {
		select {
		case out[i] = <-answered[i]:
			continue
		case <-over:
		}
		select {
		case out[i] = <-answered[i]:
		default:
			if !questions[i].doubt {
				out[i] = &agent.Unvalidated{Why: "timed out"}
			}
		}
	}
	return out
}

// report adds each of the errors that err joins.
func (l *loading) report(q *question, err error) {
	if err == nil {
		return
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			l.report(q, e)
		}
		return
	}
	if h, ok := errors.AsType[*ShortTimeout](err); ok {
		l.doubtAt(h.at, h.Hint(), "%s", h)
		return
	}
	if d, ok := errors.AsType[*agent.Warning](err); ok {
		l.doubtAt(q.at, d.Hint, "%s", d)
		return
	}
	if m, ok := errors.AsType[*ocf.ConfigError](err); ok {
		l.mistake(q, m)
		return
	}
	if q.doubt {
		l.doubts = append(l.doubts, Problem{Position: q.at, Message: fmt.Sprint(err), Missing: missingBy(q, err)})
		return
	}
	p := Problem{Position: q.at, Message: fmt.Sprint(err), Missing: missingBy(q, err)}
	if _, p.Unvalidated = errors.AsType[*agent.Unvalidated](err); p.Unvalidated {
		p.Hint = "try again; if it persists, find out what is hanging"
	} else if errors.Is(err, fs.ErrNotExist) {
		p.Hint = q.missing
	}
	p.Unvalidated = p.Unvalidated || p.Missing != nil
	l.problems = append(l.problems, p)
}
