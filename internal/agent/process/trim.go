package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
)

const (
	trimEvery = time.Minute            // how often outputs are trimmed in any case
	trimPoll  = 250 * time.Millisecond // how often free space is polled, to detect fast growth
)

// trimMu is held while an output is trimmed: two concurrent trims would leave nothing.
var trimMu sync.Mutex

// TrimWhile trims the outputs of services until ctx ends. RunDir is usually in memory, and a service that prints 30 MB
// a second fills it within a minute, which keeps services and srrd from starting. One query of the free space covers
// all services.
func (h *Host) TrimWhile(ctx context.Context) {
	var last time.Time
	var free uint64 // the maximum since the last trim
	for {
		if now := freeSpace(h.RunDir); now+maxOutput < free || time.Since(last) > trimEvery {
			h.Trim()
			last, free = time.Now(), freeSpace(h.RunDir)
		} else {
			free = max(free, now)
		}
		interval := trimPoll
		if !h.prints.Load() {
			interval = time.Second // srrd wakes up at that rate anyway
		}
		select {
		case <-clock.Next(interval):
		case <-ctx.Done():
			return
		}
	}
}

// freeSpace returns the bytes available in dir.
func freeSpace(dir string) uint64 {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil {
		return 0
	}
	return st.Bavail * uint64(st.Bsize)
}

// Trim trims the outputs that have grown too long.
func (h *Host) Trim() {
	for _, stream := range []string{"out", "err"} {
		paths, _ := filepath.Glob(filepath.Join(h.RunDir, "*", "*."+stream))
		for _, path := range paths {
			trim(path, unix.O_NOFOLLOW)
		}
	}
	if h.Groups == nil {
		return
	}
	for _, pid := range h.Groups.Group("").Processes() {
		for fd := 1; fd <= 2; fd++ { // the service keeps writing to a file that was deleted
			h.trimDeleted(fmt.Sprintf("/proc/%d/fd/%d", pid, fd))
		}
	}
}

// trimDeleted trims the file behind a descriptor in /proc if it is a deleted output. The file is pinned before it is
// checked: the service could otherwise swap in a file that it may only read.
func (h *Host) trimDeleted(descriptor string) {
	if to, _ := os.Readlink(descriptor); !strings.HasSuffix(to, " (deleted)") {
		return // without accessing a disk that may hang
	}
	fd, err := unix.Open(descriptor, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	path := fmt.Sprintf("/proc/self/fd/%d", fd)
	var st unix.Stat_t
	if to, _ := os.Readlink(path); strings.HasPrefix(to, h.RunDir+"/") && unix.Fstat(fd, &st) == nil && st.Nlink == 0 {
		trim(path, 0)
	}
}

func trim(path string, flags int) {
	info, err := os.Stat(path)
	if err != nil || info.Size() <= maxOutput || !info.Mode().IsRegular() {
		return
	}
	if f, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND|flags, 0); err == nil {
		trimFile(f, maxOutput)
		_ = f.Close()
	}
}

// trimFile leaves the end of an output that has grown beyond the limit.
func trimFile(f *os.File, limit int64) {
	trimMu.Lock()
	defer trimMu.Unlock()
	info, err := f.Stat()
	if err != nil || info.Size() <= limit {
		return
	}
	keep := readTail(f, info.Size())
	if f.Truncate(0) == nil {
		_, _ = f.Write(keep)
	}
}
