package container

import (
	"context"
	"fmt"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/clock"
	"srr/internal/service"
)

const (
	queryTimeout     = 10 * time.Second       // for one query of Watch
	exitQueryTimeout = 500 * time.Millisecond // for the engine to report how a container has exited
)

// Watch blocks until the container has exited. The kernel reports the exit of its first process at once, even if the
// engine is dead; the engine only supplies the PID.
func (a *Agent) Watch(ctx context.Context) agent.Exit {
	for {
		queryCtx, cancel := context.WithTimeout(ctx, queryTimeout)
		f, err := a.find(queryCtx)
		cancel()
		switch {
		case err != nil:
		case !f.own.alive():
			return agent.Exit{Text: f.own.describe()}
		case f.own.State.Pid > 0 && process.WaitExit(ctx, f.own.State.Pid, 0) == nil:
			return agent.Exit{Text: a.exitReason(ctx)}
		}
		if !clock.Pause(ctx, 4*retryInterval) {
			return agent.Exit{}
		}
	}
}

func (a *Agent) exitReason(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, exitQueryTimeout)
	defer cancel()
	for {
		f, err := a.find(ctx)
		if err == nil && !f.own.alive() {
			return f.own.describe()
		}
		if err != nil || !clock.Pause(ctx, exitQueryTimeout/10) {
			return "the first process of the container ended"
		}
	}
}

// check uses the state of the container, and its health check if it has one.
func (a *Agent) check(ctx context.Context, limit time.Duration) service.Result {
	f, err := a.find(ctx)
	switch {
	case err != nil:
		return process.CannotRun(err)
	case !f.own.alive() || f.own.State.Status != "running":
		return process.Failure(1, f.own.describe())
	case f.own.healthCommand() == nil:
		return service.Result{Text: f.own.describe()}
	case f.own.State.Health.Status == "unhealthy":
		return process.Failure(1, "the container is unhealthy")
	case f.own.State.Health.Status != "healthy":
		return a.checkHealth(ctx, f, limit*2/3)
	}
	return service.Result{Text: "the container is healthy"}
}

// checkHealth runs the health check while the engine has no result yet. Docker usually has its first after 30 s, too
// late for a failover; Podman without systemd never has one.
func (a *Agent) checkHealth(ctx context.Context, f lookup, limit time.Duration) service.Result {
	queryCtx, cancel := clock.WithTimeout(ctx, limit)
	defer cancel()
	var out tail
	err := f.runTo(queryCtx, &out, &out, append([]string{"exec", f.own.ID}, f.own.healthCommand()...)...)
	late := queryCtx.Err() != nil
	if !late {
		a.Print(service.Check, string(out))
	}
	if err == nil {
		return service.Result{Text: "the container is healthy"}
	}
	if _, engineErr := a.find(ctx); engineErr != nil { // exec also fails if the engine does
		return process.CannotRun(engineErr)
	}
	if late {
		return process.TimedOut("the health check of the container does not finish")
	}
	return process.Failure(1, "the health check of the container fails: "+err.Error())
}

// status omits arguments and container output, because viewers can read it.
func (a *Agent) status(ctx context.Context) service.Result {
	f, err := a.find(ctx)
	if err != nil {
		return process.CannotRun(err)
	}
	text := fmt.Sprintf("%s of %s, image %s: %s\n", a.name, f.name, a.opts.Image, f.own.describe())
	if running, _ := a.Running(); running {
		text += a.Table()
	}
	a.Print(service.Status, text)
	return service.Result{Text: f.own.describe()}
}
