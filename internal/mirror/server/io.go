package server

import (
	"errors"
	"sync"
	"time"

	"srr/internal/mirror"
)

// ioRequest is an application's request in flight.
type ioRequest struct {
	data []byte
	sent sync.WaitGroup // counts the sends that still need data
	done chan bool
}

// Size implements nbd.Disk.
func (f *Volume) Size() int64 { return f.geometry.Size }

// errEnded reaches applications as EIO.
var errEnded = errors.New("this node is no longer the primary")

// WriteAt implements nbd.Disk.
func (f *Volume) WriteAt(p []byte, off int64, durable bool) error {
	var waiting []*ioRequest
	for len(p) > 0 {
		part := p[:min(len(p), maxData)]
		waiting = append(waiting, f.submit(part, func(h *mirror.Primary, now time.Duration, id uint64) {
			h.Write(now, id, off, int64(len(part)), durable)
		}))
		p, off = p[len(part):], off+int64(len(part))
	}
	return wait(waiting)
}

// Trim implements nbd.Zeroer. It does nothing where a replica would have to write the zeros: mkfs and fstrim
// would take hours, and fill a thin volume.
func (f *Volume) Trim(off, length int64, durable bool) error {
	f.mu.Lock()
	frees, over := f.local.disk.Frees(), f.over
	for _, l := range f.links {
		frees = frees && !l.writesZeros.Load()
	}
	f.mu.Unlock()
	if !frees && !over {
		return nil
	}
	return f.Zero(off, length, false, durable)
}

// Zero implements nbd.Zeroer.
func (f *Volume) Zero(off, length int64, allocate, durable bool) error {
	return wait([]*ioRequest{f.submit(nil, func(h *mirror.Primary, now time.Duration, id uint64) { h.Zero(now, id, off, length, allocate, durable) })})
}

// Flush implements nbd.Disk.
func (f *Volume) Flush() error {
	return wait([]*ioRequest{f.submit(nil, func(h *mirror.Primary, now time.Duration, id uint64) { h.Flush(now, id) })})
}

func (f *Volume) submit(data []byte, begin func(h *mirror.Primary, now time.Duration, id uint64)) *ioRequest {
	r := &ioRequest{data: data, done: make(chan bool, 1)}
	if data != nil {
		f.writing.acquire(len(data))
	}
	f.with(func(h *mirror.Primary, now time.Duration) {
		f.last++
		f.requests[f.last] = r
		begin(h, now, f.last)
	})
	return r
}

// wait returns when the requests have completed and their data are no longer needed.
func wait(requests []*ioRequest) (err error) {
	for _, r := range requests {
		if !<-r.done {
			err = errEnded
		}
		r.sent.Wait()
	}
	return err
}
