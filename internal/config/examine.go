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

// examineAtOnce is how many things are looked at at a time: each can be a process.
const examineAtOnce = 8

// examineAtStart bounds the look at everything when a daemon starts: the
// addresses that its predecessor left live for AddressLifetime, and it has to find
// what goes with them, too.
const examineAtStart = time.Second

// examineGrace is for those who noticed that their time is over to say why.
const examineGrace = 100 * time.Millisecond

// LoadAtStart is Load for a daemon that has to come up. What could not be looked
// at, or not in time, is not known to be wrong: it is in Unexamined of the Config
// and no mistake. If it cannot run, it fails by itself later, and no other service
// waits for it. What the host lacks is there too, see Missing.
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

// question is one look at something that the configuration names.
type question struct {
	at  Position // of the name
	ask func(context.Context) error
	// missing is how to mend it if it is not there.
	missing string
	// mayLack: srrd starts although the file does not exist, and waits for it.
	mayLack bool
	// service cannot start without it; empty: none.
	service string
	// doubt: srrd starts all the same, as it always did.
	doubt bool
	// parameters are those of the agent, if it is about one.
	parameters *ocf.Parameters
}

// examine asks the prober about everything that is sound by itself.
func (l *loading) examine(ctx context.Context, c *Config, f *File, prober Prober) {
	questions := slices.Concat(l.agentQuestions(c, f, prober), l.deviceQuestions(f), l.notifyQuestions(f, prober), l.hookQuestions(f, prober))
	for i, err := range askAll(ctx, questions) {
		l.report(&questions[i], err)
	}
	for i := range c.Services {
		l.advise(&c.Services[i], f.Services[c.Services[i].Name])
	}
}

// askAll returns the answers in the order of the questions. Who has not answered
// when ctx ends may never do: a file can be on a disk that hangs.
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
					err = nil // it was cut short, as a modprobe on a busy host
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
