package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/agent/process"
	"srr/internal/api/apiserver"
	"srr/internal/base/safepath"
)

const (
	// predecessorWait is how long a predecessor may take to exit after it was killed.
	predecessorWait = 5 * time.Second
	// frozenFor is how long it must be frozen before it is killed.
	frozenFor  = 4 * time.Second
	frozenPoll = 50 * time.Millisecond
)

// listen binds the API socket. If a frozen srrd holds it, the process in the pid file is killed, but only if its start
// time matches and it runs the same executable.
func listen(ctx context.Context, bind func(path string) (net.Listener, error), socket, pidFile string, log *slog.Logger) (net.Listener, error) {
	l, err := bind(socket)
	if errors.Is(err, apiserver.ErrInUse) {
		if err := endFrozen(ctx, pidFile, log); err != nil {
			return nil, fmt.Errorf("listen on %s: %w: %w", socket, apiserver.ErrInUse, err)
		}
		for start := time.Now(); errors.Is(err, apiserver.ErrInUse) && time.Since(start) < predecessorWait; {
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-time.After(20 * time.Millisecond):
			}
			l, err = bind(socket)
		}
	}
	if err != nil {
		return nil, err
	}
	if err := recordPID(pidFile); err != nil {
		// The disk may be full. Running matters more than being killable when frozen.
		log.Warn("the next srrd will not be able to identify this process", "err", err)
	}
	return l, nil
}

// ownDirectories creates the daemon's directories, and refuses any that another user could write to: a symlink there
// could redirect root's writes.
func ownDirectories(dirs ...string) error {
	for _, dir := range dirs {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := safepath.Directory(dir); err != nil {
			return err
		}
	}
	return nil
}

// recordPID records the process that holds the socket. The pid file has only the PID, for scripts that run `kill $(cat
// srrd.pid)`. The start time in a second file protects against PID reuse.
func recordPID(path string) error {
	start, err := process.StartTime(os.Getpid())
	if err != nil {
		return err
	}
	if err := replace(startFile(path), start); err != nil {
		return fmt.Errorf("record the start time: %w", err)
	}
	if err := replace(path, uint64(os.Getpid())); err != nil {
		return fmt.Errorf("record the process ID: %w", err)
	}
	return nil
}

// startFile returns the path of the file with the start time.
func startFile(pidFile string) string { return pidFile + ".start" }

func replace(path string, number uint64) error {
	tmp := path + ".new"
	os.Remove(tmp)
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL|unix.O_NOFOLLOW, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, number)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(tmp, path)
}

// readPID reads the files of recordPID, or the format of earlier versions, which has both numbers in one file.
func readPID(path string) (pid int, start uint64, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, 0, err
	}
	if n, _ := fmt.Sscan(string(b), &pid, &start); n == 1 {
		beside, err := os.ReadFile(startFile(path))
		if err != nil {
			return 0, 0, err
		}
		_, _ = fmt.Sscan(string(beside), &start)
	}
	if pid < 2 || start == 0 {
		return 0, 0, fmt.Errorf("read %s: no process ID", path)
	}
	return pid, start, nil
}

// endFrozen kills a predecessor that stays frozen. A running one is left alone.
func endFrozen(ctx context.Context, pidFile string, log *slog.Logger) error {
	pid, start, err := readPID(pidFile)
	if err != nil {
		return err
	}
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil // it has just exited
	}
	defer unix.Close(fd)
	if !process.Lives(pid, start) {
		return nil
	}
	proc := fmt.Sprintf("/proc/%d", pid)
	mine, _ := os.Readlink("/proc/self/exe")
	its, err := os.Readlink(proc + "/exe")
	if err != nil || strings.TrimSuffix(its, " (deleted)") != strings.TrimSuffix(mine, " (deleted)") {
		return fmt.Errorf("process %d does not run %s", pid, mine)
	}
	alive := fmt.Errorf("process %d is alive", pid)
	if !frozen(proc) {
		return alive
	}
	log.Warn("another srrd holds the socket and is frozen; it will be killed unless it resumes", "from", pid, "after", frozenFor)
	switch {
	case staysFrozen(ctx, func() bool { return frozen(proc) }):
		log.Warn("killing a frozen earlier srrd", "from", pid)
		return unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0)
	case ctx.Err() != nil:
		return ctx.Err()
	case awaitExit(fd):
		return nil
	}
	return alive
}

// staysFrozen polls for frozenFor, because a single sample proves nothing.
func staysFrozen(ctx context.Context, frozen func() bool) bool {
	for start := time.Now(); time.Since(start) < frozenFor; {
		if !frozen() {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(frozenPoll):
		}
	}
	return frozen()
}

// frozen reports whether all threads of the process with this /proc directory are stopped or in uninterruptible sleep.
// One thread that is blocked on a hung disk does not keep the others from serving.
func frozen(proc string) bool {
	threads, _ := filepath.Glob(proc + "/task/*/stat")
	seen := false
	for _, path := range threads {
		b, err := os.ReadFile(path)
		if err != nil {
			continue // the thread has exited
		}
		_, rest, ok := strings.Cut(string(b), ") ")
		if !ok || rest == "" || !strings.ContainsRune("TtD", rune(rest[0])) {
			return false
		}
		seen = true
	}
	return seen
}

// awaitExit reports whether the process of a pidfd exits within a second. A killed process runs briefly before it
// exits.
func awaitExit(fd int) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 1000)
		if !errors.Is(err, unix.EINTR) {
			return err == nil && n > 0
		}
	}
}
