package subprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

const (
	// scopeTime is how long the start of a helper without NeedsScope waits for its scope.
	scopeTime = 3 * time.Second
	// scopeFailures is the number of failed requests after which a start no longer waits. They take about 13 s, which
	// outlasts a re-execution of systemd.
	scopeFailures = 30
)

var errScopePending = errors.New("systemd has not created its scope yet")

// awaitScope returns why a new process has no scope, if so. The attempts continue then, until ctx ends.
func (r *Resident) awaitScope(ctx context.Context, p *os.Process) error {
	result := make(chan error, 2)
	go r.enclose(ctx, p, func(err error) { result <- err })
	for slow := time.After(scopeTime); ; {
		select {
		case err := <-result:
			return err
		case <-slow:
			r.Log.Warn("a helper has no control group of its own yet; waiting for systemd", "what", r.Name)
			if !r.NeedsScope {
				return errScopePending
			}
		}
	}
}

// Adopt gives the helper at the other end of a connection its scope, in the background, if the srrd that started it has
// exited too early for that.
func (r *Resident) Adopt(ctx context.Context, c *net.UnixConn) {
	peer, err := Peer(c)
	if err != nil || r.Enclose == nil {
		return
	}
	if p, err := os.FindProcess(int(peer.Pid)); err == nil && !broken(c) { // else the PID may have been reused
		go r.enclose(ctx, p, func(error) {})
	}
}

// enclose requests a scope until the process has one or has exited, or ctx ends. A request has no timeout. It reports
// the final result, and before that the error after scopeFailures.
func (r *Resident) enclose(ctx context.Context, p *os.Process, report func(error)) {
	// There are two scopes while one helper replaces the other.
	scope := fmt.Sprintf("%s_%s-%d.scope", r.Group, cmp.Or(r.Cgroup, r.Name), p.Pid)
	pause := 10 * time.Millisecond
	for failures := 1; ; failures++ {
		if err := cmp.Or(ctx.Err(), p.Signal(syscall.Signal(0))); err != nil || inScope(p.Pid, scope) {
			report(err)
			return
		}
		err := r.Enclose(ctx, p.Pid, scope, "SRR: "+r.Purpose)
		if err == nil {
			report(nil)
			return
		}
		if failures == scopeFailures {
			r.Log.Warn("a helper stays in srrd's control group, where it can open no device; retrying", "what", r.Name, "err", err)
			report(err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, maxPause)
	}
}

// inScope also recognizes the success of a request whose response was lost.
func inScope(pid int, scope string) bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	return strings.Contains(string(groups), "/"+scope+"\n")
}
