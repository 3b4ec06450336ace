package systemd

import (
	"context"
	"path"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"srr/internal/agent"
	"srr/internal/service"
)

// restart restarts the unit. If former processes have kept a new program from starting, it does so again after their end.
func (a *Agent) restart(ctx context.Context, before members, req agent.Request) service.Result {
	socket := before[0]
	listeners := before.socketServices()
	var hasKilled atomic.Bool
	program := append(before.program(), listeners...)
	var former formerProgram
	if req.EndsFormer {
		former = a.formerProgram(before, program)
	}
	formerEnded := a.endFormer(former, req.StopTimeout, &hasKilled)
	go a.superviseStop(ctx, program, former, req, &hasKilled)
	if len(listeners) > 0 && !slices.Contains(socket.parts, listeners[0].id) { // a socket does not start beside its service
		if req.StoppingTriggered != nil && !req.KillsTriggered {
			req.StoppingTriggered()
		}
		a.requestStop(ctx, members{socket})
		a.requestStop(ctx, listeners)
		a.awaitAll(ctx, listeners, state.hasNoJob)
		if err := req.Leased(ctx); err != nil {
			return cannotRun(err)
		}
	}
	res := a.restartJob(ctx, before, req)
	hasStartedNothing := res.Outcome == service.OK && former.isUnreplaced()
	if hasStartedNothing || former.listens() {
		select {
		case <-ctx.Done():
			return cannotRun(ctx.Err())
		case <-formerEnded:
		}
		if err := req.Leased(ctx); err != nil {
			return cannotRun(err)
		}
		res = a.restartJob(ctx, before, req)
	}
	if res.Outcome == service.OK && hasKilled.Load() {
		res.Text = killedText
	}
	return res
}

// restartJob has systemd restart the unit, and those that it restarts with it. A stop that somebody requests meanwhile
// cancels the job, which is no fault of the program. The start is then repeated.
func (a *Agent) restartJob(ctx context.Context, before members, req agent.Request) service.Result {
	result, err := a.runJob(ctx, (*sd.Conn).RestartUnitContext)
	for err == nil && result == "canceled" && a.awaitAll(ctx, before[:1], state.hasNoJob) {
		if err = req.Leased(ctx); err == nil { // the enforcer may have requested that stop
			result, err = a.runJob(ctx, (*sd.Conn).StartUnitContext)
		}
	}
	return a.jobResult(ctx, result, err)
}

func (s state) hasNoJob() bool { return s.job == 0 }

// socketServices returns the running service of the configured unit, if that is a socket.
func (m members) socketServices() members {
	if path.Ext(m[0].id) != ".socket" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m), func(s state) bool { return s.down() || !slices.Contains(m[0].triggered, s.id) })
}

// awaitAll reports whether each of the units has met the condition before ctx ended.
func (a *Agent) awaitAll(ctx context.Context, units members, condition func(state) bool) bool {
	for len(units) > 0 {
		if s, err := a.bus.state(ctx, units[0].id); err == nil && condition(s) {
			units = units[1:]
		} else if !pause(ctx, stoppedPoll) {
			return false
		}
	}
	return true
}

// stoppedPoll is how often a restart is examined until it has stopped the former processes.
const stoppedPoll = 250 * time.Millisecond

// superviseStop tells the caller of a restart when no unit is left in the invocation that it had before. After the
// stop timeout it kills those that are still stopping, and systemd goes on with their start.
func (a *Agent) superviseStop(ctx context.Context, before members, former formerProgram, req agent.Request, hasKilled *atomic.Bool) {
	began := time.Now()
	killed := map[string]bool{} // once each, so that ExecStopPost= can clean up
	hasStopped := func(old state) bool {
		s, err := a.bus.state(ctx, old.id)
		if err != nil {
			return false
		}
		if s.down() || s.invocation != old.invocation {
			return true
		}
		isOverdue := req.StopTimeout != 0 && time.Since(began) >= req.StopTimeout
		if isOverdue && s.active == "deactivating" && !killed[s.id] {
			hasKilled.Store(true) // first, since the restart may end before the response arrives
			err = a.bus.query(ctx, func(conn *sd.Conn) error {
				return conn.KillUnitWithTarget(ctx, s.id, sd.All, int32(syscall.SIGKILL))
			})
			killed[s.id] = err == nil
		}
		return false
	}
	for left := slices.DeleteFunc(slices.Clone(before), state.down); len(left) > 0 || former.listens(); {
		if !pause(ctx, stoppedPoll) {
			return
		}
		left = slices.DeleteFunc(left, hasStopped)
	}
	req.ReportStopped()
}
