package server

import (
	"errors"
	"math/rand/v2"
	"time"

	"srr/internal/mirror"
)

// ReadAt implements nbd.Disk.
func (f *Volume) ReadAt(p []byte, off int64) (int, error) {
	for done := 0; done < len(p); done += maxData {
		if err := f.read(p[done:min(len(p), done+maxData)], off+int64(done)); err != nil {
			return done, err
		}
	}
	return len(p), nil
}

// read reads at most maxData bytes. A range that the local replica cannot read is repaired from another replica. If
// that fails too, the local replica is evicted in favour of the others.
func (f *Volume) read(p []byte, off int64) error {
	err := f.readLocal(p, off)
	if err != nil && !errors.Is(err, errAbandoned) {
		err = f.reread(p, off)
	}
	if err != nil && f.abandoned.Err() != nil {
		return f.readRemote(p, off)
	}
	return err
}

// reread repairs a range and reads it again. If that fails, the range stays dirty, so that the next resync of this
// replica rewrites it.
func (f *Volume) reread(p []byte, off int64) error {
	length := int64(len(p))
	_ = wait([]*ioRequest{f.submit(nil, func(h *mirror.Primary, now time.Duration, id uint64) { h.Repair(now, id, off, length) })})
	err := f.readLocal(p, off) // shows whether the repair succeeded
	if err != nil && !errors.Is(err, errAbandoned) {
		f.with(func(h *mirror.Primary, now time.Duration) {
			if h.Ended() == nil {
				f.io.Go(func() { _ = f.local.disk.Mark(off, length) }) // the device may be dead
			}
			h.ReadFailed(now, err)
		})
	}
	return err
}

const (
	// maxRefusals is how often all sources must have refused a read before it fails. A mirror process that is being
	// replaced refuses for a moment.
	maxRefusals = 5
	// maxFetches is few enough that each completes in time on a slow link, and that their handshakes displace no other.
	maxFetches = 8
	// maxFetchTime limits the doubling of their timeout.
	maxFetchTime = 2 * time.Minute
)

// readRemote reads from the other replicas. Like a write, it waits while none responds.
func (f *Volume) readRemote(p []byte, off int64) error {
	f.fetching <- struct{}{}
	defer func() { <-f.fetching }()
	timeout := f.settings().ReplicaTimeout()
	for round, refusals := 0, 0; ; round++ {
		refused, err := f.fetchFromAny(p, off, timeout)
		timeout = min(2*timeout, maxFetchTime)
		switch {
		case f.isOver(): // another primary may have written the range meanwhile
			return errEnded
		case err == nil:
			return nil
		case refused:
			refusals++
		}
		if refusals == maxRefusals {
			return err
		}
		if round == 0 {
			defer f.readWaits()()
		}
		time.Sleep(retryDelay)
	}
}

// fetchFromAny tries each source once, in a random order. refused: there are sources, and all have responded with an error.
func (f *Volume) fetchFromAny(p []byte, off int64, timeout time.Duration) (refused bool, err error) {
	var sources []string
	f.with(func(h *mirror.Primary, _ time.Duration) {
		if h.Ended() == nil {
			sources = h.ReadSources()
		}
	})
	rand.Shuffle(len(sources), func(i, k int) { sources[i], sources[k] = sources[k], sources[i] })
	refused, err = len(sources) > 0, errors.New("no up-to-date replica is connected")
	for _, node := range sources {
		if err = f.fetchWithin(timeout, node, p, off, false); err == nil {
			return false, nil
		}
		refused = refused && errors.As(err, new(refusedFetch))
	}
	return refused, err
}
