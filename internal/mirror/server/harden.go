package server

import (
	"log/slog"
	"os"
	"runtime/debug"
	"syscall"

	"golang.org/x/sys/unix"

	"srr/internal/base/memlock"
)

// harden keeps the process alive when memory runs out. The host's writeback to the disk depends on it: if it were
// killed, or needed memory that only writeback can free, the host would deadlock.
func harden(log *slog.Logger) {
	debug.SetGCPercent(50) // the heap is mostly buffers and bitmaps, which are cheap to mark
	protect := func(what string, do func() error) {
		if err := do(); err != nil {
			log.Warn("the mirror process runs without a protection that this host does not permit", "what", what, "err", err)
		}
	}
	protect("exemption from the OOM killer", func() error { return os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0) })
	protect("memory allocation without waiting for writeback", becomeFlusher)
	// It may read from the disk for seconds, while applications wait for this process. It comes last because
	// becomeFlusher waits for all threads.
	go protect("locked memory", memlock.Lock)
}

// becomeFlusher sets a per-thread flag that new threads inherit (prctl(2), since Linux 5.6). Go can set it on all
// threads only without cgo, which is how `make build` builds.
func becomeFlusher() error {
	if _, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
