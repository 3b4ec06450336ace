// Package systemd is the client of process 1. It is the agent of a systemd unit, whose primitives are systemd jobs and
// whose death is detected by systemd's signals. It also creates the scopes for the processes of other agents.
package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"srr/internal/agent"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// Agent implements agent.Agent.
type Agent struct {
	// Register receives the real names of the units that make up the configured one, before a start and while it runs.
	// It returns when the enforcer has them. nil: there is no enforcer.
	Register RegisterFunc
	// MembersFile keeps the members for the next srrd, until the host reboots. Empty: they are not kept.
	MembersFile string

	bus  *Bus
	name string
	unit string

	mu          sync.Mutex
	status      agent.Output
	lastFailure agent.Output // see markFailure
	known       []string     // see members
}

// RegisterFunc registers the members of a unit with the enforcer, see Agent.Register.
type RegisterFunc func(ctx context.Context, unit string, members []string) error

var unitName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9:_.\\@-]{0,200}\.(service|socket|mount|target|timer|path|swap|device|slice)$`)

// Refuse returns why a string is not a valid unit name, and a hint; "" if it is valid.
func Refuse(unit string) (what, hint string) {
	switch {
	case unitName.MatchString(unit):
		return "", ""
	case unitName.MatchString(unit + ".service"):
		hint = "write " + unit + ".service"
	default:
		hint = "such as nginx.service"
	}
	return "not a unit name", hint
}

// New makes the agent of a service. The unit need not exist yet.
func New(bus *Bus, name, unit string) (*Agent, error) {
	if !unitName.MatchString(unit) {
		return nil, fmt.Errorf("prepare service %s: %q is not a unit name", name, unit)
	}
	return &Agent{bus: bus, name: name, unit: unit}, nil
}

// Validate returns an error unless systemd runs here: an *agent.Absent if it cannot load the unit, an
// *agent.Unvalidated if it does not respond, and an *agent.Warning if the service is strict and the enforcer could not
// stop it reliably.
func Validate(ctx context.Context, unit string, fenced bool) error {
	if !unitName.MatchString(unit) {
		return fmt.Errorf("%q is not a unit name", unit)
	}
	if _, err := os.Lstat(bootedMark); errors.Is(err, fs.ErrNotExist) {
		return errors.New("systemd is not running on this host")
	}
	return validate(ctx, DialHost, unit, fenced)
}

func validate(ctx context.Context, dial Dial, unit string, fenced bool) error {
	bus, err := ConnectTo(dial, "")
	if err != nil {
		return &agent.Unvalidated{Why: err.Error()}
	}
	defer bus.Close()
	m, err := bus.members(ctx, unit)
	if err != nil {
		return &agent.Unvalidated{Why: err.Error()}
	}
	if err := m[0].loaded(unit); err != nil {
		return &agent.Absent{Why: err.Error()}
	}
	if !fenced {
		return nil
	}
	if err := bus.checkKillable(ctx, m); err != nil {
		return err
	}
	return bus.triggered(ctx, m)
}

// Call carries out a primitive.
func (a *Agent) Call(ctx context.Context, req agent.Request) service.Result {
	res := a.call(ctx, req)
	a.noteCall(req.Primitive, res)
	return res
}

func (a *Agent) call(ctx context.Context, req agent.Request) service.Result {
	if ctx.Err() != nil {
		return cannotRun(errors.New("cancelled"))
	}
	if req.Primitive == service.Start || req.Primitive == service.Restart {
		queryCtx, done := clock.WithTimeout(ctx, req.Timeout)
		defer done()
		if _, err := a.report(queryCtx); err != nil {
			return cannotRun(err)
		}
	}
	if err := req.Leased(ctx); err != nil {
		return cannotRun(err)
	}
	limit, cancel := a.within(ctx, req)
	defer cancel()
	var res service.Result
	switch req.Primitive {
	case service.Start:
		go a.follow(limit)
		res = a.started(limit, a.job(limit, (*sd.Conn).StartUnitContext))
	case service.Restart:
		go a.follow(limit)
		res = a.started(limit, a.job(limit, (*sd.Conn).RestartUnitContext))
	case service.Reload:
		res = a.job(limit, (*sd.Conn).ReloadUnitContext)
	case service.Stop:
		return a.stop(ctx, limit, req)
	case service.Status:
		res = a.showStatus(limit)
	case service.Check:
		res = a.check(limit)
	}
	return a.timeoutResult(ctx, limit, req, res)
}

// maxUnanswered is how many consecutive queries may fail before the job is abandoned: between half a minute and a few
// minutes.
const maxUnanswered = 30

// within bounds a call by its timeout. If the operator configured none, the unit's own apply (TimeoutStartSec=,
// TimeoutStopSec=): a database may have an hour to stop. systemd enforces them; we only poll whether the job still
// runs, and tolerate a temporarily unresponsive systemd. A oneshot without a start timeout is bounded only by ours.
func (a *Agent) within(ctx context.Context, req agent.Request) (context.Context, context.CancelFunc) {
	if !req.OwnTimeout {
		return clock.WithTimeout(ctx, req.Timeout)
	}
	limit, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		unanswered := 0 // consecutive failed queries
		for wait := req.Timeout; ; wait = time.Second {
			select {
			case <-time.After(wait):
			case <-limit.Done():
				return
			}
			queryCtx, done := clock.WithTimeout(limit, dialTimeout)
			m, err := a.members(queryCtx)
			done()
			switch {
			case err != nil && unanswered < maxUnanswered:
				unanswered++
			case err == nil && (req.Primitive == service.Stop && m.busy() || m[0].job != 0 && !m[0].unbounded()):
				unanswered = 0
			default:
				return
			}
		}
	}()
	return limit, cancel
}

// timeoutResult adjusts the result of a call that was cancelled or timed out.
func (a *Agent) timeoutResult(ctx, limit context.Context, req agent.Request, res service.Result) service.Result {
	switch {
	case res.Outcome == service.OK:
	case ctx.Err() != nil:
		return cannotRun(errors.New("cancelled"))
	case limit.Err() != nil && (req.Primitive != service.Check && req.Primitive != service.Status):
		return service.Result{
			Outcome: service.TimedOut,
			Text:    fmt.Sprintf("%s did not finish within %v", req.Primitive, req.Timeout),
		}
	}
	return res
}

// started verifies that a unit is up after its job: an unmet condition skips the start, and the job succeeds.
func (a *Agent) started(ctx context.Context, res service.Result) service.Result {
	if res.Outcome != service.OK {
		return res
	}
	s, err := a.bus.state(ctx, a.unit)
	switch {
	case err != nil:
		return cannotRun(err)
	case !s.up():
		return a.failed(ctx, "not up after its start")
	}
	return res
}

func (a *Agent) check(ctx context.Context) service.Result {
	s, err := a.bus.state(ctx, a.unit)
	switch {
	case err != nil:
		return cannotRun(err)
	case !s.up():
		return failure("unit is " + s.why())
	}
	return service.Result{Text: s.why()}
}

// showStatus saves the unit's state for the operator.
func (a *Agent) showStatus(ctx context.Context) service.Result {
	s, err := a.bus.state(ctx, a.unit)
	if err != nil {
		return cannotRun(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.status = agent.Output{Primitive: service.Status, At: time.Now(), Stdout: []byte(s.String())}
	return service.Result{Text: s.why()}
}

// Probe finds the service running if any member is not down, or has processes.
func (a *Agent) Probe(ctx context.Context) (agent.Found, error) {
	m, err := a.members(ctx)
	if err != nil {
		return agent.Found{}, err
	}
	running := a.bus.running(m)
	s := append(running, m[0])[0]
	return agent.Found{Running: len(running) > 0, Text: "unit " + s.id + " is " + s.why()}, nil
}

// autoRestartWindow is how long systemd may try to restart a unit by itself (Restart=), and how long the unit must stay
// up for the next failure to count as a new one.
const autoRestartWindow = 5 * time.Second

// Watch blocks until the unit has ended. A restart (by an operator, a package upgrade or systemd itself) is not an end.
// While systemd is unresponsive the state is unknown, and no death is reported.
func (a *Agent) Watch(ctx context.Context) agent.Exit {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go a.follow(ctx)
	for { // signals carry the real name of an alias
		queryCtx, done := clock.WithTimeout(ctx, dialTimeout)
		s, err := a.bus.state(queryCtx, a.unit)
		done()
		if err == nil {
			how := a.watch(ctx, s.id)
			if how != "" { // it may have failed right after a start that succeeded
				a.markFailure(service.Start)
			}
			return agent.Exit{Text: how}
		}
		if !pause(ctx, redialAfter) {
			return agent.Exit{}
		}
	}
}

func (a *Agent) watch(ctx context.Context, unit string) string {
	changed, cancel := a.bus.subscribe(unit)
	defer cancel()
	var fell, rose time.Time // when systemd began to restart the unit, and when it was up again
	for {
		var again <-chan time.Time
		queryCtx, done := clock.WithTimeout(ctx, dialTimeout)
		s, err := a.bus.state(queryCtx, unit)
		done()
		now := time.Now()
		switch {
		case err != nil:
			again = time.After(redialAfter)
		case s.up():
			if rose.IsZero() {
				rose = now
			}
		case s.job != 0 && s.sub != "auto-restart":
			again = time.After(redialAfter) // the end of the job may cause no signal
		case s.autoRestarts():
			if fell.IsZero() || !rose.IsZero() && now.Sub(rose) > autoRestartWindow {
				fell = now
			}
			if now.Sub(fell) > autoRestartWindow {
				return "unit " + a.unit + " is " + s.why() + ", and systemd keeps restarting it"
			}
			rose, again = time.Time{}, time.After(redialAfter)
		default:
			return "unit " + a.unit + " is " + s.why()
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return ""
		}
	}
}

func failure(text string) service.Result {
	return service.Result{Outcome: service.Failure, Code: 1, Text: clip(text)}
}

func cannotRun(err error) service.Result {
	return service.Result{Outcome: service.CannotRun, Text: clip(err.Error())}
}

func clip(s string) string { return strings.ToValidUTF8(s[:min(len(s), 200)], "") }
