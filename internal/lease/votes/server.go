package votes

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/lease"
	"srr/internal/transport"
)

// Voter handles requests. The response may be sent once the channel is closed.
type Voter interface {
	Handle(from string, req *lease.Request) (lease.Response, <-chan struct{})
}

// Server exposes the voter of this node to other nodes and witnesses.
type Server struct {
	*transport.Server
	voter Voter

	mu    sync.Mutex
	conns map[string]net.Conn // the newest connection of each node
}

// NewServer returns the server of a voter.
func NewServer(v Voter, network sockets.Network, id Identity, log *slog.Logger) *Server {
	s := &Server{Server: transport.NewServer("votes", network, id, log), voter: v, conns: map[string]net.Conn{}}
	s.Handle(Protocol, transport.Node|transport.Witness, s.serve)
	return s
}

// permitted reports whether a client may send a request. A witness may only read the voter set. Even a Read can do
// harm: a Saves above the voter's own count makes the voter discard its state as a restored backup.
func permitted(role transport.Role, req *lease.Request) bool {
	return role == transport.Node || req.Kind == lease.Read && req.Saves == 0
}

func (s *Server) serve(ctx context.Context, conn *transport.Conn) error {
	node := conn.Name
	s.register(node, conn)
	defer s.unregister(node, conn)

	responses := newResponder(s.voter, node, sender(conn))
	reading, ended := context.WithCancel(ctx)
	var writing sync.WaitGroup
	writing.Go(func() { responses.run(reading) })
	defer writing.Wait()
	defer conn.Close() // ends a blocked write
	defer ended()      // stop waiting for the disk
	r := bufio.NewReaderSize(conn, bufferSize)
	var req lease.Request
	_ = conn.SetReadDeadline(time.Now().Add(idleTimeout))
	for extended := time.Now(); ; {
		b, err := read(r)
		if err != nil {
			return err
		}
		if req, err = lease.DecodeRequest(b); err != nil {
			return fmt.Errorf("question of %s: %w", node, err)
		}
		if !permitted(conn.Role, &req) {
			return fmt.Errorf("witness %s may only read", node)
		}
		if time.Since(extended) >= time.Second { // not for each request: it resets a timer
			extended = time.Now()
			_ = conn.SetReadDeadline(extended.Add(idleTimeout))
		}
		responses.handle(&req)
		if !frameBuffered(r) {
			responses.flush()
		}
	}
}

// register closes the node's previous connection, which the node must have lost if it opens another.
func (s *Server) register(node string, c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.conns[node]; old != nil {
		old.Close()
	}
	s.conns[node] = c
}

func (s *Server) unregister(node string, c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns[node] == c {
		delete(s.conns, node)
	}
}

// sender returns a function that sends a batch of responses, and is safe for concurrent use.
func sender(conn net.Conn) func([]lease.Response) {
	var mu sync.Mutex
	w := bufio.NewWriterSize(conn, bufferSize)
	return func(responses []lease.Response) {
		mu.Lock()
		defer mu.Unlock()
		for i := range responses {
			if write(w, responses[i].Encode) != nil {
				break // the writer keeps its first error
			}
		}
		if w.Flush() != nil {
			conn.Close() // ends the reader
		}
	}
}
