package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
	"srr/internal/agent/ocf"
	"srr/internal/fencing/fenceagent"
)

// maxParallelChecks limits concurrent host checks: each may spawn a process.
const maxParallelChecks = 8

// startValidationTimeout bounds all host checks at daemon start: the addresses left by the previous daemon expire after
// five seconds, and the new one must also find their services by then.
const startValidationTimeout = time.Second

// validationGrace lets checks that have noticed the timeout report their own error.
const validationGrace = 100 * time.Millisecond

// tolerate moves the problems that do not prevent a start to Config.Unvalidated.
func tolerate(c *Config, err error) (*Config, error) {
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
type hostCheck struct {
	at  Position // of the name
	run func(context.Context) error
	// missing is the hint to show if the file does not exist.
	missing string
	policy  policy
	// service is the service that cannot start without it; empty: none.
	service string
	// advise applies the timeouts from the metadata of the service's agent; nil if it has none. See WithLateAdvice.
	advise func(*Service)
	// parameters are the agent's, if the check concerns an agent.
	parameters *ocf.Parameters
	// postponed leaves the check to its Recheck, as the previous configuration did.
	postponed bool
}

// policy says what the failure of a host check means. Whatever is awaited, or could not be examined in time, gets a
// Recheck.
type policy int

const (
	// required makes a failure an error. If the subject is only missing, srrd still starts and awaits it, and holds the
	// activation of the service that needs it.
	required policy = iota
	// fenceDevice is required, but srrd starts after any failure, and awaits the repair.
	fenceDevice
	// awaited makes a failure a warning, and awaits a missing file.
	awaited
	// advisory makes a failure a warning.
	advisory
)

func (p policy) warns() bool { return p == awaited || p == advisory }

// awaits reports whether err means that the host lacks the subject of the check, and srrd waits for it.
func (p policy) awaits(err error) bool {
	if _, absent := errors.AsType[*agent.Absent](err); absent || p == fenceDevice {
		return true
	}
	return p != advisory && errors.Is(err, fs.ErrNotExist)
}

// programCheck returns the host check of a command's program.
func programCheck(prober Prober, at Position, command []string, p policy) hostCheck {
	return hostCheck{
		at: at, policy: p, missing: missingHint(command),
		run: func(ctx context.Context) error { return prober.CheckAgent(ctx, kinds.Program("", command)) },
	}
}

// validateHost runs the host checks of all sections that are otherwise valid.
func (l *loader) validateHost(ctx context.Context, c *Config, f *File, prober Prober) {
	checks := slices.Concat(l.agentChecks(c, f, prober), l.deviceChecks(f), l.notifyChecks(f, prober), l.hookChecks(f, prober), l.fenceChecks(c, f, prober.FenceAgents()),
		l.keyFileChecks(c, f), l.storageChecks(c, f, prober))
	for i, err := range runChecks(ctx, checks) {
		l.report(&checks[i], err)
	}
	l.checkWatchdog(f, c)
}

// runChecks returns the results in the order of the checks. It does not wait for checks that outlast ctx: a file may be
// on a hung disk.
func runChecks(ctx context.Context, checks []hostCheck) []error {
	slots := make(chan struct{}, maxParallelChecks)
	results := make([]chan error, len(checks))
	for i, q := range checks {
		results[i] = make(chan error, 1)
		if q.postponed {
			results[i] <- &agent.Unvalidated{Why: "timed out"}
			continue
		}
		go func() {
			select {
			case slots <- struct{}{}:
				err := q.run(ctx)
				if q.policy.warns() && ctx.Err() != nil {
					err = nil // interrupted, such as a modprobe on a busy host
				}
				results[i] <- err
				<-slots
			case <-ctx.Done():
			}
		}()
	}
	over := make(chan struct{})
	defer context.AfterFunc(ctx, func() { time.Sleep(validationGrace); close(over) })()
	out := make([]error, len(checks))
	for i := range out {
		select {
		case out[i] = <-results[i]:
			continue
		case <-over:
		}
		select {
		case out[i] = <-results[i]:
		default:
			if !checks[i].policy.warns() {
				out[i] = &agent.Unvalidated{Why: "timed out"}
			}
		}
	}
	return out
}

// report adds each of the errors that err joins.
func (l *loader) report(q *hostCheck, err error) {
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
		l.warnAt(h.at, h.Hint(), "%s", h)
		return
	}
	if d, ok := errors.AsType[*agent.Warning](err); ok {
		l.warnings = append(l.warnings, Problem{Position: q.at, Message: d.Why, Hint: d.Hint, Advisory: d.Advisory})
		return
	}
	if o, ok := errors.AsType[fenceagent.Objection](err); ok { // it must not block a change of the shared settings
		l.warnings = append(l.warnings, Problem{Position: q.at, Message: o.Cause, Hint: o.Remedy, Advisory: true})
		return
	}
	if m, ok := errors.AsType[*ocf.ConfigError](err); ok {
		l.reportOCF(q, m)
		return
	}
	p := Problem{Position: q.at, Message: fmt.Sprint(err), Missing: q.policy.awaits(err)}
	_, unexamined := errors.AsType[*agent.Unvalidated](err)
	if p.Missing || unexamined {
		p.Recheck = &Recheck{Service: q.service, check: *q}
	}
	if q.policy.warns() {
		l.warnings = append(l.warnings, p)
		return
	}
	if unexamined {
		p.Hint = "try again; if it persists, find out what is hanging"
	} else if errors.Is(err, fs.ErrNotExist) {
		p.Hint = q.missing
	}
	p.Unvalidated = unexamined || p.Missing
	l.problems = append(l.problems, p)
}
