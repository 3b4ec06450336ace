// Package container is the agent of a service that is one Podman or Docker container. Each start creates a container,
// and each stop removes it. It counts as stopped only when the engine confirms that it is gone; while the engine is
// unresponsive its state is unknown, and no death is reported.
//
// Podman keeps the container in the service's cgroup, where the enforcer can kill it. A Docker container is a child of
// the Docker daemon, and out of the enforcer's reach.
package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// The labels that identify the container of a service.
const (
	clusterLabel = "srr.cluster"
	serviceLabel = "srr.service"
)

// Options of New and Validate.
type Options struct {
	Spec
	Cluster  string
	Strict   bool // it must be killed when the lease expires
	Resource bool // the service has no address
}

// Agent implements agent.Agent.
type Agent struct {
	*process.Service
	opts Options
	path string // search path for the engine
	name string // of the container

	// gone means that the engine has confirmed the container's absence, and nothing was started since. Without it, one
	// failed start on a node whose engine has died would block the service on all other nodes.
	gone atomic.Bool
	// starts counts the calls of start, which void the result of a probe that overlaps with them.
	starts atomic.Uint64
}

// New returns the agent. It does not contact the engine.
func New(host *process.Host, name string, o Options) (*Agent, error) {
	s, err := process.New(host, name, "")
	if err != nil {
		return nil, err
	}
	return &Agent{Service: s, opts: o, path: host.Path, name: "srr-" + o.Cluster + "-" + name}, nil
}

// engineFile records which engine started the container: an engine installed or configured since would report that
// there is none.
func (a *Agent) engineFile() string { return filepath.Join(a.Dir(), "engine") }

// lookup is the engine and the container that it has under the service's name.
type lookup struct {
	engine
	own     *inspected // nil: none, or a foreign one
	foreign bool
}

// find queries the engine. An error means that the state is unknown.
func (a *Agent) find(ctx context.Context) (f lookup, err error) {
	noted, _ := os.ReadFile(a.engineFile())
	f.engine, err = findEngine(cmp.Or(string(noted), a.opts.Engine), a.path)
	if err != nil {
		return f, err
	}
	c, err := f.inspect(ctx, a.name)
	if c != nil && c.Config.Labels[clusterLabel] == a.opts.Cluster && c.Config.Labels[serviceLabel] == a.Name() {
		f.own = c
	}
	f.foreign = c != f.own
	return f, err
}

// Call carries out a primitive.
func (a *Agent) Call(ctx context.Context, req agent.Request) service.Result {
	if err := a.EndEarlier(ctx, req.Primitive); err != nil {
		return process.CannotRun(err)
	}
	if req.Primitive == service.Stop {
		return a.stop(ctx, req)
	}
	ctx, cancel := clock.WithTimeout(ctx, req.Timeout)
	defer cancel()
	switch req.Primitive {
	case service.Start:
		return a.start(ctx, req, 0)
	case service.Restart:
		return a.start(ctx, req, req.Timeout/2) // a container that ignores the stop must leave time for the start
	case service.Check:
		return a.check(ctx, req.Timeout)
	case service.Status:
		return a.status(ctx)
	}
	return service.Result{}
}

// start creates a container, after giving an old one the grace period to exit. Primitive start keeps a running one.
func (a *Agent) start(ctx context.Context, req agent.Request, grace time.Duration) service.Result {
	a.starts.Add(1)
	f, err := a.find(ctx)
	switch {
	case err != nil:
		return process.CannotRun(err)
	case f.foreign:
		return process.Failure(1, fmt.Sprintf("the container %s was not created by srrd; rename or remove it", a.name))
	case f.own.alive() && req.Primitive == service.Start:
		a.gone.Store(false)
		return a.started(ctx)
	case f.own != nil:
		err = a.remove(ctx, req.Primitive, time.Now().Add(grace))
	}
	if err != nil {
		return process.CannotRun(err)
	}
	if !a.sweep(ctx) {
		return process.Failure(1, "processes of an earlier container cannot be killed")
	}
	req.ReportStopped()
	res := a.launch(ctx, f.engine, req)
	if res.Outcome != service.OK {
		return res
	}
	return a.started(ctx)
}

