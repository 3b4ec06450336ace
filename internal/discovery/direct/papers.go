package direct

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"srr/internal/links"
	"srr/internal/ticks"
)

// RunPapers answers only what nodes ask by HTTP, in place of Run: it is for a cluster whose records
// another medium carries, into which certificates and lists of revocations do not fit.
func (m *Medium) RunPapers(ctx context.Context) {
	for last := ""; ctx.Err() == nil; {
		if err := m.servePapers(ctx); ctx.Err() == nil && err.Error() != last {
			last = err.Error()
			m.Log.Warn("peers cannot ask this node about certificates", "err", err)
		}
		ticks.Pause(ctx, retryEvery)
	}
}

func (m *Medium) servePapers(ctx context.Context) error {
	l, datagrams, err := m.Network.Listen(m.Self.Address)
	if err != nil {
		return err
	}
	datagrams.Close() // nobody sends heartbeats
	defer l.Close()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	err = m.strangers.Serve(ctx, l, "peers", m.Log, func(ctx context.Context, raw net.Conn) error {
		defer m.strangers.Leave(raw)
		conn, _, known, err := m.admit(ctx, raw, protocolHTTP)
		if err != nil {
			return err
		}
		return m.answerHTTP(ctx, conn, known)
	})
	return errors.Join(errors.New("the listener has ended"), err)
}

const protocolHTTP = "http/1.1"

// admit finds out who calls. Who has no certificate of a node stays among the strangers, of which there
// are only so many.
func (m *Medium) admit(ctx context.Context, raw net.Conn, protocols ...string) (conn *tls.Conn, node string, known bool, err error) {
	conn = tls.Server(raw, m.Identity.ServerTLS(protocols...))
	_ = raw.SetDeadline(time.Now().Add(links.HandshakeTime)) // a connection that is closed says so next
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, "", false, err
	}
	if node, known = m.Identity.Node(conn.ConnectionState()); known {
		m.strangers.Leave(raw)
	}
	return conn, node, known, nil
}

var errStranger = errors.New("no node of this cluster")

func (m *Medium) answerHTTP(ctx context.Context, conn *tls.Conn, known bool) error {
	if m.Papers == nil || !known && (m.Guests == nil || !m.Guests()) {
		return errStranger
	}
	return links.AnswerHTTP(ctx, conn, m.Papers)
}
