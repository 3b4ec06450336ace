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
	trimEvery = time.Minute            // how often outputs are cut, whatever happens
	trimLook  = 250 * time.Millisecond // how often it is looked whether one grows fast
)

// cutting is held while an output is cut: two who cut at once would leave nothing.
var cutting sync.Mutex

// TrimWhile cuts what services print, until ctx ends. RunDir is in memory as a rule, and a
// service that prints 30 MB a second fills it before a minute is over; a full one keeps
// services and srrd from starting. How much room is left is one question for all of them.
func (h *Host) TrimWhile(ctx context.Context) {
	var last time.Time
	var room uint64 // after the last cut, or more
	for {
		if now := roomIn(h.RunDir); now+maxOutput < room || time.Since(last) > trimEvery {
			h.Trim()
			last, room = time.Now(), roomIn(h.RunDir)
		} else {
			room = max(room, now)
		}
		look := trimLook
		if !h.prints.Load() {
			look = time.Second // then srrd is awake anyway
		}
		select {
		case <-clock.Next(look):
		case <-ctx.Done():
			return
		}
	}
}

// roomIn is how many bytes can still be written there.
func roomIn(dir string) uint64 {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil {
		return 0
	}
	return st.Bavail * uint64(st.Bsize)
}

// Trim cuts the outputs that have grown too long.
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
		for fd := 1; fd <= 2; fd++ { // somebody may have deleted the file: the service writes on
			h.trimDeleted(fmt.Sprintf("/proc/%d/fd/%d", pid, fd))
		}
	}
}

// trimDeleted cuts what a descriptor in /proc stands for, if that is a deleted output. The file is
// held before it is judged: the service could put in its place any that it may only read.
func (h *Host) trimDeleted(descriptor string) {
	if to, _ := os.Readlink(descriptor); !strings.HasSuffix(to, " (deleted)") {
		return // and no disk is asked that may hang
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
	cutting.Lock()
	defer cutting.Unlock()
	info, err := f.Stat()
	if err != nil || info.Size() <= limit {
		return
	}
	keep := readTail(f, info.Size())
	if f.Truncate(0) == nil {
		_, _ = f.Write(keep)
	}
}