// launch is the engine's run command, split into create and start. A hung daemon may execute a command long after it
// timed out: a late create then leaves a container that is never started, and a late start finds none with its ID.
func (a *Agent) launch(ctx context.Context, e engine, req agent.Request) service.Result {
	id, err := e.run(ctx, a.createArgs(e, req.Env)...)
	if err != nil {
		return a.engineFailure(err.Error(), req.Env)
	}
	// An option that lacks its value consumes the next one, which is the name. No stop would find that container.
	if f, err := a.find(ctx); err != nil {
		return process.CannotRun(err)
	} else if f.own == nil {
		_ = e.forceRemove(ctx, id) // if it remains, it is never started
		return process.Failure(1, "the container did not get its name or labels; check whether its last option lacks a value")
	}
	if err := os.WriteFile(a.engineFile(), []byte(e.name), 0o600); err != nil {
		return process.CannotRun(err)
	}
	a.gone.Store(false)
	req.Primitive = service.Start // its output must not replace that of the last container
	res := a.Service.Call(ctx, process.Command{Argv: []string{e.program, "start", id}, Dir: "/", Noise: noise}, req)
	if res.Outcome == service.Failure {
		res = a.engineFailure(cmp.Or(a.startError(), res.Text), req.Env)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return process.TimedOut(e.name + " start: no answer in time")
	}
	return res
}

// engineFailure converts an error message of the engine into a failure. A long message keeps its end, which has the
// cause.
func (a *Agent) engineFailure(message string, env agent.Env) service.Result {
	const most = 190
	text := a.opts.redact(message, env.Addresses)
	if len(text) > most {
		text = "…" + text[len(text)-most:]
	}
	return process.Failure(1, text)
}

// startError is the untruncated error message of the last start: a truncated password could not be redacted.
func (a *Agent) startError() string {
	for _, o := range a.Service.Outputs() {
		if o.Primitive == service.Start {
			return tail(o.Stderr).cause()
		}
	}
	return ""
}

// Outputs redacts option values from the engine's error messages, because viewers can read them.
func (a *Agent) Outputs() []agent.Output {
	all := a.Service.Outputs()
	for i := range all {
		all[i].Stderr = []byte(a.opts.redact(string(all[i].Stderr), nil))
	}
	return all
}

// createArgs returns the arguments that create the container. Ours come last, so they take precedence.
func (a *Agent) createArgs(e engine, env agent.Env) []string {
	own := []string{
		"--name=" + a.name, "--pull=never", "--restart=no",
		"--label=" + clusterLabel + "=" + a.opts.Cluster, "--label=" + serviceLabel + "=" + a.Name(),
	}
	if e.name == podman {
		own = append(own, "--cgroups=split") // below the caller's cgroup
	}
	for _, v := range a.Identity(env) {
		own = append(own, "--env="+v)
	}
	return slices.Concat([]string{"create"}, a.opts.options(env.Addresses), own, []string{a.opts.Image}, withAddress(a.opts.Command, env.Addresses))
}

// started verifies that the container runs, and that a strict one is in the cgroup that the enforcer kills.
func (a *Agent) started(ctx context.Context) service.Result {
	f, err := a.find(ctx)
	switch {
	case err != nil:
		return process.CannotRun(err)
	case !f.own.alive():
		a.keepOutput(ctx, f, service.Start)
		return process.Failure(1, f.own.describe())
	case a.opts.Strict && (a.Group() == nil || !a.Group().Contains(f.own.State.Pid)):
		return process.Failure(1, "the container is outside the control group of the service, so it would not be killed when its lease expires")
	}
	return service.Result{}
}

// Probe reports whether the container runs. It fails if the engine does not respond.
func (a *Agent) Probe(ctx context.Context) (agent.Found, error) {
	starts := a.starts.Load()
	f, err := a.find(ctx)
	if err != nil {
		return agent.Found{}, err
	}
	a.gone.Store(f.own == nil)
	if a.starts.Load() != starts {
		a.gone.Store(false)
	}
	if running, text := a.Running(); running && !f.own.alive() {
		return agent.Found{Running: true, Text: text}, nil
	}
	return agent.Found{Running: f.own.alive(), Text: f.own.describe()}, nil
}
