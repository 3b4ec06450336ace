package disk

import (
	"bytes"
	"errors"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func filled(b byte, length int) []byte {
	p := Aligned(length)
	copy(p, bytes.Repeat([]byte{b}, length))
	return p
}

// clean returns an open replica of that size without dirty bits.
func clean(t *testing.T, size int64) *Disk {
	path := file(t, header+size)
	create(t, path)
	d := open1(t, path)
	d.Clear(mirror.All(d.geometry.Regions()))
	return d
}

// intercept has each read and write wait until the test gives it a result.
func intercept(t *testing.T, d *Disk) <-chan *aioRequest {
	original, a := d.aio, &aio{flags: unix.RWF_NOWAIT, free: make(chan *aioRequest, aioDepth), queued: make(chan *aioRequest, aioDepth)}
	for range aioDepth {
		a.free <- &aioRequest{result: make(chan int64, 1)}
	}
	d.aio = a
	t.Cleanup(func() { d.aio = original })
	return a.queued
}

func (r *aioRequest) fail(errno unix.Errno) { r.result <- -int64(errno) }

// pass has a thread do the request.
func (r *aioRequest) pass() { r.fail(unix.EAGAIN) }

func begin(do func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- do() }()
	return result
}

// TestManyRequests has more in flight than a context takes.
func TestManyRequests(t *testing.T) {
	const blocks = 2 * aioDepth
	d := clean(t, blocks*mirror.BlockSize)
	check(t, d.WriteAt(filled(0xff, blocks*mirror.BlockSize), 0, true)) // AIO allocates no space
	var running sync.WaitGroup
	for i := range blocks {
		running.Go(func() {
			want, got := filled(byte(i), mirror.BlockSize), Aligned(mirror.BlockSize)
			err := d.WriteAt(want, int64(i)*mirror.BlockSize, i%16 == 0)
			if err == nil {
				_, err = d.ReadAt(got, int64(i)*mirror.BlockSize)
			}
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("block %d has %d: %v", i, got[0], err)
			}
		})
	}
	running.Wait()
}

// TestResults: a request that AIO declines or leaves incomplete is done by a thread, and an I/O error is not retried.
func TestResults(t *testing.T) {
	d := clean(t, 1<<20)
	check(t, d.Mark(0, 1<<20))
	requests, got := intercept(t, d), Aligned(2*mirror.BlockSize)
	for i, c := range []struct {
		result int64
		want   error
	}{{-int64(unix.EAGAIN), nil}, {mirror.BlockSize, nil}, {-int64(unix.EIO), unix.EIO}, {-int64(unix.EOPNOTSUPP), nil}} {
		data := filled(byte(i+1), len(got))
		written := begin(func() error { return d.WriteAt(data, 0, true) })
		r := <-requests
		if flags := r.keyAndFlags >> 32; flags != unix.RWF_DSYNC|unix.RWF_NOWAIT {
			t.Errorf("flags %#x", flags)
		}
		r.result <- c.result
		err := <-written
		_, _ = d.file.ReadAt(got, header)
		if !errors.Is(err, c.want) || bytes.Equal(got, data) != (c.want == nil) {
			t.Errorf("after the result %d: %v, and the device has %d", c.result, err, got[0])
		}
	}
	check(t, d.WriteAt(got, 0, false)) // which would wait for the test if AIO were tried again
}

// TestFailedFlush: only a flush that has not begun is retried.
func TestFailedFlush(t *testing.T) {
	d := clean(t, 1<<20)
	requests := intercept(t, d)
	for _, rejected := range []bool{true, false} {
		flushed := begin(d.Flush)
		r := <-requests
		r.rejected = rejected
		r.fail(unix.EAGAIN)
		if err := <-flushed; (err == nil) != rejected {
			t.Errorf("rejected %v: %v", rejected, err)
		}
	}
}

// TestClaimOutlastsClose: a replica cannot be opened while a request is on its device.
func TestClaimOutlastsClose(t *testing.T) {
	d := clean(t, 1<<20)
	requests := intercept(t, d)
	marked := begin(func() error { return d.Mark(0, 1) })
	r := <-requests
	check(t, d.file.Close())
	if other, err := Open(d.path); err == nil {
		other.Close()
		t.Error("it can be opened")
	}
	r.fail(unix.EIO)
	<-marked
	open1(t, d.path)
}
