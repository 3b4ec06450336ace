package journal

import (
	"context"
	"fmt"
	"iter"
	"os"
)

// readChunk is how many events a reader takes from memory at once.
const readChunk = 256

// Events yields the events that q selects, oldest first, from the disk and then from memory; with q.Follow it continues
// until ctx ends. It stops after an error. A reader holds only its position and up to readChunk events, so a slow one
// is cheap: it reads from the disk the events that it missed in memory.
func (l *Log) Events(ctx context.Context, q Query) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		r := reader{log: l, q: q, next: q.After + 1}
		switch n := min(q.Limit, MaxLimit); {
		case n > 0 && q.Node == "" && q.Service == "" && q.Since.IsZero():
			// Sequences are consecutive, except for losses to a full disk, so older events need not be read.
			r.next = max(r.next, l.before(uint64(n)))
		case n > readChunk:
			if r.seekNewest(ctx, n, yield) {
				r.read(ctx, q.Follow, func(e Event, err error) bool {
					n-- // more may have happened meanwhile
					return yield(e, err) && (n > 0 || q.Follow)
				})
			}
			return
		case n > 0 && !r.newest(ctx, n, yield):
			return
		}
		r.read(ctx, q.Follow, yield)
	}
}

type reader struct {
	log  *Log
	q    Query
	next uint64 // sequence of the next event to look at
}

// seekNewest moves to the first of the last n past events, and reports whether to continue. They are read twice,
// because buffering them would take megabytes per slow reader.
func (r *reader) seekNewest(ctx context.Context, n int, yield func(Event, error) bool) (ok bool) {
	var last []uint64
	ok = true
	r.read(ctx, false, func(e Event, err error) bool {
		ok = err == nil
		if !ok {
			yield(Event{}, err)
		}
		last = append(last[max(0, len(last)+1-n):], e.Sequence)
		return ok
	})
	if len(last) > 0 {
		r.next = last[0]
	}
	return ok
}

// newest yields the last n events of the past, and reports whether to go on.
func (r *reader) newest(ctx context.Context, n int, yield func(Event, error) bool) bool {
	kept := make([]Event, 0, n)
	seen := 0
	failed := false
	r.read(ctx, false, func(e Event, err error) bool {
		switch {
		case err != nil:
			failed = true
			yield(Event{}, err)
			return false
		case len(kept) < n:
			kept = append(kept, e)
		default:
			kept[seen%n] = e
		}
		seen++
		return true
	})
	for i := range kept {
		if failed || !yield(kept[(seen+i)%len(kept)], nil) {
			return false
		}
	}
	return !failed && r.q.Follow
}

func (r *reader) read(ctx context.Context, follow bool, yield func(Event, error) bool) {
	for ctx.Err() == nil {
		events, begins, arrived := r.log.inMemory(r.next, readChunk)
		switch {
		case r.next < begins:
			if !r.fromDisk(ctx, begins, yield) {
				return
			}
			r.next = max(r.next, begins)
		case len(events) > 0:
			for _, e := range events {
				r.next = e.Sequence + 1
				if r.q.matches(&e) && !yield(e, nil) {
					return
				}
			}
		case !follow:
			return
		default:
			select {
			case <-ctx.Done():
			case <-arrived:
			}
		}
	}
}

// fromDisk yields the events in the files with a sequence below end.
func (r *reader) fromDisk(ctx context.Context, end uint64, yield func(Event, error) bool) bool {
	list, err := segments(r.log.dir)
	if err != nil {
		yield(Event{}, fmt.Errorf("read the event log: %w", err))
		return false
	}
	for i, s := range list {
		older := i+1 < len(list) && list[i+1].first <= r.next
		if s.first >= end || older || r.beforeSince(s.path) {
			continue
		}
		if !r.log.acquireReader(ctx) {
			return false
		}
		stopped := false
		_, more, err := readSegment(s.path, r.next-1, func(e Event) bool {
			if e.Sequence >= end || ctx.Err() != nil {
				return false
			}
			r.next = e.Sequence + 1
			if !r.q.matches(&e) {
				return true
			}
			<-r.log.readers // the consumer may be slow
			stopped = !yield(e, nil)
			r.log.readers <- struct{}{}
			return !stopped
		})
		<-r.log.readers
		switch {
		case err != nil:
			yield(Event{}, fmt.Errorf("read the event log: %w", err))
			return false
		case stopped || ctx.Err() != nil:
			return false
		case !more:
			return true
		}
	}
	return true
}

// acquireReader waits for a file reader slot. It returns false if ctx ends first.
func (l *Log) acquireReader(ctx context.Context) bool {
	select {
	case l.readers <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// beforeSince reports whether a file was last written before Query.Since.
func (r *reader) beforeSince(path string) bool {
	if r.q.Since.IsZero() {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.ModTime().Before(r.q.Since)
}
