package container

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/clock"
	"srr/internal/service"
)

const (
	removeTime    = 10 * time.Second       // for the engine to kill and remove, after the timeout of a stop
	logTime       = 2 * time.Second        // part of removeTime, for the last output
	retryInterval = 500 * time.Millisecond // for an engine that has not responded
)

// stop is verified when the engine confirms that the container is gone and no process is left: Podman considers a
// container ended once its conmon was killed.
func (a *Agent) stop(ctx context.Context, req agent.Request) service.Result {
	deadline := time.Now().Add(req.Timeout)
	var res service.Result
	err := a.removeUntil(ctx, deadline)
	if err != nil {
		res = process.CannotRun(errors.New("it is not known whether the container runs: " + err.Error()))
	}
	res = a.Settle(ctx, req, res, deadline)
	res.Verified = res.Verified && err == nil
	return res
}

// removeUntil retries the removal until the deadline: the engine may be restarting.
func (a *Agent) removeUntil(ctx context.Context, deadline time.Time) error {
	ctx, cancel := clock.WithTimeout(ctx, time.Until(deadline)+removeTime)
	defer cancel()
	for {
		err := a.remove(ctx, service.Stop, deadline)
		if a.gone.Load() {
			return nil
		}
		if time.Until(deadline) < retryInterval || !clock.Pause(ctx, retryInterval) {
			return err
		}
	}
}

// remove gives the container until the deadline to exit, saves its output as the primitive's, and returns nil when the
// engine confirms that it is gone. Commands use its ID, which no foreign container can acquire meanwhile.
func (a *Agent) remove(ctx context.Context, p service.Primitive, deadline time.Time) error {
	f, err := a.find(ctx)
	if f.own.alive() {
		a.gone.Store(false)
	}
	if f.own != nil {
		if seconds := int(time.Until(deadline).Round(time.Second).Seconds()); f.own.alive() && seconds > 0 {
			_, _ = f.run(ctx, "stop", "-t", strconv.Itoa(seconds), f.own.ID) // only the resulting state matters
		}
		a.keepOutput(ctx, f, p)
		why := f.forceRemove(ctx, f.own.ID)
		if f, err = a.find(ctx); f.own != nil {
			err = errors.Join(why, errors.New(f.own.describe()+", and is not removed"))
		}
	}
	if err == nil {
		a.gone.Store(true)
		_ = os.Remove(a.engineFile())
	}
	return err
}

// forceRemove kills and removes a container with its anonymous volumes, as run --rm does:
// else each start would leave some.
func (e engine) forceRemove(ctx context.Context, id string) error {
	if e.name == podman { // its rm --force waits for the container's stop timeout once more
		_, err := e.run(ctx, "rm", "--force", "--volumes", "--time=0", id)
		if err == nil || !strings.Contains(err.Error(), "--time") {
			return err
		}
		_, _ = e.run(ctx, "stop", "-t", "0", id) // rm has --time since Podman 4.0
	}
	_, err := e.run(ctx, "rm", "--force", "--volumes", id)
	return err
}

// keepOutput keeps the last lines of the container as the output of a primitive.
func (a *Agent) keepOutput(ctx context.Context, f lookup, p service.Primitive) {
	if f.own == nil {
		return
	}
	ctx, cancel := clock.WithTimeout(ctx, logTime)
	defer cancel()
	var out tail
	if f.runTo(ctx, &out, &out, "logs", "--tail=200", f.own.ID) == nil {
		a.Print(p, string(out))
	}
}

// Kill removes the container by force, and reports whether it is known to be gone.
func (a *Agent) Kill(ctx context.Context) bool {
	if a.EndEarlier(ctx, service.Stop) != nil {
		return false
	}
	_ = a.remove(ctx, service.Stop, time.Now())
	return a.sweep(context.WithoutCancel(ctx)) && a.gone.Load() // even if the engine has used up the time
}

// sweep kills the processes left in the service's cgroup, and removes it: once Podman has created child cgroups, it
// accepts no process.
func (a *Agent) sweep(ctx context.Context) bool {
	if a.Group() == nil {
		return true
	}
	if !a.Service.Kill(ctx) {
		return false
	}
	_ = a.Group().Remove()
	return true
}
