package server

import (
	"bufio"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"srr/internal/base/batchio"
	"srr/internal/base/sockets"
	"srr/internal/mirror"
	"srr/internal/transport"
)

// Identity is the part of identity.Store that TLS needs.
type Identity = transport.Identity

const (
	// maxRunning limits the concurrent ops of a connection.
	maxRunning = 128
	// opsAhead and resultsAhead are the read-ahead sizes: the most that one system call reads.
	opsAhead     = 256 << 10
	resultsAhead = 4 << 10
)

// Listener lets primaries write to the replicas of this node.
type Listener struct {
	*transport.Server
	log           *slog.Logger
	find          func(mirror, node string) (*Replica, error)
	handleRequest func(*Request) reply
}

// NewListener serves the replicas that find grants to a node. Its error is shown on that node.
func NewListener(id Identity, find func(mirror, node string) (*Replica, error), log *slog.Logger) *Listener {
	s := &Listener{Server: transport.NewServer("mirrors", sockets.Host{}, id, log), log: log, find: find}
	s.handleRequest = func(*Request) reply { return reply{Error: "it answers no questions"} }
	s.Handle(Protocol, transport.Node, s.serve)
	return s
}

func (s *Listener) serve(_ context.Context, conn *transport.Conn) error {
	var g greeting
	node, r := conn.Name, bufio.NewReaderSize(conn, recordSize)
	_ = conn.SetDeadline(time.Now().Add(transport.HandshakeTime))
	if err := readGreeting(r, &g); err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Time{})
	if g.Question != nil {
		g.Question.from = node
		a := s.handleRequest(g.Question)
		a.Format, a.External = mirror.LatestFormat, true
		return writeGreeting(conn, a)
	}
	if g.Fetch != nil {
		return s.serveFetches(conn, r, g.Fetch)
	}
	h := g.Hello
	c, err := s.find(h.Mirror, node)
	if err != nil {
		return writeGreeting(conn, reply{Error: err.Error()})
	}
	w, err := c.open(h, func() { conn.Close() })
	if err == nil { // before the primary's, or DRBD would take this replica for the better one
		err = c.disk.RetireDRBD(g.Retires)
	}
	if err != nil {
		refusal := reply{Error: err.Error()}
		if newer, ok := errors.AsType[*mirror.SupersededError](err); ok {
			refusal.Epoch = newer.Epoch
		}
		return errors.Join(err, writeGreeting(conn, refusal))
	}
	s.log.Info("the replica of this node receives writes from the primary", "mirror", h.Mirror, "from", node, "epoch", h.Epoch)
	welcome := reply{
		Marks: encodeBitmap(w.Bitmap), Forgot: w.CacheLost, Generation: &w.Generation, Last: w.Last, Inherited: w.Inherited, Opened: c.opened,
		Frees: c.disk.Frees(), Retires: c.disk.RetiredDRBD(), WriteThrough: w.WriteThrough,
	}
	if err := writeGreeting(conn, welcome); err != nil {
		return err
	}
	return s.applyOps(conn, r, c, h)
}

// applyOps applies ops and sends their results until the connection ends.
func (s *Listener) applyOps(conn *transport.Conn, r *bufio.Reader, c *Replica, h mirror.Hello) error {
	var running, answering sync.WaitGroup
	var buffered quota
	slots, answers := make(chan struct{}, maxRunning), make(chan opResult, maxRunning)
	conn.Bulk(opsAhead)
	answering.Go(func() { s.sendResults(conn, answers, h.Mirror) })
	defer answering.Wait()
	defer close(answers)
	defer running.Wait()
	for geometry := c.disk.Head().Geometry; ; {
		op, data, err := readOp(r, geometry)
		if err != nil {
			return err
		}
		if op.Kind == mirror.Clear { // synchronously, so that no later op overtakes it
			if _, err := c.do(h, &op, nil); err != nil {
				return err
			}
			continue
		}
		memory := len(data) + 8*len(op.Bitmap)
		slots <- struct{}{}
		buffered.acquire(memory)
		running.Go(func() {
			sums, err := c.do(h, &op, data)
			buffers.put(data)
			buffered.release(memory)
			if errors.Is(err, errStaleConnection) {
				conn.Close()
			} else {
				answers <- opResult{op.Number, err, sums}
			}
			<-slots
		})
	}
}

// sendResults writes results, batching those that are ready at the same time.
func (s *Listener) sendResults(conn *transport.Conn, answers <-chan opResult, name string) {
	var message []byte
	failed := false
	batchio.Drain(answers, func(batch []opResult) {
		message = message[:0]
		for _, a := range batch {
			message = appendResult(message, a)
			if a.failed != nil && !failed {
				failed = true
				s.log.Warn("I/O error on the replica of this node", "mirror", name, "err", a.failed)
			}
		}
		if _, err := conn.Write(message); err != nil {
			conn.Close()
		}
	})
}
