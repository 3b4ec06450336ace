// Package links opens and takes the connections over which nodes vote and write to each other's disks:
// TCP, with TLS 1.3 and the certificates of the nodes.
package links

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// HandshakeTime is all that the other end has to show its certificate.
	HandshakeTime = 5 * time.Second
	// JudgeEvery is how often the certificate of a connection is verified again: it can be revoked
	// meanwhile. That takes fifty times as long as a vote.
	JudgeEvery = 2 * time.Second
	// unheard is for how long the kernel waits for the other end to acknowledge anything. A
	// connection that a cut link has left behind must not outlast half of the shortest lease
	// by much, and a new one is cheap. A copy of a disk that is silent for as long is given up.
	unheard = 2 * time.Second
	// unused is after how long the kernel asks whether the other end is still there. While nothing is
	// written to a disk, only that shows that the node of a copy has gone, or has come back without it.
	unused = 3 * time.Second
)

// Dial connects to a node. Config says which one may answer, and protocol what is spoken (ALPN).
func Dial(ctx context.Context, to netip.AddrPort, config *tls.Config, protocol string) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, HandshakeTime)
	defer cancel()
	probes := net.KeepAliveConfig{Enable: true, Idle: unused, Interval: time.Second}
	raw, err := (&net.Dialer{Timeout: unheard, KeepAliveConfig: probes}).DialContext(ctx, "tcp", to.String())
	if err != nil {
		return nil, err
	}
	hasty(raw)
	config.NextProtos = []string{protocol}
	conn := tls.Client(&gathering{Conn: raw}, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}
	return conn, nil
}

// Serve takes connections until the context ends or the listener fails, and closes all of them. Each
// waits in the hall until serve calls Leave. Purpose is for the log, as in "votes".
func (h *Hall) Serve(ctx context.Context, l net.Listener, purpose string, log *slog.Logger, serve func(context.Context, net.Conn) error) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for {
		raw, err := l.Accept()
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		case err != nil: // out of files, for instance: what there is goes on
			log.Warn("take a connection for "+purpose, "err", err)
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
			continue
		}
		h.Enter(raw)
		serving.Go(func() {
			defer raw.Close()
			defer context.AfterFunc(ctx, func() { raw.Close() })()
			hasty(raw)
			if err := serve(ctx, raw); err != nil && ctx.Err() == nil {
				log.Debug("a connection for "+purpose+" ends", "from", raw.RemoteAddr(), "err", err)
			}
		})
	}
}

// hasty makes the kernel give a connection up that nobody acknowledges.
func hasty(c net.Conn) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // without it a dead connection only takes longer
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(unheard.Milliseconds()))
		})
	}
}
