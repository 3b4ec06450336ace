package journal

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// filesOf returns the prefix of a user's file names. It is a hash, so any user name is safe.
func filesOf(user string) string {
	sum := sha256.Sum256([]byte(user))
	return fmt.Sprintf("%x-", sum[:8])
}

// find continues the newest file of a user.
func (t *Trail) find(user string) (*userFile, error) {
	files, err := t.files()
	if err != nil {
		return nil, err
	}
	s := &userFile{}
	for _, f := range files {
		if f.user == filesOf(user) {
			s.path, s.size, s.torn = f.path, f.size, f.size > 0
		}
	}
	if s.path != "" {
		_, _, err = readSegment(s.path, 0, func(e Event) bool { s.last = e.Sequence; return true })
	}
	return s, err
}

type trailPart struct {
	path, user string
	size       int64
	written    time.Time
}

// files lists those of all users, for each user the oldest first.
func (t *Trail) files() ([]trailPart, error) {
	entries, err := os.ReadDir(t.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var list []trailPart
	for _, e := range entries {
		user, _, found := strings.Cut(e.Name(), "-")
		info, err := e.Info()
		if found && err == nil && info.Mode().IsRegular() && strings.HasSuffix(e.Name(), segmentSuffix) {
			list = append(list, trailPart{filepath.Join(t.dir, e.Name()), user + "-", info.Size(), info.ModTime()})
		}
	}
	return list, nil
}

// prune deletes files older than a year and then, until n more bytes fit, the oldest file of the user with the most
// data.
func (t *Trail) prune(n int64) error {
	files, err := t.files()
	if err != nil {
		return err
	}
	t.total = 0
	has := map[string]int64{}
	for _, f := range files {
		t.total += f.size
		has[f.user] += f.size
	}
	for len(files) > 0 {
		i := slices.IndexFunc(files, func(f trailPart) bool { return time.Since(f.written) > trailFor })
		if i < 0 && t.total+n <= t.bytes {
			return nil
		}
		if i < 0 {
			most := slices.MaxFunc(files, func(a, b trailPart) int { return cmp.Compare(has[a.user], has[b.user]) })
			i = slices.IndexFunc(files, func(f trailPart) bool { return f.user == most.user })
		}
		gone := files[i]
		if err := os.Remove(gone.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		t.total -= gone.size
		has[gone.user] -= gone.size
		files = slices.Delete(files, i, i+1)
		for _, s := range t.userFiles {
			if s.path == gone.path {
				_ = s.flush()
				s.path, s.size = "", 0
			}
		}
	}
	return nil
}

// Events yields the result of Commands to a possibly slow reader. A long list takes megabytes, so only one is held at a
// time; short ones do not wait for it.
func (t *Trail) Events(ctx context.Context, q Query, by string) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		if q.Limit == 0 || q.Limit > readChunk {
			select {
			case t.long <- struct{}{}:
				defer func() { <-t.long }()
			case <-ctx.Done():
				yield(Event{}, ctx.Err())
				return
			}
		}
		list, err := t.Commands(ctx, q, by)
		if err != nil {
			yield(Event{}, err)
		}
		for _, e := range list {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// Commands returns the newest entries that q selects, at most MaxLimit, oldest first. If by is set, only that user's
// are returned, including commands run through sudo. File access is serialized.
func (t *Trail) Commands(ctx context.Context, q Query, by string) ([]Event, error) {
	select {
	case t.reading <- struct{}{}:
		defer func() { <-t.reading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	files, err := t.files()
	if err != nil {
		return nil, fmt.Errorf("read the command audit trail: %w", err)
	}
	limit := MaxLimit
	if q.Limit > 0 {
		limit = min(q.Limit, MaxLimit)
	}
	var found []Event
	newest := func() {
		slices.SortStableFunc(found, func(a, b Event) int { return cmp.Compare(a.Sequence, b.Sequence) })
		found = found[max(0, len(found)-limit):]
	}
	for _, f := range files {
		if !q.Since.IsZero() && f.written.Before(q.Since) {
			continue
		}
		_, _, err := readSegment(f.path, q.After, func(e Event) bool {
			if q.matches(&e) && (by == "" || strings.HasPrefix(e.Detail, by+" ")) {
				found = append(found, e)
			}
			if len(found) >= limit+readChunk {
				newest()
			}
			return ctx.Err() == nil
		})
		if err := errors.Join(err, ctx.Err()); err != nil {
			return nil, fmt.Errorf("read the command audit trail: %w", err)
		}
	}
	newest()
	return found, nil
}
