package cgroup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// notifier shares one inotify instance between all waits, since a user may have only 128 of them. While none is
// available, subscribe fails.
type notifier struct {
	create func(flags int) (fd int, err error)

	mu      sync.Mutex
	file    *os.File // nil: not opened yet; it does not change afterwards
	fd      int
	waiters map[int32]map[chan struct{}]bool // by watch descriptor
	closed  bool
}

// The polling interval without inotify starts short, since most callers wait for processes that were just signalled,
// and then doubles.
const (
	pollFirst = 5 * time.Millisecond
	pollMax   = 200 * time.Millisecond
)

var errClosed = errors.New("cgroup root is closed")

// open creates the instance at its first use. The caller holds the lock.
func (n *notifier) open() error {
	if n.file != nil {
		return nil
	}
	fd, err := n.create(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return fmt.Errorf("initialize inotify: %w", err)
	}
	n.fd = fd
	n.file = os.NewFile(uintptr(fd), "inotify")
	n.waiters = map[int32]map[chan struct{}]bool{}
	go n.run()
	return nil
}

func (n *notifier) Close() error {
	n.mu.Lock()
	n.closed = true
	for _, set := range n.waiters {
		wake(set)
	}
	n.mu.Unlock()
	if n.file == nil {
		return nil
	}
	return n.file.Close()
}

// run wakes the waiters of each changed file. A queue overflow (event with descriptor −1) wakes all waiters.
func (n *notifier) run() {
	buf := make([]byte, 4096)
	for {
		got, err := n.file.Read(buf)
		if err != nil {
			return
		}
		n.mu.Lock()
		for b := buf[:got]; len(b) >= unix.SizeofInotifyEvent; {
			wd := int32(binary.NativeEndian.Uint32(b))
			size := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(b[12:]))
			if wd < 0 {
				for _, set := range n.waiters {
					wake(set)
				}
			}
			wake(n.waiters[wd])
			b = b[min(size, len(b)):]
		}
		n.mu.Unlock()
	}
}

func wake(set map[chan struct{}]bool) {
	for c := range set {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}

// subscribe signals the channel when the file at path changes.
func (n *notifier) subscribe(c chan struct{}, path string, mask uint32) (cancel func(), err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, errClosed
	}
	if err := n.open(); err != nil {
		return nil, err
	}
	wd, err := unix.InotifyAddWatch(n.fd, path, mask)
	if err != nil {
		return nil, err
	}
	d := int32(wd)
	if n.waiters[d] == nil {
		n.waiters[d] = make(map[chan struct{}]bool)
	}
	n.waiters[d][c] = true
	return func() { n.unsubscribe(d, c) }, nil
}

// subscribe returns a channel that is signalled when the group may have become empty or was removed. Watching
// cgroup.events is not enough: the kernel delays a change that comes within 10 ms of another, and drops it if the group
// is removed meanwhile (cgroup_file_notify; measured with Linux 6.18). So the parent directory is watched, too.
func (g *Group) subscribe() (c chan struct{}, cancel func(), err error) {
	c = make(chan struct{}, 1)
	events := g.root.events
	unwatch, err := events.subscribe(c, filepath.Join(g.dir, "cgroup.events"), unix.IN_MODIFY)
	if err != nil {
		return nil, nil, err
	}
	leave, err := events.subscribe(c, filepath.Dir(g.dir), unix.IN_DELETE|unix.IN_ONLYDIR)
	if err != nil {
		unwatch()
		return nil, nil, err
	}
	return c, func() { unwatch(); leave() }, nil
}

func (n *notifier) unsubscribe(d int32, c chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.waiters[d], c)
	if len(n.waiters[d]) > 0 {
		return
	}
	delete(n.waiters, d)
	if !n.closed {
		_, _ = unix.InotifyRmWatch(n.fd, uint32(d)) // fails when the file is gone: fine
	}
}

// WaitEmpty blocks until no process is left in the cgroup. Waiting is free, unless the kernel has no inotify instance
// or watch left (all containers of a host share them); then it polls.
func (g *Group) WaitEmpty(ctx context.Context) error {
	if g.Empty() {
		return nil
	}
	changed, cancel, err := g.subscribe()
	switch {
	case gone(err):
		return nil
	case errors.Is(err, errClosed):
		return err
	case err != nil:
		g.root.pollingBegins(err)
	default:
		defer cancel()
	}
	for wait := pollFirst; !g.Empty(); wait = min(2*wait, pollMax) {
		var again <-chan time.Time
		if err != nil {
			again = time.After(wait)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return ctx.Err()
		}
		if g.root.events.isClosed() {
			return errClosed
		}
	}
	return nil
}

// pollingBegins logs once that inotify cannot be used.
func (r *Root) pollingBegins(err error) {
	r.polls.Do(func() {
		if r.Log != nil {
			r.Log.Warn("inotify is unavailable, so process exits are detected by polling (sysctl fs.inotify.max_user_instances, fs.inotify.max_user_watches)", "err", err)
		}
	})
}

func (n *notifier) isClosed() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.closed
}
