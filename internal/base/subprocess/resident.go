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
	// NeedsScope makes the start wait for the scope, however long systemd takes: in srrd's cgroup no device can be
	// opened. The helper must call AwaitRun. Other helpers run at once, and may get their scope later.
	NeedsScope bool
	// Stdin connects a helper that does not outlive its parent: it exits when the other end is closed. Such a helper needs no
	// Group, and then stays in its parent's cgroup without a standard error, which it would keep open if it hung.
	Stdin *os.File
}

const (
	// loadTicks is how many seconds a helper may take for its first report. It is generous, since another attempt on an
	// overloaded host would be no faster. They are counted one by one, so that a pause of the host costs only one.
	loadTicks = 60
	// runTicks is the same for the second report of a helper with NeedsScope, for which applications may be waiting.
	runTicks = 10
	// readyFile and runFile are the descriptors that the helper inherits after standard input, output and error.
	readyFile = 3
	runFile   = 4
)

// Start starts the helper, and returns when it has called Ready.
func (r *Resident) Start(ctx context.Context) error {
	l, err := r.Launch(ctx)
	if err != nil {
		return err
	}
	defer l.Close()
	return l.Run(ctx)
}

// Launched is a helper that waits in AwaitRun.
type Launched struct {
	// Unenclosed is why it has no scope yet; nil: it has one, or a cgroup of its own.
	Unenclosed error

	name       string
	process    *os.Process
	ready, run *os.File
	ended      chan struct{}
	exit       error // valid once ended is closed
	loaded     bool  // it has reported once
}

// Launch is the first half of Start, which may wait for systemd. With NeedsScope it also waits until the program is
// loaded, so that Run is quick. The caller closes the result.
func (r *Resident) Launch(ctx context.Context) (*Launched, error) {
	l, err := r.launch()
	if err != nil {
		return nil, fmt.Errorf("start the %s: %w", r.Name, err)
	}
	if r.Enclose != nil {
		l.Unenclosed = r.awaitScope(ctx, l.process)
	}
	if err = ctx.Err(); err == nil && r.NeedsScope {
		err = l.awaitReport(ctx)
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (r *Resident) launch() (*Launched, error) {
	ready, theirReady, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer theirReady.Close()
	theirRun, run, err := os.Pipe()
	if err != nil {
		ready.Close()
		return nil, err
	}
	defer theirRun.Close()
	l := &Launched{name: r.Name, ready: ready, run: run, ended: make(chan struct{})}
	cmd := withCleanEnv(exec.Command(program, r.Args...))
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	cmd.ExtraFiles, cmd.Stderr = []*os.File{theirReady}, os.Stderr
	if r.Stdin != nil {
		cmd.Stdin = r.Stdin
	}
	if r.staysWithParent() {
		cmd.Stderr = nil
	}
	if r.NeedsScope {
		cmd.ExtraFiles = append(cmd.ExtraFiles, theirRun)
	}
	if err := r.startProcess(cmd); err != nil {
		l.Close()
		return nil, err
	}
	l.process = cmd.Process
	go func() {
		l.exit = cmd.Wait()
		close(l.ended)
	}()
	return l, nil
}

func (r *Resident) staysWithParent() bool { return r.Stdin != nil && r.Group == "" }

// startProcess starts the process. Without systemd it gets a cgroup of its own at once, so that freezing srrd's cgroup
// does not freeze it.
func (r *Resident) startProcess(cmd *exec.Cmd) error {
	if r.Enclose != nil || r.staysWithParent() {
		return cgroup.Start(cmd)
	}
	mount, err := cgroup.Mount()
	if err != nil {
		return err
	}
	path := filepath.Join(mount, r.Group+"-"+cmp.Or(r.Cgroup, r.Name))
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

// Run lets the helper run, and returns when it has called Ready.
func (l *Launched) Run(ctx context.Context) error {
	_, _ = l.run.Write([]byte{0}) // it may not wait for that, or have exited
	return l.awaitReport(ctx)
}

// awaitReport waits for the byte that the helper writes in AwaitRun, and again in Ready.
func (l *Launched) awaitReport(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { l.ready.Close() })()
	ticks := loadTicks
	if l.loaded {
		ticks = runTicks
	}
	err := os.ErrDeadlineExceeded
	for tick := 0; tick < ticks && errors.Is(err, os.ErrDeadlineExceeded); tick++ {
		_ = l.ready.SetReadDeadline(time.Now().Add(time.Second))
		_, err = l.ready.Read(make([]byte, 1))
	}
	if ctx.Err() != nil {
		return ctx.Err() // it stays, for the next srrd
	}
	if err != nil { // without its socket it could not be found later
		<-l.Kill()
		return fmt.Errorf("start the %s: %w, and then %w", l.name, err, l.exit)
	}
	l.loaded = true
	return nil
}

// Kill does not wait for the helper. The channel is closed when it has exited.
func (l *Launched) Kill() <-chan struct{} {
	_ = l.process.Kill() // it may have exited
	return l.ended
}

// Close ends a helper that still waits in AwaitRun.
func (l *Launched) Close() {
	l.ready.Close()
	l.run.Close()
}

// AwaitRun returns when a helper with NeedsScope may run. After an error it has to exit.
func AwaitRun() error {
	_, _ = unix.Write(readyFile, []byte{0}) // If srrd has gone, the read below fails too.
	run := os.NewFile(runFile, "run")
	defer run.Close()
	if _, err := run.Read(make([]byte, 1)); err != nil {
		return fmt.Errorf("srrd has abandoned the start: %w", err)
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
