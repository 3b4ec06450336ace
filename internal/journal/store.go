package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/base/atomicfile"
)

// ErrInUse is wrapped by Open when another process holds the directory.
var ErrInUse = errors.New("another srrd uses this directory")

// State is the content that Open has read.
type State struct {
	Values map[string]json.RawMessage // never nil
	// Damaged counts unreadable batches. A crash never causes any: the file was corrupted or edited, an old value may
	// have reappeared, and the caller should trust only values that it can verify. The file is kept beside the new one,
	// with the suffix ".damaged".
	Damaged int
	// Torn means that the last batch is incomplete. That is normal after a crash; the batch was never acknowledged.
	Torn bool
}

// Store is a map from key to JSON value that survives crashes. It is safe for
// concurrent use; no method but Close waits for the disk.
type Store struct {
	path      string
	spillPath string // "": none
	disk      Disk
	lock      *os.File
	log       *slog.Logger

	mu      sync.Mutex
	values  map[string]json.RawMessage // all values, including those not yet durable
	dirty   map[string]json.RawMessage // not yet handed to the disk; nil value: deleted
	pending *generation                // of dirty
	newest  *generation                // pending, or taken by the writer, or durable
	status  Status
	closing bool

	wake      chan struct{} // to the writer
	notify    chan struct{}
	closeSoon chan struct{} // closed by Close
	finished  chan struct{} // closed when the writer has ended
	writer    writer        // owned by the writer's goroutine
}

// generation is the set of batches Put since the writer last took one.
type generation struct {
	durable chan struct{}
	since   time.Time
}

// Status is the health of a Store.
type Status struct {
	// Err is why the last attempt to write failed; nil after a success.
	Err error
	// PendingSince is the time of the oldest write that is not durable yet; zero: there is none. If it is old and Err
	// is nil, the disk hangs.
	PendingSince time.Time
	Failures     uint64 // attempts that failed, since Open
	Bytes        int64  // of the file
}

// fileName of the state within its directory.
const fileName = "state.jsonl"

// Lock keeps other processes from opening the state in dir, until the file is closed.
func Lock(dir string) (*os.File, error) { return atomicfile.Lock(filepath.Join(dir, "lock"), ErrInUse) }

// Open reads the state in dir, which it makes with mode 0700 if need be, and
// starts the writer. It syncs what it finds: a process that was killed between write and
// fsync left data that can be read but would not survive a power cut. If that fails, the
// state is rewritten, and no Put is durable before. Open may hang as long as the disk does.
func Open(dir string, log *slog.Logger, d Disk) (*Store, State, error) {
	return OpenWithSpill(dir, "", log, d)
}

// OpenWithSpill is like Open. While the state cannot be written, the Store keeps it in the file spillPath, which should
// be on another file system. The State may therefore have values that were never durable.
func OpenWithSpill(dir, spillPath string, log *slog.Logger, d Disk) (*Store, State, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, State{}, fmt.Errorf("open the state: %w", err)
	}
	lock, err := Lock(dir)
	if err != nil {
		return nil, State{}, fmt.Errorf("open the state in %s: %w", dir, err)
	}
	path := filepath.Join(dir, fileName)
	found, err := readState(path)
	if err != nil {
		lock.Close()
		return nil, State{}, fmt.Errorf("open the state: %w", err)
	}
	s := &Store{
		path: path, spillPath: spillPath, disk: d, lock: lock, log: log,
		wake:      make(chan struct{}, 1),
		notify:    make(chan struct{}, 1),
		closeSoon: make(chan struct{}),
		finished:  make(chan struct{}),
		newest:    &generation{durable: make(chan struct{})},
	}
	close(s.newest.durable)
	s.writer = writer{store: s, size: found.size, lines: found.lines, whole: found.size == 0 || found.Torn || found.Damaged > 0, keepOld: found.Damaged > 0}
	s.status.Bytes = found.size
	if spilled := s.readSpill(); spilled != nil {
		log.Warn("continuing from a state that the last process could not write", "path", spillPath)
		found.Values = spilled
		s.writer.hasSpilled = true
	}
	s.values = maps.Clone(found.Values)
	err = syncFound(d, path, found.size > 0)
	if err != nil {
		log.Warn("the state cannot be synced; rewriting the file", "path", path, "err", err)
	}
	if err != nil || s.writer.hasSpilled {
		s.writer.whole = true
		s.begin()
		signal(s.wake)
	}
	go s.writer.run()
	return s, found.State, nil
}

// syncFound makes the file durable, if it exists, and the directory entries that lead to it.
func syncFound(d Disk, path string, exists bool) error {
	dir := filepath.Dir(path)
	_ = atomicfile.SyncDir(filepath.Dir(dir)) // it matters only for a new directory, and may be unreadable
	if !exists {
		return nil
	}
	f, err := d.Append(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), atomicfile.SyncDir(dir))
}

// Put sets the keys of batch; a nil value (or JSON's null) deletes its key. Values must be
// valid JSON, and must not be changed afterwards. The batch becomes durable as
// a whole or not at all. The channel is closed when it is durable (for an empty batch:
// when all before it is), never if the disk never recovers. Several batches that come
// while the disk is busy are written together.
func (s *Store) Put(batch map[string]json.RawMessage) <-chan struct{} {
	for k, v := range batch {
		if v != nil && !json.Valid(v) {
			panic(fmt.Sprintf("journal: value of %q is not JSON", k))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return make(chan struct{}) // too late: never durable
	}
	if len(batch) == 0 {
		return s.newest.durable
	}
	if s.pending == nil {
		s.begin()
	}
	for k, v := range batch {
		s.dirty[k] = v
		if v == nil || string(v) == "null" {
			delete(s.values, k)
		} else {
			s.values[k] = v
		}
	}
	signal(s.wake)
	return s.pending.durable
}

// begin opens a generation.
func (s *Store) begin() {
	s.pending, s.dirty = &generation{durable: make(chan struct{}), since: time.Now()}, map[string]json.RawMessage{}
	s.newest = s.pending
	if s.status.PendingSince.IsZero() {
		s.status.PendingSince = s.pending.since
	}
}

func (s *Store) cloneValues() map[string]json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.values)
}

// Status returns the health of the store.
func (s *Store) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// Notify receives after a batch has become durable and when Err changes;
// signals are merged. It is for one reader.
func (s *Store) Notify() <-chan struct{} { return s.notify }

// Close makes one attempt to write pending batches and stops the writer. If ctx ends first, it returns an error, and
// they are lost when the process exits.
func (s *Store) Close(ctx context.Context) error {
	s.mu.Lock()
	if !s.closing {
		s.closing = true
		close(s.closeSoon)
	}
	s.mu.Unlock()
	signal(s.wake)
	select {
	case <-s.finished:
	case <-ctx.Done():
		return fmt.Errorf("close the state: the disk does not answer: %w", ctx.Err())
	}
	s.lock.Close()
	return s.Status().Err
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
