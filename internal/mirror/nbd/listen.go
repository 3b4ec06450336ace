package nbd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"srr/internal/base/listener"
)

const (
	// maxClients limits the connections. All but one of them are in their handshake, or are refused.
	maxClients = 16
	// handshakeTime is how long a client has to select the export.
	handshakeTime = 10 * time.Second
)

// Listen serves the disk as the named export to one client at a time, until the context ends or the listener fails. It
// closes the listener, and returns when no request is running. Any client that can connect has the whole disk, so
// access control is left to the socket's permissions. If the caller closes the listener, connected clients are still
// served. nbd-client needs its option -b 4096, because it does not ask for the block size.
func (s *Server) Listen(ctx context.Context, l net.Listener, name string, log *slog.Logger) error {
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer listener.CloseWith(ctx, l)()
	places := make(chan struct{}, maxClients)
	for {
		places <- struct{}{}
		s.arriving.Add(1)
		conn, err := l.Accept()
		if err != nil {
			s.arriving.Add(-1)
		}
		switch {
		case errors.Is(err, net.ErrClosed), err != nil && ctx.Err() != nil:
			clients.Wait()
			return nil
		case err != nil:
			return fmt.Errorf("wait for clients of the disk: %w", err)
		}
		clients.Go(func() {
			defer func() { <-places }()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			err := s.serveClient(conn, name)
			if err != nil && ctx.Err() == nil && !errors.Is(err, io.EOF) && !errors.Is(err, errAborted) && !errors.Is(err, ErrSuspended) {
				log.Warn("a client of the disk was disconnected", "disk", name, "err", err)
			}
		})
	}
}

// serveClient runs the handshake and the transmission phase of one client.
func (s *Server) serveClient(conn net.Conn, name string) error {
	defer conn.Close()
	taken := false
	take := func() bool { taken = s.claim(); return taken }
	defer func() {
		if taken {
			s.release()
		}
	}()
	r := bufio.NewReader(conn)
	h := handshake{r: r, w: conn, name: name, size: s.disk.Size(), sector: sectorSize(s.disk), flags: transmissionFlags(s.disk), claim: take}
	_ = conn.SetDeadline(time.Now().Add(handshakeTime))
	err := h.run()
	_ = conn.SetDeadline(time.Time{})
	s.arriving.Add(-1)
	if err != nil {
		return err
	}
	unread, _ := r.Peek(r.Buffered())
	return s.transmit(conn, unread)
}
