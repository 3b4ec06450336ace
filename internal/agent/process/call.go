package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"srr/internal/agent"
	"srr/internal/base/cgroup"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// Command is the program that a call runs.
type Command struct {
	Argv     []string // Argv[0] is an absolute path
	Dir      string
	Recall75 bool                // exit status 75 means: call again
	Noise    func(string) bool   // matches lines of stderr that are not the cause; may be nil
	User     *syscall.Credential // user of the process; nil: root
	Env      []string            // is added to the environment
	NoGrace  bool                // a cancelled call gets KILL at once, so that it does not delay the next one
	// RewriteStderr rewrites stderr before its last line is taken as the cause; may be nil.
	RewriteStderr func(stderr string) string
}

// Call runs one primitive, and evaluates its result and its leftover processes.
func (s *Service) Call(ctx context.Context, cmd Command, req agent.Request) service.Result {
	if err := s.EndEarlier(ctx, req.Primitive); err != nil {
		return CannotRun(err)
	}
	deadline := time.Now().Add(req.Timeout)
	if req.Primitive == service.Stop {
		s.expect(false)
	}
	if req.Primitive == service.Restart {
		defer s.reportStop(ctx, req)()
	}
	if startsService(req.Primitive) {
		s.Forget() // another main process may take over, and write the PID file late
	}
	res := s.run(ctx, cmd, req)
	return s.Settle(ctx, req, res, deadline)
}

// NoOp is the call of a primitive that has nothing to run. A stop still ends the processes.
func (s *Service) NoOp(ctx context.Context, req agent.Request) service.Result {
	if err := s.EndEarlier(ctx, req.Primitive); err != nil {
		return CannotRun(err)
	}
	if req.Primitive == service.Stop {
		s.expect(false)
	}
	return s.Settle(ctx, req, service.Result{}, time.Now().Add(req.Timeout))
}

// Settle ends the processes that a primitive with this result must not leave behind. Agents whose primitives are not
// programs call it directly. The remains of a stopped service have until the deadline to exit.
func (s *Service) Settle(ctx context.Context, req agent.Request, res service.Result, deadline time.Time) service.Result {
	switch {
	case res.Outcome == service.NotFinished:
	case req.Primitive == service.Start, req.Primitive == service.Restart:
		return s.started(res, deadline.Add(-req.Timeout))
	case req.Primitive == service.Stop:
		return s.verify(ctx, req, res, deadline)
	case req.Primitive == service.Deactivate:
		if base := s.group("base"); base != nil {
			s.end(ctx, base, deadline)
		}
	}
	return res
}

// started looks for the processes left by a start that began at begin.
func (s *Service) started(res service.Result, begin time.Time) service.Result {
	ok := res.Outcome == service.OK
	if ok && s.Group() != nil {
		s.reclaim()
	}
	running, _ := s.Running()
	if ok && !running && res.Text == "" {
		res.Text = escapeHint(begin)
	}
	s.expect(ok && running)
	return res
}

// verify ends the processes that `stop` has left, by TERM and after the deadline by KILL, and checks that none
// survives.
func (s *Service) verify(ctx context.Context, req agent.Request, res service.Result, deadline time.Time) service.Result {
	ok := res.Outcome == service.OK
	g := s.Group()
	if g == nil {
		res.Verified = ok
		return res
	}
	if ctx.Err() != nil {
		return res // cancelled: the stop is no longer wanted
	}
	left := len(g.Processes())
	empty := s.end(ctx, g, deadline)
	resource := len(req.Env.Addresses) == 0
	res.Verified = empty && (ok || !resource)
	switch {
	case !empty:
		res.Text = OneLine(fmt.Sprintf("processes %v cannot be killed; %s", first(g.Processes(), 8), res.Text))
	case left > 0 && res.Text == "":
		res.Text = fmt.Sprintf("killed %d remaining processes", left)
	}
	return res
}

func (s *Service) end(ctx context.Context, g *cgroup.Group, deadline time.Time) bool {
	grace := max(termGrace, time.Until(deadline))
	ctx, cancel := clock.WithTimeout(ctx, grace+s.KillGrace())
	defer cancel()
	if !g.Terminate(ctx, grace) {
		return false
	}
	_ = g.Remove()
	return true
}

