package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// reapWait is how long to wait for the exit status of a process.
const reapWait = 100 * time.Millisecond

// Main is the main process of a service that srrd itself has started. It survives srrd, and is found again by its PID
// and start time.
type Main struct {
	PID   int
	start uint64
	p     *os.Process   // holds a pidfd: a signal never hits another process
	ended chan struct{} // closed when it was reaped; nil if it is not our child
	state *os.ProcessState
	errs  *Service
}

// Spawn starts the command as the main process, in the service's cgroup and its own session. Its output goes into the
// files of `start`.
func (s *Service) Spawn(command Command, req agent.Request) (*Main, error) {
	files, err := s.openStreams(service.Start)
	if err != nil {
		return nil, err
	}
	defer files.Close()
	cmd := &exec.Cmd{
		Path: command.Argv[0], Args: command.Argv, Dir: command.Dir,
		Env: s.environment(req, "/dev/null"), Stdout: files.out, Stderr: files.err,
	}
	c := &call{cmd: cmd, group: s.Group(), user: command.User, ended: make(chan struct{})}
	if err := c.start(); err != nil {
		return nil, err
	}
	m := &Main{PID: cmd.Process.Pid, p: cmd.Process, ended: make(chan struct{}), errs: s}
	if err := s.noteMain(m); err != nil {
		c.kill()
		return nil, err
	}
	go func() {
		<-c.ended
		m.state = cmd.ProcessState
		close(m.ended)
	}()
	return m, nil
}

func (s *Service) mainFile() string { return filepath.Join(s.dir, "main") }

// Forget removes the record of the main process, which was stopped on purpose.
func (s *Service) Forget() { _ = os.Remove(s.mainFile()) }

// FindMain finds the main process that an earlier srrd has started. Noted reports whether there was one; m is nil if it
// has exited since.
func (s *Service) FindMain() (m *Main, noted bool) {
	m, noted = s.notedMain()
	if m == nil || !m.Alive() {
		return nil, noted
	}
	var err error
	m.p, err = os.FindProcess(m.PID)
	if err != nil {
		return nil, noted
	}
	return m, noted
}

// noteMain records the main process for the next srrd.
func (s *Service) noteMain(m *Main) error {
	m.start, _ = StartTime(m.PID) // 0 if it has ended already
	return os.WriteFile(s.mainFile(), fmt.Appendf(nil, "%d %d\n", m.PID, m.start), 0o600)
}

// notedMain returns the recorded main process; nil if the record is missing or invalid.
func (s *Service) notedMain() (m *Main, noted bool) {
	b, err := os.ReadFile(s.mainFile())
	if err != nil {
		return nil, false
	}
	m = &Main{errs: s}
	if _, err := fmt.Sscan(string(b), &m.PID, &m.start); err != nil || m.PID <= 1 || m.start == 0 {
		return nil, true
	}
	return m, true
}

// Alive reports whether the process has not ended.
func (m *Main) Alive() bool { return Lives(m.PID, m.start) }

// Signal sends a signal.
func (m *Main) Signal(sig syscall.Signal) error {
	if err := m.p.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("signal process %d: %w", m.PID, err)
	}
	return nil
}

// Wait blocks until the process has exited. It does not wait for our own child to be reaped, which a debugger can delay
// indefinitely.
func (m *Main) Wait(ctx context.Context) error { return WaitExit(ctx, m.PID, m.start) }

// ExitReason describes how the process ended, with the last line of its stderr.
func (m *Main) ExitReason() string {
	text := fmt.Sprintf("main process %d ended", m.PID)
	if m.ended != nil {
		select {
		case <-m.ended: // soon after its end
			text += ": " + m.state.String()
		case <-time.After(reapWait):
		}
	}
	if line := m.errs.lastError(); line != "" {
		text += ": " + line
	}
	return OneLine(text)
}

func (s *Service) lastError() string {
	f, err := os.Open(s.outPath(service.Start, "err"))
	if err != nil {
		return ""
	}
	defer f.Close()
	return streams{err: f}.lastLine(nil)
}
