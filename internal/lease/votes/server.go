package votes

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"srr/internal/lease"
	"srr/internal/links"
)

// Voter answers questions; the answer may leave when the channel is closed.
type Voter interface {
	Ask(from string, q *lease.Question) (lease.Answer, <-chan struct{})
}

// maxPending is how many answers of one connection may wait for the disk or for the reader.
const maxPending = 1024

// Server lets nodes ask the voter of this one.
type Server struct {
	voter     Voter
	identity  Identity
	log       *slog.Logger
	strangers links.Hall // whose handshake lasts

	// Papers answers what nodes of the cluster ask by HTTP at the same address; nil: nothing. A
	// witness hears by that what was revoked.
	Papers http.Handler

	open func(context.Context, netip.AddrPort) (net.Listener, error)

	mu    sync.Mutex
	conns map[string]net.Conn // of each node, the newest
}

// NewServer returns the server of a voter.
func NewServer(v Voter, id Identity, log *slog.Logger) *Server {
	return &Server{voter: v, identity: id, log: log, open: openTCP, conns: map[string]net.Conn{}}
}

// Serve takes connections until the context ends or the listener fails. It closes both.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	return s.strangers.Serve(ctx, l, "votes", s.log, s.serve)
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (s *Server) serve(ctx context.Context, raw net.Conn) error {
	protocols := []string{Protocol}
	if s.Papers != nil {
		protocols = append(protocols, "http/1.1")
	}
	conn := tls.Server(raw, s.identity.ServerTLS(protocols...))
	limited, cancel := context.WithTimeout(ctx, links.HandshakeTime)
	err := conn.HandshakeContext(limited)
	cancel()
	s.strangers.Leave(raw)
	if err != nil {
		return err
	}
	node, ok := s.identity.Member(conn.ConnectionState())
	switch votes := conn.ConnectionState().NegotiatedProtocol == Protocol; {
	case ok && !votes && s.Papers != nil:
		return links.AnswerHTTP(ctx, conn, s.Papers)
	case !ok || !votes:
		return errors.New("no node of this cluster that wants to ask a voter")
	}
	s.enter(node, raw)
	defer s.leave(node, raw)

	answers := make(chan pending, maxPending)
	reading, ended := context.WithCancel(ctx)
	var writing sync.WaitGroup
	writing.Go(func() { s.answer(reading, conn, answers) })
	defer writing.Wait()
	defer close(answers)
	defer ended() // nobody waits for the disk any more
	r := bufio.NewReaderSize(conn, bufferSize)
	var q lease.Question
	_ = conn.SetReadDeadline(time.Now().Add(idle))
	for judged := time.Now(); ; {
		b, err := read(r)
		if err != nil {
			return err
		}
		if q, err = lease.DecodeQuestion(b); err != nil {
			return fmt.Errorf("question of %s: %w", node, err)
		}
		if time.Since(judged) >= links.JudgeEvery {
			if name, ok := s.identity.Member(conn.ConnectionState()); !ok || name != node {
				return fmt.Errorf("%s is no longer a node of this cluster", node)
			}
			judged = time.Now()
			_ = conn.SetReadDeadline(judged.Add(idle))
		}
		a, durable := s.voter.Ask(node, &q)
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
	answer  lease.Answer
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
