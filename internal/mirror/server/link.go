package server

import (
	"bufio"
	"context"
	"errors"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/mirror"
	"srr/internal/transport"
)

// link is the way of a holder to the copy of another node. It is opened again and again.
type link struct {
	node   string
	volume *Volume
	end    context.CancelFunc
	log    *slog.Logger
	// extended is as in mirror.Welcome, of the last connection.
	extended atomic.Bool
	// writesZeros: the replica of the last connection cannot free ranges.
	writesZeros atomic.Bool

	mu      sync.Mutex // guards the following
	raw     net.Conn   // nil: none is open
	lastErr error      // why there is none
	queue   []outgoingOp
	more    chan struct{} // capacity 1
}

// outgoingOp is an op with its data. Sent is called when nobody needs them any more.
type outgoingOp struct {
	op   mirror.Op
	data []byte
	sent func()
}

func newLink(f *Volume, node string) *link {
	return &link{node: node, volume: f, log: f.log, more: make(chan struct{}, 1)}
}

// current is the connection that is open; nil: none is.
func (l *link) current() net.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.raw
}

// send never waits. If the connection has ended what it gets is lost, and the holder sends it again.
func (l *link) send(over net.Conn, p outgoingOp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if over == nil || over != l.raw {
		p.sent()
		return
	}
	l.queue = append(l.queue, p)
	select {
	case l.more <- struct{}{}:
	default:
	}
}

// hangUp ends the connection; the next one follows.
func (l *link) hangUp() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.raw != nil {
		l.raw.Close()
	}
}

// fault is why there is no connection; empty: there is one, or it was not tried yet.
func (l *link) fault() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.raw != nil || l.lastErr == nil {
		return ""
	}
	return l.lastErr.Error()
}

const (
	// retryDelay is the pause before a copy that cannot be reached is tried again.
	retryDelay = 200 * time.Millisecond
	// maxRetryDelay is the longest one, to a copy that ends each connection soon, such as one on a broken disk.
	maxRetryDelay = 10 * time.Second
)

func (l *link) run(ctx context.Context) {
	logged, pause := false, retryDelay
	for ctx.Err() == nil {
		began := time.Now()
		err := l.runConnection(ctx)
		l.mu.Lock()
		l.lastErr = err
		l.mu.Unlock()
		if pause = min(2*pause, maxRetryDelay); !errors.Is(err, errDisconnected) || time.Since(began) > maxRetryDelay {
			pause = retryDelay
		}
		var newer *mirror.SupersededError
		if errors.As(err, &newer) {
			l.volume.superseded(newer.Epoch)
			return
		}
		if ctx.Err() == nil && !logged {
			l.log.Warn("cannot write to the replica of another node; retrying", "node", l.node, "to", l.volume.address(l.node), "err", err)
		}
		logged = err != nil && !errors.Is(err, errDisconnected)
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// errDisconnected: the connection was of use.
var errDisconnected = errors.New("the connection has ended")

// errNoVoter: the file has no address for the node any more.
var errNoVoter = errors.New("it is not in quorum.voters: if it is permanently gone, remove its replica with srrctl mirror remove SERVICE NODE")

// runConnection connects, and carries ops and answers until the connection ends.
func (l *link) runConnection(ctx context.Context) error {
	to := l.volume.address(l.node)
	if !to.IsValid() {
		return errNoVoter
	}
	conn, err := transport.Dial(ctx, to, transport.NodeTLS(l.volume.identity, l.node), Protocol)
	if err != nil {
		return err
	}
	defer conn.Close()
	h := l.volume.hello(l.node)
	if err := writeGreeting(conn, h); err != nil {
		return err
	}
	r := bufio.NewReader(conn)
	var w reply
	if err := readGreeting(r, &w); err != nil { // which can take as long as the disk does
		return err
	}
	if w.Epoch > h.Epoch {
		return &mirror.SupersededError{Epoch: w.Epoch}
	}
	if w.Error != "" {
		return errors.New(w.Error)
	}
	bitmap, err := decodeBitmap(w.Marks, l.volume.geometry.Regions())
	if err != nil {
		return err
	}
	welcome := mirror.Welcome{Bitmap: bitmap, CacheLost: w.Forgot, Extended: w.Generation != nil, Last: w.Last}
	if welcome.Extended {
		if welcome.Generation = *w.Generation; welcome.Generation >= mirror.MaxGeneration/2 {
			return errors.New("its header has a generation out of range: rebuild the replica")
		}
	}
	conn.Bulk(resultsAhead)
	l.extended.Store(welcome.Extended)
	l.writesZeros.Store(!w.Frees)
	l.mu.Lock()
	l.raw = conn
	l.mu.Unlock()
	ended, writing := make(chan struct{}), sync.WaitGroup{}
	writing.Go(func() { l.write(conn, ended) })
	l.volume.connected(l, h.ID, welcome)
	for logged := false; ; {
		a, err := readResult(r)
		if err != nil {
			break
		}
		if a.failed != nil && !logged {
			logged = true
			l.log.Warn("I/O error on the replica of another node", "node", l.node, "err", a.failed)
		}
		l.volume.handleResult(l.node, a)
	}
	conn.Close()
	close(ended)
	writing.Wait()
	l.volume.disconnected(l.node)
	return errDisconnected
}

// write sends what is queued, until the connection ends. Then nothing of the queue is left.
func (l *link) write(conn *transport.Conn, ended <-chan struct{}) {
	w := bufio.NewWriterSize(conn, recordSize)
	for over := false; !over; {
		select {
		case <-l.more:
		case <-ended:
			over = true
		}
		runtime.Gosched() // requests that have arrived together are sent together
		l.mu.Lock()
		queue := l.queue
		if l.queue = nil; over {
			l.raw = nil
		}
		l.mu.Unlock()
		if conn.Gather(func() error { return writeOps(w, queue, l.extended.Load()) }) != nil {
			conn.Close() // which ends the reader, and so this
		}
	}
}

// writeOps lets go of each parcel, also if the connection has ended.
func writeOps(w *bufio.Writer, queue []outgoingOp, extended bool) error {
	for i := range queue {
		p := &queue[i]
		writeOp(w, &p.op, p.data, extended)
		p.sent()
	}
	return w.Flush()
}
