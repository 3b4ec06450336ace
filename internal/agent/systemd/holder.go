package systemd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"srr/internal/base/cgroup"
)

// HolderGroup is the cgroup of the holder, below the scope. It has no process of the service.
const HolderGroup = "hold"

// holderCommand waits for the end of its standard input. The comment is for operators who see it in `systemctl status`
// or ps.
const holderCommand = "read end # keeps this scope ready while srrd runs"

// lifeline is the standard input of all holders. Nothing is ever written to it. The kernel closes it however srrd ends,
// and the holders then exit: no scope without a service outlives the daemon.
type lifeline struct{ theirs, ours *os.File }

func newLifeline() (l lifeline, err error) {
	l.theirs, l.ours, err = os.Pipe()
	return l, err
}

func (l lifeline) Close() error { return errors.Join(l.ours.Close(), l.theirs.Close()) }

// holder is an idle process that keeps a scope alive, because a scope ends with its last process. It is a waiting
// shell, with 0.2 MB of private memory.
type holder struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

// spawn starts a holder in a cgroup, which is created if its parent exists; "": in our own.
func (l lifeline) spawn(group string) (*holder, error) {
	cmd := &exec.Cmd{
		Path: "/bin/sh", Args: []string{"sh", "-c", holderCommand}, Env: []string{}, Dir: "/", Stdin: l.theirs,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	start := cgroup.Start
	if group != "" {
		dir, err := openGroup(group)
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		start = func(cmd *exec.Cmd) error { return cgroup.StartIn(dir, cmd) }
	}
	if err := start(cmd); err != nil {
		return nil, fmt.Errorf("run the holder of a scope: %w", err)
	}
	h := &holder{cmd: cmd, ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait()
		close(h.ended)
	}()
	return h, nil
}

func openGroup(dir string) (*os.File, error) {
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("create cgroup: %w", err)
	}
	return os.Open(dir)
}

func (h *holder) pid() int { return h.cmd.Process.Pid }

// alive reports whether there is a holder and it has not exited.
func (h *holder) alive() bool {
	if h == nil {
		return false
	}
	select {
	case <-h.ended:
		return false
	default:
		return true
	}
}

// isIn reports whether there is a holder, and it runs in the cgroup. Unlike alive, it does not lag behind systemd, which
// may remove the scope before the holder has been reaped.
func (h *holder) isIn(group string) bool { return h != nil && cgroup.At(group).Contains(h.pid()) }

// move puts the holder into another cgroup, which is created if its parent exists.
func (h *holder) move(group string) error {
	dir, err := openGroup(group)
	if err != nil {
		return err
	}
	defer dir.Close()
	return os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(h.pid())), 0)
}

// end ends the holder, and the scope, if nothing else is in it.
func (h *holder) end() {
	if h != nil {
		_ = h.cmd.Process.Kill()
	}
}
