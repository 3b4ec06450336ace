package peers

import (
	"context"
	"fmt"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/routing/tickle"
	"srr/internal/transport"
)

// The list of client connections has a stream of its own, so that it never delays a record. A node opens that stream
// once it has something to list. Its failures raise no alarm, and the core never learns of them.
const protocolConnections = "srr-connections/1"

// olderPeerRetry is the pause before a peer that lacks the protocol is tried again.
const olderPeerRetry = 10 * time.Second

// ConnectionSink receives the client connections of the peers. Its methods may block.
type ConnectionSink interface {
	Apply(tickle.Stream, []tickle.Change)
	End(tickle.Stream)
}

// connectionList is a version of this node's list, with a channel that is closed when it is replaced.
type connectionList struct {
	set      tickle.Set
	replaced chan struct{}
}

// SetConnections replaces the client connections that the peers are sent. The set must not change afterwards.
func (m *Medium) SetConnections(set tickle.Set) {
	close(m.connections.Swap(&connectionList{set, make(chan struct{})}).replaced)
}

// shareConnections keeps one sender for each listed peer.
func (s *session) shareConnections() {
	senders := map[routerid.ID]context.CancelFunc{}
	for {
		l := s.list.Load()
		for id, cancel := range senders {
			if l.removed(id) {
				cancel()
				delete(senders, id)
			}
		}
		for _, p := range l.others {
			if senders[p.ID] == nil {
				ctx, cancel := context.WithCancel(s.ctx)
				senders[p.ID] = cancel
				s.running.Go(func() { s.keepSendingConnections(ctx, p.ID) })
			}
		}
		select {
		case <-s.listChanged:
		case <-s.ctx.Done():
			return
		}
	}
}

func (s *session) keepSendingConnections(ctx context.Context, to routerid.ID) {
	for ctx.Err() == nil {
		if list := s.connections.Load(); len(list.set) == 0 {
			select {
			case <-list.replaced:
			case <-ctx.Done():
			}
			continue
		}
		pause := time.Second
		if err := s.sendConnections(ctx, s.peer(to)); lacksProtocol(err) {
			pause = olderPeerRetry
		}
		clock.Pause(ctx, pause)
	}
}

// sendConnections sends the whole list, and then its changes. A slow peer skips versions.
func (s *session) sendConnections(ctx context.Context, to Peer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := transport.Dial(ctx, s.Network, s.addresses(to), transport.NodeTLS(s.Identity, to.Name), protocolConnections)
	if err != nil {
		return err
	}
	s.running.Go(func() { // the peer sends nothing; read only to detect the close
		_, _ = conn.Read(make([]byte, 1))
		cancel()
	})
	var sent tickle.Set
	for {
		list := s.connections.Load()
		if _, err := conn.Write(tickle.Encode(sent, list.set)); err != nil {
			return err
		}
		sent = list.set
		select {
		case <-list.replaced:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// receiveConnections serves the stream of a peer, in place of its previous one.
func (s *session) receiveConnections(_ context.Context, conn *transport.Conn) error {
	if s.named(conn.Name).ID == 0 {
		return fmt.Errorf("%s sends connections, but is not a peer", conn.Name)
	}
	defer s.receiving.enter(conn.Name, conn)()
	stream := tickle.Stream(s.lastStream.Add(1))
	defer s.Connections.End(stream)
	for {
		changes, err := tickle.Read(conn)
		if err != nil {
			return err
		}
		s.Connections.Apply(stream, changes)
	}
}
