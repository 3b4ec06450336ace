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

// link is the primary's connection to the replica of another node. It reconnects until it is ended.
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
	raw     net.Conn   // nil: not connected
	lastErr error      // why the last connection ended or failed
	queue   []outgoingOp
	more    chan struct{} // capacity 1
}

// outgoingOp is an op with its data. sent is called when the data are no longer needed.
type outgoingOp struct {
	op   mirror.Op
	data []byte
	sent func()
}

func newLink(f *Volume, node string) *link {
	return &link{node: node, volume: f, log: f.log, more: make(chan struct{}, 1)}
}

// current returns the open connection, or nil.
func (l *link) current() net.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.raw
}

// send never blocks. If the connection has ended, the op is dropped; the primary resends it after a reconnect.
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

// hangUp closes the connection; the link then reconnects.
func (l *link) hangUp() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.raw != nil {
		l.raw.Close()
	}
}

// fault returns why there is no connection; nil: there is one, or none was tried yet.
func (l *link) fault() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.raw != nil {
		return nil
	}
	return l.lastErr
}

const (
	// retryDelay is the pause before reconnecting to an unreachable replica.
	retryDelay = 200 * time.Millisecond
	// maxRetryDelay limits the backoff for a replica that closes each connection soon, such as one on a broken disk.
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
		pause = min(2*pause, maxRetryDelay)
		// An up-to-date replica would be evicted during a backoff.
		if !errors.Is(err, errDisconnected) || time.Since(began) > maxRetryDelay || l.volume.isGood(l.node) {
			pause = retryDelay
		}
		if newer, ok := errors.AsType[*mirror.SupersededError](err); ok {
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

// errDisconnected is the end of a connection that had been established.
var errDisconnected = errors.New("the connection has ended")

// errNoVoter: the configuration no longer has an address for the node.
var errNoVoter = errors.New("it is not in quorum.voters: if it is permanently gone, remove its replica with srrctl mirror remove SERVICE NODE")

var errBarred = errors.New("this server continues alone, and waits until the srrd of that node shows that it has not done the same")

var errUnleased = errors.New("srrd has not confirmed the lease of this primary")

// runConnection connects, and carries ops and results until the connection ends.
func (l *link) runConnection(ctx context.Context) error {
	if err := l.volume.mayConnect(l.node); err != nil {
		return err
	}
	conn, err := l.volume.dial(ctx, l.node)
	if err != nil {
		return err
	}
	defer conn.Close()
	h := l.volume.hello(l.node)
	if err := writeGreeting(conn, greeting{Hello: h, Retires: l.volume.local.disk.RetiredDRBD()}); err != nil {
		return err
	}
	r := bufio.NewReader(conn)
	var w reply
	if err := readGreeting(r, &w); err != nil { // no timeout: the replica flushes its disk first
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
	welcome := mirror.Welcome{Bitmap: bitmap, CacheLost: w.Forgot, Extended: w.Generation != nil, Last: w.Last, Inherited: w.Inherited, Opened: w.Opened}
	welcome.WriteThrough = w.WriteThrough
	if welcome.Extended {
		welcome.Generation = *w.Generation
		if welcome.Generation >= mirror.MaxGeneration/2 {
			return errors.New("its header has a generation out of range: rebuild the replica")
		}
	}
	if w.Retires { // or else DRBD would prefer that replica, even in the middle of its resync
		if err := l.volume.local.disk.RetireDRBD(true); err != nil { // a failing device needs the other replica all the more
			l.log.Warn("DRBD's metadata still calls the replica of this node consistent", "err", err)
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

// write sends queued ops until the connection ends, and leaves the queue empty.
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
		l.queue = nil
		if over {
			l.raw = nil
		}
		l.mu.Unlock()
		if conn.Gather(func() error { return writeOps(w, queue, l.extended.Load()) }) != nil {
			conn.Close() // this ends the reader, which ends this loop
		}
	}
}

// writeOps calls sent for each op, even if the connection has ended.
func writeOps(w *bufio.Writer, queue []outgoingOp, extended bool) error {
	for i := range queue {
		p := &queue[i]
		writeOp(w, &p.op, p.data, extended)
		p.sent()
	}
	return w.Flush()
}