// run starts the command and waits for its exit, the timeout or ctx.
func (s *Service) run(ctx context.Context, command Command, req agent.Request) service.Result {
	if g := s.stuck[req.Primitive].Load(); g != nil && !g.Empty() {
		return cannotRun(fmt.Sprintf("the last %s has not finished: processes %v may be blocked on disk I/O", req.Primitive, first(g.Processes(), 8)))
	}
	files, err := s.openStreams(req.Primitive)
	if err != nil {
		return cannotRun(err.Error())
	}
	defer files.Close()
	files.rewrite = command.RewriteStderr
	id := fmt.Sprintf("%s.%d", req.Primitive, s.host.calls.Add(1))
	result := filepath.Join(s.dir, id+".result")
	_ = os.Remove(result)
	defer os.Remove(result)

	cmd := &exec.Cmd{
		Path: command.Argv[0], Args: command.Argv, Dir: command.Dir,
		Env: append(s.environment(req, result), command.Env...), Stdout: files.out, Stderr: files.err,
	}
	part := "service"
	if !startsService(req.Primitive) {
		part = id
	}
	c := &call{cmd: cmd, files: files, group: s.group(part), user: command.User, ended: make(chan struct{})}
	if startsService(req.Primitive) || c.group == nil && !concurrent(req.Primitive.String()) {
		c.record = callRecord(filepath.Join(s.dir, id+recordSuffix))
	}
	if !startsService(req.Primitive) {
		defer s.sweep(c, req.Primitive)
	}
	err = req.Leased(ctx)
	if err == nil {
		err = c.start()
	}
	if err != nil {
		return cannotRun(err.Error())
	}
	res, ended := c.wait(ctx, req.Timeout, command.NoGrace)
	files.trim(keepOutput)
	if !ended {
		return res
	}
	if res, ok := readResult(result); ok {
		return res
	}
	return fromExit(cmd.ProcessState, command.Recall75, files.lastLine(command.Noise))
}

// sweep kills or keeps the leftover processes of a call, and removes its cgroup.
func (s *Service) sweep(c *call, p service.Primitive) {
	if c.group == nil {
		return
	}
	if !c.group.Empty() {
		if keepsLeftovers(p) && !c.killed {
			s.group("base").Adopt(c.group, cgroup.All)
		}
		ctx, cancel := clock.WithTimeout(context.Background(), killGrace)
		defer cancel()
		c.group.Kill(ctx)
	}
	if c.group.Remove() == nil {
		return
	}
	// A process cannot be killed; its cgroup stays visible to the operator. Record it, or a check that accesses a hung
	// disk would add another one at each interval.
	s.stuck[p].Store(c.group)
	go func() {
		if c.group.WaitEmpty(context.Background()) == nil {
			_ = c.group.Remove()
		}
	}()
}

// call is one running command.
type call struct {
	cmd    *exec.Cmd
	files  streams
	group  *cgroup.Group
	record callRecord // exists while the call runs, unless it has its own cgroup
	user   *syscall.Credential
	ended  chan struct{} // closed when the process was reaped
	killed bool
}

func (c *call) start() error {
	// A session of its own: no terminal, a process group of its own.
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: c.user}
	start := func() error { return cgroup.Start(c.cmd) }
	if c.group != nil {
		start = func() error { return c.group.Start(c.cmd) }
	}
	err := c.record.begin()
	if err == nil {
		err = start()
	}
	if err != nil {
		c.record.remove()
		return fmt.Errorf("run %s: %w", c.cmd.Path, err)
	}
	c.record.setPID(c.cmd.Process.Pid)
	go func() {
		_ = c.cmd.Wait()
		c.record.remove()
		close(c.ended)
	}()
	if c.files.out != nil {
		go c.files.guard(c.ended)
	}
	return nil
}

// wait blocks until the process has ended; if it was killed, ended is false.
func (c *call) wait(ctx context.Context, timeout time.Duration, noGrace bool) (res service.Result, ended bool) {
	limit, cancel := clock.WithTimeout(context.Background(), timeout)
	defer cancel()
	select {
	case <-c.ended:
		return res, true
	case <-limit.Done():
		c.kill()
		return service.Result{Outcome: service.TimedOut, Text: OneLine(fmt.Sprintf("no answer within %v; %s", timeout, c.files.lastLine(nil)))}, false
	case <-ctx.Done():
		if noGrace {
			_ = syscall.Kill(-c.cmd.Process.Pid, syscall.SIGKILL)
		}
		c.kill()
		return cannotRun("cancelled"), false
	}
}

// kill ends the call's process group. A process that cannot be killed (state
// D) is left to the goroutine that waits for it.
func (c *call) kill() {
	c.killed = true
	pid := c.cmd.Process.Pid
	_ = syscall.Kill(-pid, syscall.SIGTERM)
	select {
	case <-c.ended:
	case <-time.After(termGrace):
	}
	_ = syscall.Kill(-pid, syscall.SIGKILL)
	select {
	case <-c.ended:
	case <-time.After(killGrace):
	}
}

// Bound is a service whose every call runs the same command, as for a check command.
type Bound struct {
	*Service
	Command Command
}

// Call runs the command.
func (b Bound) Call(ctx context.Context, req agent.Request) service.Result {
	return b.Service.Call(ctx, b.Command, req)
}
