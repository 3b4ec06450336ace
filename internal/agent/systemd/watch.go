package systemd

import (
	"context"
	"maps"
	"slices"
	"time"

	"srr/internal/agent"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// autoRestartWindow is how long systemd may try to restart a unit by itself (Restart=), and how long the unit must stay
// up for the next failure to count as a new one.
const autoRestartWindow = 5 * time.Second

// Watch blocks until the service has died. A restart (by an operator, a package upgrade or systemd itself) is no death,
// and is reported to Restarting. Neither is the shutdown of the host. While systemd is unresponsive the state is
// unknown, and nothing is reported.
func (a *Agent) Watch(ctx context.Context) agent.Exit {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go a.follow(ctx, &jobWatch{report: a.JobChanged})
	w := watch{Agent: a, crashes: map[string]crashes{}}
	defer w.unsubscribe()
	for {
		if cause := w.observe(ctx); cause != "" {
			a.markFailure(service.Start) // it may have failed right after a start that succeeded
			return agent.Exit{Text: cause, Requested: w.stopWasRequested(ctx)}
		}
		if !w.wait(ctx) {
			return agent.Exit{}
		}
	}
}

// watch is the state of one call of Watch.
type watch struct {
	*Agent
	program members // as last observed
	polls   bool    // the next change may cause no signal

	subscribed []string
	changed    chan struct{}
	cancel     func()

	lastAlive  members       // the program, when it last ran without a job
	jobsDone   chan struct{} // has a value if a job has succeeded since then
	cancelJobs func()
	crashes    map[string]crashes // by unit

	fell, rose time.Time // when systemd began to restart the unit, and when it was up again
}

// observe queries the units of the program, and returns why it is dead; "": it is not known to be.
func (w *watch) observe(ctx context.Context) (cause string) {
	ctx, cancel := clock.WithTimeout(ctx, dialTimeout)
	defer cancel()
	program, err := w.bus.program(ctx, w.unit)
	if err == nil && w.subscribe(program.names()) { // a change may have preceded the subscription
		program, err = w.bus.program(ctx, w.unit)
	}
	w.program = program
	w.polls = true
	if err != nil {
		return ""
	}
	w.reportCrashes(program)
	w.reportStarts(program)
	s, alive := w.decisive(program)
	now := time.Now()
	switch {
	case alive:
		w.noteAlive()
		w.polls = slices.ContainsFunc(program, state.reloading)
		if w.rose.IsZero() {
			w.rose = now
		}
		return ""
	case s.working():
		return ""
	case s.autoRestarts():
		if w.keepsFailing(now) {
			cause = ", and systemd keeps restarting it"
			break
		}
		return ""
	}
	if w.bus.ShuttingDown(ctx) {
		return ""
	}
	return w.describeDeath(ctx, s, cause)
}

// keepsFailing notes that systemd restarts the unit by itself, and reports whether it has done so for too long.
func (w *watch) keepsFailing(now time.Time) bool {
	recovered := !w.rose.IsZero() && now.Sub(w.rose) > autoRestartWindow
	if w.fell.IsZero() || recovered {
		w.fell = now
	}
	w.rose = time.Time{}
	return now.Sub(w.fell) > autoRestartWindow
}

func (w *watch) describeDeath(ctx context.Context, s state, remark string) string {
	if s.up() {
		return "no process of unit " + s.id + " is left"
	}
	text := "unit " + s.id + " is " + s.why() + remark
	if s.result == "exit-code" { // a program that is killed explains nothing, and the recovery need not wait
		text += lastLines(ctx, s)
	}
	return clip(text)
}

// subscribe follows the signals of these units, and reports whether they are others than before.
func (w *watch) subscribe(units []string) bool {
	if slices.Equal(units, w.subscribed) {
		return false
	}
	w.unsubscribe()
	w.subscribed = units
	w.changed, w.cancel = w.bus.subscribe(units...)
	var jobs []string
	for _, unit := range units {
		jobs = append(jobs, jobDone(unit))
	}
	w.jobsDone, w.cancelJobs = w.bus.subscribe(jobs...)
	return true
}

func (w *watch) unsubscribe() {
	if w.cancel != nil {
		w.cancel()
		w.cancelJobs()
	}
}

// wait returns when the state may have changed, or false when ctx has ended. systemd does not signal the exit of the
// processes that a wrapper has left behind, so their control groups are polled.
func (w *watch) wait(ctx context.Context) bool {
	expectsProcesses := len(w.program) > 0 && w.program[0].wrapper() && w.history.of(w.program[0]).Program
	mayListen := len(w.program) > 0 && w.hasBackgroundTask(w.program[0])
	for {
		var poll <-chan time.Time
		if w.polls || expectsProcesses || mayListen {
			poll = time.After(redialAfter)
		}
		select {
		case <-w.changed:
			return true
		case <-poll:
			listens := mayListen && w.bus.listens(w.program[0])
			if w.polls || listens || !slices.ContainsFunc(w.program, w.bus.populated) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

// hasBackgroundTask reports whether the configured unit is a oneshot with processes that have never listened on a socket.
func (a *Agent) hasBackgroundTask(root state) bool {
	return root.kind == "oneshot" && !a.history.of(root).Processes && a.bus.populated(root)
}

// decisive returns the unit that decides whether the program lives, and whether it does. That is the configured unit,
// unless it is a wrapper that had processes after its start and has none left.
func (a *Agent) decisive(program members) (s state, alive bool) {
	root := program[0]
	if !root.up() || !root.wrapper() {
		return root, root.up()
	}
	a.noteProcesses(program)
	// The control group is read later than the state, and a restart may have emptied it since.
	runs := func(s state) bool {
		if s.id == root.id && s.kind == "oneshot" && !a.history.of(s).Processes {
			return false
		}
		return s.settled() && (s.mainPID != 0 || a.bus.populated(s))
	}
	if slices.ContainsFunc(program, runs) {
		a.history.noteProgram(root)
		return root, true
	}
	inTransition := func(s state) bool { return s.job != 0 || s.active != "active" && !s.down() }
	if k := slices.IndexFunc(program, inTransition); k >= 0 {
		return program[k], program[k].up() || program[k].kind == "oneshot"
	}
	if k := slices.IndexFunc(program, func(s state) bool { return s.daemon() && s.active == "failed" }); k >= 0 {
		return program[k], false
	}
	return root, !a.history.of(root).Program
}

// reportStarts tells Restarting of a unit that systemd is restarting, or has restarted since the last observation.
func (a *Agent) reportStarts(program members) {
	before := a.noteInvocations(program)
	for _, s := range program {
		restarted := s.up() && s.invocation != before[s.id]
		periodic := s.task() && len(s.triggers) > 0
		if a.Restarting == nil || periodic || !restarted && !s.working() {
			continue
		}
		start := agent.Start{Ago: s.startedAgo(), IsUp: s.hasStarted(), IsStopping: s.active == "deactivating"}
		if s.restarts > 0 {
			start.Invocation = s.invocation
		}
		a.Restarting(start)
	}
}

// noteInvocations remembers the invocations of the units that are up, and returns those that were remembered before.
func (a *Agent) noteInvocations(program members) (before map[string]string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	before = a.invocations
	a.invocations = map[string]string{}
	maps.Copy(a.invocations, before)
	for _, s := range program {
		if s.up() {
			a.invocations[s.id] = s.invocation
		}
	}
	return before
}
