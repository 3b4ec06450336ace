package subprocess

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/cgroup"
)

// Resident is a part of srrd that outlives it. The next srrd finds it by its socket.
type Resident struct {
	Name    string   // as in "the fence"
	Purpose string   // for people who meet its scope in systemd
	Group   string   // name of srrd's control group, or slice: that of the part is called after it
	Args    []string // of its command
	Log     *slog.Logger
	// Enclose puts a process into a scope of systemd; nil: process 1 is another program.
	Enclose func(ctx context.Context, pid int, scope, description string) error
}

const (
	// startTime is how long one may take until it can be reached, on a busy host.
	startTime = 10 * time.Second
	// scopeTime is how long systemd may take to give it a control group.
	scopeTime = 3 * time.Second
	// readyFile is what it inherits behind standard input, output and error.
	readyFile = 3
)

// Start starts one, and returns when it has called Ready.
func (r *Resident) Start(ctx context.Context) error {
	ready, theirs, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("start the %s: %w", r.Name, err)
	}
	defer ready.Close()
	cmd := withCleanEnv(exec.Command(program, r.Args...))
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	cmd.ExtraFiles, cmd.Stderr = []*os.File{theirs}, os.Stderr
	err = r.launch(ctx, cmd)
	theirs.Close()
	if err != nil {
		return fmt.Errorf("start the %s: %w", r.Name, err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	_ = ready.SetReadDeadline(time.Now().Add(startTime))
	defer context.AfterFunc(ctx, func() { ready.Close() })()
	_, err = ready.Read(make([]byte, 1))
	if ctx.Err() != nil {
		return ctx.Err() // it stays, for the next srrd
	}
	if err != nil { // nobody could find it later
		_ = cmd.Process.Kill()
		return fmt.Errorf("start the %s: %w, and then %w", r.Name, err, <-ended)
	}
	return nil
}

// launch starts the process in a control group of its own: who freezes srrd's does not mean it.
func (r *Resident) launch(ctx context.Context, cmd *exec.Cmd) error {
	if r.Enclose == nil {
		mount, err := cgroup.Mount()
		if err != nil {
			return err
		}
		path := filepath.Join(mount, r.Group+"-"+r.Name)
		if err := os.MkdirAll(path, 0o755); err != nil {
			return err
		}
		dir, err := os.Open(path)
		if err != nil {
			return err
		}
		defer dir.Close()
		return cgroup.StartIn(dir, cmd)
	}
	if err := cgroup.Start(cmd); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, scopeTime)
	defer cancel()
	scope := fmt.Sprintf("%s_%s-%d.scope", r.Group, r.Name, cmd.Process.Pid) // two of them while one replaces the other
	if err := r.Enclose(ctx, cmd.Process.Pid, scope, "SRR: "+r.Purpose); err != nil {
		r.Log.Warn("a helper stays in srrd's control group, and would be frozen with it", "what", r.Name, "err", err)
	}
	return nil
}

// Ready tells whoever has started this process that it can be reached.
func Ready(log *slog.Logger) {
	ready := os.NewFile(readyFile, "ready")
	_, err := ready.Write([]byte{0})
	ready.Close()
	if err != nil {
		log.Debug("who has started this helper is gone", "err", err)
	}
}

// Listen opens the socket of a helper, in place of that of a former one.
func Listen(path string) (*net.UnixListener, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("take over the socket of a helper: %w", err)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, fmt.Errorf("open the socket of a helper: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		l.Close()
		return nil, fmt.Errorf("open the socket of a helper: %w", err)
	}
	return l, nil
}

// Accept serves whoever connects, each in a goroutine of its own, for as long as the process lives.
func Accept(l *net.UnixListener, serve func(*net.UnixConn)) {
	for {
		conn, err := l.AcceptUnix()
		if err != nil { // no file is left, perhaps
			time.Sleep(100 * time.Millisecond)
			continue
		}
		go func() {
			defer conn.Close()
			serve(conn)
		}()
	}
}

var errForeignUser = errors.New("another user's process is at the other end")

// Peer returns whose process is at the other end, which must be root's or our own user's.
func Peer(c *net.UnixConn) (cred *unix.Ucred, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	if cerr := raw.Control(func(fd uintptr) { cred, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }); cerr != nil {
		return nil, cerr
	}
	if err == nil && cred.Uid != 0 && int(cred.Uid) != os.Geteuid() {
		err = errForeignUser
	}
	return cred, err
}

// KillPeer ends the process at the other end, also one that is frozen.
func KillPeer(c *net.UnixConn, log *slog.Logger) {
	cred, err := Peer(c)
	if err != nil {
		return
	}
	fd, err := unix.PidfdOpen(int(cred.Pid), 0)
	if err != nil {
		return // it has ended
	}
	defer unix.Close(fd)
	if broken(c) {
		return // the process may be another one by now
	}
	if err := unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0); err != nil {
		log.Warn("an earlier helper process cannot be killed", "err", err)
		return
	}
	_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(time.Second.Milliseconds()))
}

// broken reports whether nobody is at the other end any more.
func broken(c *net.UnixConn) bool {
	raw, err := c.SyscallConn()
	gone := err != nil
	if err == nil {
		_ = raw.Control(func(fd uintptr) {
			look := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
			n, err := unix.Poll(look, 0)
			gone = err != nil || n > 0
		})
	}
	return gone
}
