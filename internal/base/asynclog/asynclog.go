// Package asynclog writes a log without ever blocking the caller.
package asynclog

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"time"
)

// maxLines bounds the queue.
const maxLines = 4096

// Writer queues lines and writes them from a separate goroutine. Otherwise a hung journald would block the daemon's
// loop, and the kernel would then kill the daemon. Lines that overflow the queue are dropped, and their number is
// reported once the reader catches up. Each Write is one line.
type Writer struct {
	to         io.Writer
	reportLost func(w io.Writer, lost int)
	wake       chan struct{}
	done       chan struct{}

	mu     sync.Mutex // guards the following
	queue  [][]byte
	lost   int
	closed bool
}

// New starts a Writer. reportLost writes a line with the number of dropped lines.
func New(to io.Writer, reportLost func(w io.Writer, lost int)) *Writer {
	l := &Writer{to: to, reportLost: reportLost, wake: make(chan struct{}, 1), done: make(chan struct{})}
	go l.run()
	return l
}

// Write queues a line. It never blocks and never fails.
func (l *Writer) Write(line []byte) (int, error) {
	l.mu.Lock()
	if len(l.queue) < maxLines && !l.closed {
		l.queue = append(l.queue, bytes.Clone(line))
	} else {
		l.lost++
	}
	l.mu.Unlock()
	l.signal()
	return len(line), nil
}

func (l *Writer) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Close waits until the queue is flushed, but no longer than limit.
func (l *Writer) Close(limit time.Duration) error {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.signal()
	select {
	case <-l.done:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("write the log: the reader is blocked")
	}
}

func (l *Writer) run() {
	defer close(l.done)
	for range l.wake {
		for {
			lines, lost, closed := l.take()
			for _, line := range lines {
				_, _ = l.to.Write(line) // the error cannot be reported anywhere
			}
			if lost > 0 {
				l.reportLost(l.to, lost)
			}
			if len(lines) == 0 && closed {
				return
			}
			if len(lines) == 0 {
				break
			}
		}
	}
}

func (l *Writer) take() (lines [][]byte, lost int, closed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines, lost = l.queue, l.lost
	l.queue, l.lost = nil, 0
	return lines, lost, l.closed
}
