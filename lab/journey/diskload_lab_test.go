//go:build lab

package journey

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/mirror/nbd/nbdtest"
	"srr/lab/poll"
)

// diskLoad is a client that follows a mirror from host to host. It puts write n into block n modulo their number, and
// repeats a write until it is acknowledged. After each connection it first checks all earlier writes.
type diskLoad struct {
	export string
	stop   func()

	mu      sync.Mutex
	sockets []string
	written uint64 // the last acknowledged write; they count from 1
	lost    error
}

func newDiskLoad(export string) *diskLoad { return &diskLoad{export: export, stop: func() {}} }

func (l *diskLoad) offer(socket string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sockets = append(l.sockets, socket)
}

func (l *diskLoad) withdraw(socket string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sockets = slices.DeleteFunc(l.sockets, func(s string) bool { return s == socket })
}

func (l *diskLoad) count() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.written
}

func (l *diskLoad) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lost
}

func (l *diskLoad) start(ctx context.Context) {
	var client sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	l.stop = func() { cancel(); client.Wait() }
	client.Go(func() {
		for ; ctx.Err() == nil && l.failure() == nil; _ = poll.Sleep(ctx, 100*time.Millisecond) {
			l.mu.Lock()
			sockets := slices.Clone(l.sockets)
			l.mu.Unlock()
			for _, socket := range sockets {
				l.session(ctx, socket)
			}
		}
	})
}

// session writes until the connection fails.
func (l *diskLoad) session(ctx context.Context, socket string) {
	disk, err := nbdtest.Dial(socket, l.export)
	if err != nil {
		return
	}
	defer disk.Cut()
	defer context.AfterFunc(ctx, disk.Cut)()
	data := make([]byte, min(l.count()+1, blocks)*block)
	if _, err := disk.ReadAt(data, 0); err != nil {
		return
	}
	if err := l.verify(data); err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.lost = err
		return
	}
	for n := l.count() + 1; disk.WriteAt(content(n), int64(n%blocks)*block, true) == nil; n++ {
		l.mu.Lock()
		l.written = n
		l.mu.Unlock()
		_ = poll.Sleep(ctx, 20*time.Millisecond)
	}
}

// verify checks the content of the disk. It skips the block of the next write, which may have arrived unacknowledged.
func (l *diskLoad) verify(data []byte) error {
	last := l.count()
	for n := last; n > 0 && n+blocks > last+1; n-- {
		if !bytes.HasPrefix(data[n%blocks*block:], content(n)) {
			return fmt.Errorf("write %d of %d was acknowledged, and is lost", n, last)
		}
	}
	return nil
}

// more waits for further acknowledged writes.
func (l *diskLoad) more(ctx context.Context) error {
	want := l.count() + 20
	err := poll.Until(ctx, 50*time.Millisecond, func() error {
		if l.count() < want && l.failure() == nil {
			return errors.New("the mirror acknowledges no writes")
		}
		return nil
	})
	return errors.Join(err, l.failure())
}
