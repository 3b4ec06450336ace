package server

import (
	"errors"
	"fmt"
	"net"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// The primary's I/O to its own replica. A device can hang for ever, and no system call to it can be
// interrupted. So each runs in a goroutine with a buffer of its own, which the Front can leave behind:
// programs get their errors, the disk is released, and another node takes over.

// closeTime is how long Close waits for the device.
const closeTime = time.Second

// errReplaced: a salvage has begun during a read, and may replace what that has found.
var errReplaced = errors.New("a block was salvaged meanwhile")

// readOwn reads at most maxData bytes.
func (f *Volume) readOwn(p []byte, off int64) error {
	f.reading.take(len(p))
	defer f.reading.give(len(p))
	for {
		if err := f.readOnce(p, off); !errors.Is(err, errReplaced) {
			return err
		}
	}
}

func (f *Volume) readOnce(p []byte, off int64) error {
	data, result := buffers.take(len(p)), make(chan error, 1)
	f.mu.Lock()
	for f.salvaging > 0 && !f.over {
		f.acted.Wait()
	}
	salvages := f.salvages
	if f.over {
		f.mu.Unlock()
		buffers.give(data)
		return errEnded
	}
	f.io.Go(func() {
		_, err := f.own.disk.ReadAt(data, off)
		result <- err
	})
	f.mu.Unlock()
	slow := time.NewTicker(hangTime)
	defer slow.Stop()
	for {
		select {
		case err := <-result:
			defer buffers.give(data)
			if err = f.noteRead(off, int64(len(p)), salvages, err); err == nil {
				copy(p, data)
			}
			return err
		case <-f.failed:
			return errEnded
		case <-slow.C:
			err := fmt.Errorf("a read from %s has not returned for %v", f.own.disk.Path(), hangTime)
			f.log.Error("the device hangs", "err", err)
			f.with(func(h *mirror.Primary, now time.Duration) { h.ReadFailed(now, err) })
		}
	}
}

// noteRead returns the result of a read as the program gets it.
func (f *Volume) noteRead(off, length int64, salvages uint64, err error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.holder.Ended() != nil { // somebody else may have written there meanwhile
		return errEnded
	}
	if f.salvages != salvages {
		return errReplaced
	}
	if err == nil {
		f.holder.Read(clock.SinceBoot(), off, length)
	}
	return err
}

// abandonIO waits a moment for the requests to the device. While some hang, the replica cannot be used.
func (f *Volume) abandonIO() {
	returned := make(chan struct{})
	f.own.stalled.Add(1)
	go func() {
		f.io.Wait()
		f.own.stalled.Add(-1)
		close(returned)
	}()
	select {
	case <-returned:
	case <-time.After(closeTime):
	}
}

// sendOwn lets no op overtake a Clear, which would take the mark of a later write away.
func (f *Volume) sendOwn(p parcel) {
	before := f.cleared
	switch p.op.Kind {
	case mirror.Clear:
		cleared := make(chan struct{})
		f.cleared, p.sent = cleared, func() { close(cleared) }
	case mirror.Write:
		data := buffers.take(len(p.data))
		copy(data, p.data)
		p.sent()
		p.data, p.sent = data, func() { buffers.give(data) }
	}
	f.io.Go(func() {
		if before != nil {
			<-before
		}
		f.doOwn(p)
	})
}

func (f *Volume) doOwn(p parcel) {
	a := answer{number: p.op.Number}
	if p.op.Kind == mirror.Repair {
		a.failed = f.repair(&p.op)
	} else {
		a.sums, a.failed = f.own.do(f.first, &p.op, p.data)
	}
	p.sent()
	if !errors.Is(a.failed, errOutdated) && p.op.Kind != mirror.Clear { // its successor says so
		f.answered(f.node, a)
	}
}

// fill reads what another copy is to get from this node's. Nobody writes there while the connection
// lasts; over a later one the piece could undo a write.
func (f *Volume) fill(l *link, over net.Conn, p parcel) {
	p.data = buffers.take(int(p.op.Length))
	data := p.data
	p.sent = func() { buffers.give(data) }
	_, err := f.own.disk.ReadAt(data, p.op.Off)
	_, sent := findZeros(data)
	f.with(func(h *mirror.Primary, now time.Duration) {
		if over == l.current() {
			if !l.extended.Load() {
				sent = len(data)
			}
			h.ResyncRead(now, l.node, p.op.Number, int64(sent), err)
		}
	})
	if err != nil {
		p.sent()
		return
	}
	l.send(over, p)
}
