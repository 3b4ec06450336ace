package votes

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"srr/internal/lease"
	"srr/internal/transport"
)

// Voter answers questions; the answer may leave when the channel is closed.
type Voter interface {
	Handle(from string, q *lease.Request) (lease.Response, <-chan struct{})
}

// maxPending is how many answers of one connection may wait for the disk or for the reader.
const maxPending = 1024

// Server lets nodes and witnesses ask the voter of this node.
type Server struct {
	*transport.Server
	voter Voter

	mu    sync.Mutex
	conns map[string]net.Conn // of each node, the newest
}

// NewServer returns the server of a voter.
func NewServer(v Voter, id Identity, log *slog.Logger) *Server {
	s := &Server{Server: transport.NewServer("votes", id, log), voter: v, conns: map[string]net.Conn{}}
	s.Handle(Protocol, transport.Node|transport.Witness, s.serve)
	return s
}

// permitted reports whether a client may send a request. A witness only looks who votes. Even a Read can
// do harm: a Saves above the voter's own makes that discard its state as a restored backup.
func permitted(role transport.Role, q *lease.Request) bool {
	return role == transport.Node || q.Kind == lease.Read && q.Saves == 0
}

func (s *Server) serve(ctx context.Context, conn *transport.Conn) error {
	node := conn.Name
	s.enter(node, conn)
	defer s.leave(node, conn)

	answers := make(chan pending, maxPending)
	reading, ended := context.WithCancel(ctx)
	var writing sync.WaitGroup
	writing.Go(func() { s.answer(reading, conn, answers) })
	defer writing.Wait()
	defer close(answers)
	defer ended() // nobody waits for the disk any more
	r := bufio.NewReaderSize(conn, bufferSize)
	var q lease.Request
	_ = conn.SetReadDeadline(time.Now().Add(idle))
	for extended := time.Now(); ; {
		b, err := read(r)
		if err != nil {
			return err
		}
		if q, err = lease.DecodeRequest(b); err != nil {
			return fmt.Errorf("question of %s: %w", node, err)
		}
		if !permitted(conn.Role, &q) {
			return fmt.Errorf("witness %s may only read", node)
		}
		if time.Since(extended) >= time.Second { // not for each request: it resets a timer
			extended = time.Now()
			_ = conn.SetReadDeadline(extended.Add(idle))
		}
		a, durable := s.voter.Handle(node, &q)
		answers <- pending{a, durable, waiting(r)}
	}
}

// enter ends the last connection of the node: it has lost that, or would not open another one.
func (s *Server) enter(node string, c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.conns[node]; old != nil {
		old.Close()
	}
	s.conns[node] = c
}

func (s *Server) leave(node string, c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns[node] == c {
		delete(s.conns, node)
	}
}

// pending is an answer that waits for the disk.
type pending struct {
	answer  lease.Response
	durable <-chan struct{}
	more    bool // the next question has come already
}

// onDisk waits until an answer may leave, and reports false if the context ends before. A renewal writes
// nothing, and finding that out takes no lock.
func onDisk(ctx context.Context, durable <-chan struct{}) bool {
	select {
	case <-durable:
		return true
	default:
	}
	select {
	case <-durable:
		return true
	case <-ctx.Done():
		return false
	}
}

// answer sends answers in their order, several together if there are several.
func (s *Server) answer(ctx context.Context, conn net.Conn, answers <-chan pending) {
	w := bufio.NewWriterSize(conn, bufferSize)
	for p := range answers {
		if !onDisk(ctx, p.durable) {
			continue
		}
		err := write(w, p.answer.Encode)
		if err == nil && !p.more && len(answers) == 0 {
			err = w.Flush()
		}
		if err != nil {
			conn.Close() // which ends the reader, and so this
		}
	}
}
