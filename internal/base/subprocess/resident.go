package subprocess

import (
	"cmp"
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

// Resident is a helper process that outlives srrd. The next srrd finds it by its socket.
type Resident struct {
	Name    string   // for messages, such as "enforcer"
	Cgroup  string   // suffix of the name of its cgroup or scope; Name if empty
	Purpose string   // description of its systemd scope
	Group   string   // srrd's cgroup or slice, after which the helper's is named
	Args    []string // of its command
	Log     *slog.Logger
	// Enclose puts a process into a systemd scope; nil if process 1 is not systemd.
	Enclose func(ctx context.Context, pid int, scope, description string) error
}

const (
	// startTime is how long a helper may take to become reachable on a busy host.
	startTime = 10 * time.Second
	// scopeTime is how long systemd may take to give it a control group.
	scopeTime = 3 * time.Second
	// readyFile is the descriptor that the helper inherits after standard input, output and error.
	readyFile = 3
)

// Start starts the helper, and returns when it has called Ready.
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
	if err != nil { // without its socket it could not be found later
		_ = cmd.Process.Kill()
		return fmt.Errorf("start the %s: %w, and then %w", r.Name, err, <-ended)
	}
	return nil
}

// launch starts the process in a cgroup of its own, so that freezing srrd's cgroup does not freeze it.
func (r *Resident) launch(ctx context.Context, cmd *exec.Cmd) error {
	suffix := cmp.Or(r.Cgroup, r.Name)
	if r.Enclose == nil {
		mount, err := cgroup.Mount()
		if err != nil {
			return err
		}
		path := filepath.Join(mount, r.Group+"-"+suffix)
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
	scope := fmt.Sprintf("%s_%s-%d.scope", r.Group, suffix, cmd.Process.Pid) // two of them while one replaces the other
	if err := r.Enclose(ctx, cmd.Process.Pid, scope, "SRR: "+r.Purpose); err != nil {
		r.Log.Warn("a helper stays in srrd's control group, and would be frozen with it", "what", r.Name, "err", err)
	}
	return nil
}

// Ready notifies the parent process that this helper is reachable.
func Ready(log *slog.Logger) {
	ready := os.NewFile(readyFile, "ready")
	_, err := ready.Write([]byte{0})
	ready.Close()
	if err != nil {
		log.Debug("the process that started this helper has exited", "err", err)
	}
}

// Listen opens the socket of a helper, replacing that of a previous one.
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

// Accept serves each connection in its own goroutine, for as long as the process lives.
func Accept(l *net.UnixListener, serve func(*net.UnixConn)) {
	for {
		conn, err := l.AcceptUnix()
		if err != nil { // perhaps out of file descriptors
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

// Peer returns the credentials of the process at the other end, which must run as root or as this process's user.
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

// KillPeer kills the process at the other end, even if it is frozen.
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
		return // the PID may have been reused
	}
	if err := unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0); err != nil {
		log.Warn("an earlier helper process cannot be killed", "err", err)
		return
	}
	_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(time.Second.Milliseconds()))
}

// broken reports whether the other end has closed the connection.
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
