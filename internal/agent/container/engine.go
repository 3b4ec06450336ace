package container

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/base/distro"
	"srr/internal/base/safepath"
)

const (
	podman = "podman"
	docker = "docker"
)

// engine is the program podman or docker. Both accept the same few commands, whereas Podman's API socket is usually
// absent.
type engine struct {
	name    string
	program string
	path    string // its PATH
}

// findEngine returns the engine of that name or, without one, the first that is installed.
func findEngine(name, path string) (engine, error) {
	path = cmp.Or(path, process.DefaultPath)
	for _, each := range []string{podman, docker} {
		for _, dir := range filepath.SplitList(path) {
			program := filepath.Join(dir, each)
			if _, err := os.Stat(program); err == nil && (name == "" || name == each) {
				return engine{name: each, program: program, path: path}, safepath.Program(program)
			}
		}
	}
	if name != "" {
		return engine{}, fmt.Errorf("%s is not installed; %s", name, distro.Local().Install(name))
	}
	return engine{}, errors.New("neither Podman nor Docker is installed; " + distro.Local().Install(podman))
}

// run returns the stdout of a command, or its error message as the error.
func (e engine) run(ctx context.Context, args ...string) (string, error) {
	var out, stderr tail
	err := e.runTo(ctx, &out, &stderr, args...)
	switch {
	case err == nil:
		return strings.TrimSpace(string(out)), nil
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s %s: no answer in time", e.name, args[0])
	}
	return "", fmt.Errorf("%s %s: %s", e.name, args[0], cmp.Or(stderr.cause(), err.Error()))
}

// runTo runs a command. Once ctx has ended, out and stderr may still be written to.
func (e engine) runTo(ctx context.Context, out, stderr *tail, args ...string) error {
	cmd := process.Query(ctx, e.program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = process.BaseEnv(e.path), out, stderr
	if err := cgroup.Start(cmd); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		if errors.Is(err, exec.ErrWaitDelay) {
			return nil
		}
		return err
	case <-ctx.Done(): // a process blocked on disk I/O cannot be killed
		return ctx.Err()
	}
}

// tail keeps only the end of its input, whose size the container controls.
type tail []byte

const keep = 1 << 20

func (t *tail) Write(b []byte) (int, error) {
	*t = append(*t, b...)
	*t = (*t)[max(0, len(*t)-keep):]
	return len(b), nil
}

// cause returns the last line that is not a usage hint.
func (t tail) cause() (last string) {
	for line := range bytes.Lines(t) {
		if text := strings.TrimSpace(string(line)); !noise(text) {
			last = text
		}
	}
	return last
}

func noise(line string) bool {
	return line == "" || strings.Contains(line, " --help'") || strings.HasPrefix(line, "Usage:") ||
		strings.HasPrefix(line, "Error: failed to start containers")
}

// inspected is the part of the inspect output that both engines have.
type inspected struct {
	ID    string
	State struct {
		Status    string // created, running, paused, exited, …
		Running   bool
		OOMKilled bool
		Pid       int
		ExitCode  int
		Health    struct{ Status string } // starting, healthy, unhealthy
	}
	Config struct {
		Labels      map[string]string
		Healthcheck struct{ Test []string }
	}
}

// inspect returns the container of a name; nil if the engine says that there is none.
func (e engine) inspect(ctx context.Context, name string) (*inspected, error) {
	out, err := e.run(ctx, "container", "inspect", name)
	if err != nil {
		// Inspect fails in the same way for a missing container and for a dead engine. Only a successful, empty listing
		// proves that the container is gone.
		ids, listErr := e.run(ctx, "ps", "--all", "--quiet", "--filter", "name=^"+name+"$")
		if listErr == nil && ids == "" {
			return nil, nil
		}
		return nil, cmp.Or(listErr, err)
	}
	var all []*inspected
	if err := json.Unmarshal([]byte(out), &all); err != nil || len(all) != 1 || all[0] == nil || all[0].ID == "" {
		return nil, fmt.Errorf("%s container inspect: the output cannot be parsed", e.name)
	}
	return all[0], nil
}

// alive also tests the PID: in Podman, a paused or stopping container is not Running.
func (c *inspected) alive() bool { return c != nil && (c.State.Running || c.State.Pid != 0) }

// describe returns the state of the container, for the operator.
func (c *inspected) describe() string {
	switch {
	case c == nil:
		return "the container is gone"
	case c.alive() || c.State.Status == "created":
		return "the container is " + c.State.Status
	case c.State.OOMKilled:
		return "the container was killed for lack of memory"
	}
	return fmt.Sprintf("the container exited with code %d", c.State.ExitCode)
}

// healthCommand is the health check of the container; nil: it has none.
func (c *inspected) healthCommand() []string {
	switch test := c.Config.Healthcheck.Test; {
	case len(test) < 2:
		return nil
	case test[0] == "CMD-SHELL":
		return []string{"/bin/sh", "-c", strings.Join(test[1:], " ")}
	case test[0] == "CMD":
		return test[1:]
	}
	return nil
}
