package enforcer

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/memlock"
)

// maxRun is how long a thread may use the CPU without blocking. An enforcer that exceeds it is broken, and is killed
// before it starves the host; srrd starts another one.
const maxRun = 3 * time.Second

// harden keeps the enforcer running on an overloaded host. A measure that the host does not permit, as in some
// containers, is logged and skipped.
func harden(log *slog.Logger) {
	// Signals for srrd or its terminal are not meant for the enforcer, and a closed log pipe must not end it.
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	runtime.GOMAXPROCS(1) // never use more than one CPU
	steps := []struct {
		what string
		do   func() error
	}{
		{"exemption from the OOM killer", func() error { return os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0) }},
		{"memory locking", memlock.Lock},
		{"real-time CPU limit", func() error {
			limit := uint64(maxRun.Microseconds())
			return unix.Setrlimit(unix.RLIMIT_RTTIME, &unix.Rlimit{Cur: limit, Max: limit})
		}},
		{"elevated scheduling priority", prioritize},
	}
	for _, s := range steps {
		if err := s.do(); err != nil {
			log.Warn("the enforcer runs without protections that this host does not permit", "what", s.what, "err", err)
		}
	}
}

// prioritize gives all threads the lowest real-time priority (sched(7)); later threads inherit it. The kernel reserves
// 5 % of the CPU for other processes.
func prioritize() error {
	for {
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return fmt.Errorf("list the threads: %w", err)
		}
		changed := false
		for _, t := range threads {
			id, _ := strconv.Atoi(t.Name())
			attr, err := unix.SchedGetAttr(id, 0)
			if err == nil && attr.Policy != unix.SCHED_RR {
				changed = true
				err = unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}, 0)
			}
			if err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
		}
		if !changed {
			return nil
		}
	}
}
