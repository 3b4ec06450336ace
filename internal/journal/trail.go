package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// Bounds of a Trail.
const (
	trailFor    = 366 * 24 * time.Hour
	trailBytes  = 64 << 20
	trailQueue  = 4096
	trailRepeat = time.Minute // repetitions within this time are merged into one entry with a count
)

// Trail is the audit trail of commands, kept for a year and separately from the event log. Each user has separate
// files. When space is short, the oldest file of the user with the most data is deleted, so that one user cannot evict
// another's entries. It is safe for concurrent use; Add never waits for the disk.
type Trail struct {
	dir      string
	bytes    int64 // limit for all files; a 256th of it for each
	log      *slog.Logger
	entries  chan trailEntry
	closing  chan struct{}
	finished chan struct{}
	reading  chan struct{} // held while reading the files
	long     chan struct{} // held while a long list of entries is in memory

	// The remaining fields belong to the writer's goroutine.
	userFiles map[string]*userFile // by user
	repeats   map[string]*repeat
	total     int64 // bytes of all files
	failed    bool
}

type trailEntry struct {
	user, what string
	event      Event
}

// userFile is the file to which the entries of one user go.
type userFile struct {
	file *os.File // nil: nothing was written since the last sync
	path string
	size int64
	last uint64 // sequence
	torn bool   // its end may be half a line
}

// repeat counts the duplicates of an entry since it was written.
type repeat struct {
	user  string
	since time.Time
	n     int
	last  Event
}

// OpenTrail starts the writer of the trail in dir. A full or hanging disk does not block startup: dir is created, with
// mode 0700, on the first write.
func OpenTrail(dir string, log *slog.Logger) *Trail { return openTrail(dir, trailBytes, log) }

func openTrail(dir string, size int64, log *slog.Logger) *Trail {
	t := &Trail{
		dir: dir, bytes: size, log: log, entries: make(chan trailEntry, trailQueue),
		closing: make(chan struct{}), finished: make(chan struct{}), reading: make(chan struct{}, 1), long: make(chan struct{}, 1),
		userFiles: map[string]*userFile{}, repeats: map[string]*repeat{},
	}
	if err := t.prune(0); err != nil {
		log.Warn("the command audit trail cannot be read", "err", err)
	}
	go t.run()
	return t
}

// Add records a user's command. Duplicates within a minute are merged.
func (t *Trail) Add(user, what string, e Event) {
	e.bound()
	select {
	case t.entries <- trailEntry{user, what, e}:
	default:
		t.log.Warn("the command audit trail has lost an entry: the disk does not answer")
	}
}

// Close writes what is in memory and ends the writer, or gives up when ctx ends.
func (t *Trail) Close(ctx context.Context) error {
	close(t.closing)
	select {
	case <-t.finished:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("close the command audit trail: the disk does not answer: %w", ctx.Err())
	}
}

func (t *Trail) run() {
	defer close(t.finished)
	tick := time.NewTicker(trailRepeat)
	defer tick.Stop()
	for {
		select {
		case d := <-t.entries:
			t.take(d)
			t.takeAll()
		case <-tick.C:
			t.flushRepeats()
		case <-t.closing:
			t.takeAll()
			t.flushRepeats()
			t.sync()
			return
		}
		t.sync()
	}
}

func (t *Trail) takeAll() {
	for range len(t.entries) {
		t.take(<-t.entries)
	}
}

func (t *Trail) take(d trailEntry) {
	key := d.user + "\x00" + d.what
	if r := t.repeats[key]; r != nil {
		r.n++
		r.last = d.event
		return
	}
	if len(t.repeats) >= trailQueue {
		t.flushRepeats()
	}
	t.repeats[key] = &repeat{user: d.user, since: d.event.Time, last: d.event}
	t.write(d.user, d.event)
}

// flushRepeats writes the counts of duplicates, and resets them.
func (t *Trail) flushRepeats() {
	var again []*repeat
	for _, r := range t.repeats {
		if r.n > 0 {
			again = append(again, r)
		}
	}
	slices.SortFunc(again, func(a, b *repeat) int { return a.last.Time.Compare(b.last.Time) })
	for _, r := range again {
		if r.n > 1 {
			r.last.Detail += fmt.Sprintf(" (%d times since %s)", r.n, r.since.Format(time.TimeOnly))
		}
		t.write(r.user, r.last)
	}
	clear(t.repeats)
}

func (t *Trail) write(user string, e Event) {
	if err := t.append(user, e); err != nil {
		t.fail(user, err)
	}
}

// fail drops a file whose state is unknown after an error. The entry is lost from the trail, but remains in the
// daemon's log.
func (t *Trail) fail(user string, err error) {
	_ = t.userFiles[user].flush()
	delete(t.userFiles, user)
	if !t.failed {
		t.log.Warn("the command audit trail cannot be written", "err", err)
	}
	t.failed = true
}

// sync flushes all open files.
func (t *Trail) sync() {
	for user, s := range t.userFiles {
		if s.file == nil {
			continue
		}
		switch err := s.flush(); {
		case err != nil:
			t.fail(user, err)
		case t.failed:
			t.failed = false
			t.log.Info("the trail of commands is written again")
		}
	}
}

// flush syncs and closes the file.
func (s *userFile) flush() error {
	if s == nil || s.file == nil {
		return nil
	}
	err := errors.Join(s.file.Sync(), s.file.Close())
	s.file = nil
	return err
}

func (t *Trail) append(user string, e Event) error {
	s := t.userFiles[user]
	if s == nil {
		var err error
		if s, err = t.find(user); err != nil {
			return err
		}
		t.userFiles[user] = s
	}
	// The sequence orders the entries of all users by time, and stays monotonic per user if the clock is set back.
	e.Sequence = max(uint64(max(e.Time.UnixMicro(), 0)), s.last+1)
	line := e.line()
	if s.torn {
		line = append([]byte{'\n'}, line...)
	}
	if t.total+int64(len(line)) > t.bytes {
		if err := t.prune(int64(len(line))); err != nil {
			return err
		}
	}
	if s.path == "" || s.size+int64(len(line)) > t.bytes/256 {
		if err := errors.Join(s.flush(), os.MkdirAll(t.dir, 0o700)); err != nil {
			return err
		}
		s.path, s.size = filepath.Join(t.dir, fmt.Sprintf("%s%020d%s", filesOf(user), e.Sequence, segmentSuffix)), 0
	}
	if s.file == nil {
		f, err := os.OpenFile(s.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
		if err != nil {
			return err
		}
		s.file = f
	}
	n, err := s.file.Write(line)
	t.total += int64(n)
	s.size += int64(n)
	s.last, s.torn = e.Sequence, false
	return err
}
