package process

import (
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"srr/internal/base/clock"
)

const (
	// successorWait is how long a new main process may take to write the pid file, when
	// the old one has ended and the file does not name it any more.
	successorWait = 5 * time.Second
	// Polling for a main process backs off exponentially between these bounds.
	pidFilePoll    = 50 * time.Millisecond
	maxPidFilePoll = 5 * time.Second
)

// mainEnds blocks until the service's main process has ended and no other has taken
// its place; it returns its ID, and 0 when ctx ends.
//
// A PID file can be stale. A daemon may write it long after its start, and until then an old one is there; and a new
// main process takes over from the old one (haproxy -sf, the upgrade of nginx, unicorn). So a death is reported only
// for a process that was seen alive, and only after rereading the file.
func (s *Service) mainEnds(ctx context.Context) int {
	main, _ := s.notedMain() // nil until one was seen
	ended, wait := time.Now(), pidFilePoll
	for ctx.Err() == nil {
		s.reclaim() // an operator may have reloaded it by hand
		named := s.namedMain()
		if named > 0 && s.Group().Contains(named) {
			main = &Main{PID: named}
			_ = s.noteMain(main)
		}
		switch {
		case main == nil:
		case main.Alive():
			if err := main.Wait(ctx); err != nil {
				<-ctx.Done() // a failure to watch is not a death
				return 0
			}
			ended, wait = time.Now(), pidFilePoll
			continue
		case named == main.PID, time.Since(ended) > successorWait:
			return main.PID
		}
		select {
		case <-time.After(wait):
			wait = min(2*wait, maxPidFilePoll)
		case <-ctx.Done():
		}
	}
	return 0
}

// awaitPidFile returns when the pid file is not being written. haproxy -sf empties it, and ends the old
// process, before it knows its own ID. A service that has died leaves the file as it was, or removes it.
func (s *Service) awaitPidFile(ctx context.Context) {
	_, info := s.readPidFile()
	if info == nil || info.Size() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, min(successorWait, successorWait-time.Since(info.ModTime())))
	defer cancel()
	for range clock.Every(ctx, pidFilePoll) {
		if s.namedMain() != 0 {
			return
		}
	}
}

// namedMain reads the PID in the first line of the PID file; 0: there is none. The service controls the file, so only a
// process in the service's cgroup is trusted.
func (s *Service) namedMain() int {
	pid, _ := s.readPidFile()
	return pid
}

// readPidFile also returns the file that was read: its path may lead to another one by now.
func (s *Service) readPidFile() (int, os.FileInfo) {
	b, info, err := readUntrusted(s.pidFile, 32)
	if err != nil {
		return 0, nil
	}
	line, _, _ := strings.Cut(string(b), "\n") // PostgreSQL writes more lines
	pid, _ := strconv.Atoi(strings.TrimSpace(line))
	return max(pid, 0), info
}
