package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"srr/lab"
	"srr/lab/poll"
)

const (
	namePort       = 5432
	quickRequest   = 'q' // is answered with the name of the node
	endlessRequest = 'w' // is never answered, like a long query
	requestEvery   = 50 * time.Millisecond
)

// serveName runs the server on a node until ctx ends.
func serveName(ctx context.Context, l *lab.Lab, node string) error {
	return lab.InNamespace(l.NodeNamespace(node), func() error {
		listener, err := (&net.ListenConfig{KeepAlive: -1}).Listen(ctx, "tcp4", fmt.Sprint(":", namePort))
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { listener.Close() })
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				context.AfterFunc(ctx, func() { conn.Close() })
				go respond(conn, node)
			}
		}()
		return nil
	})
}

func respond(conn net.Conn, node string) {
	defer conn.Close()
	for b := make([]byte, 1); ; {
		if _, err := conn.Read(b); err != nil {
			return
		}
		if b[0] == quickRequest {
			_, _ = io.WriteString(conn, node) // the next read fails, too
		}
	}
}

// tcpClient connects from the lab's client with the kernel's defaults, and thus without keepalives.
type tcpClient struct {
	lab    *lab.Lab
	server netip.AddrPort
}

// dial returns a connection that ends with ctx.
func (c tcpClient) dial(ctx context.Context) (conn net.Conn, err error) {
	err = lab.InNamespace(c.lab.NodeNamespace("cl"), func() error {
		conn, err = (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp4", c.server.String())
		return err
	})
	if err == nil {
		context.AfterFunc(ctx, func() { conn.Close() })
	}
	return conn, err
}

// request returns the node that responds; "" if the connection ends.
func request(conn net.Conn, kind byte) string {
	if _, err := conn.Write([]byte{kind}); err != nil {
		return ""
	}
	name := make([]byte, len(activeNode))
	if _, err := io.ReadFull(conn, name); err != nil {
		return ""
	}
	return string(name)
}

// ask returns the node that serves a new connection, or "".
func (c tcpClient) ask(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := c.dial(ctx)
	if err != nil {
		return ""
	}
	return request(conn, quickRequest)
}

// servedBy opens connections until a node serves one, and returns that time; zero if ctx ends first.
func (c tcpClient) servedBy(ctx context.Context, node string) time.Time {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	served := make(chan time.Time)
	for {
		go func() {
			if c.ask(ctx) == node {
				select {
				case served <- time.Now():
				case <-ctx.Done():
				}
			}
		}()
		select {
		case at := <-served:
			return at
		case <-ctx.Done():
			return time.Time{}
		case <-time.After(requestEvery):
		}
	}
}

// keepOpen sends requests until its connection breaks, and then delivers the result of servedBy for the standby.
func (c tcpClient) keepOpen(ctx context.Context, kind byte) (<-chan time.Time, error) {
	conn, err := c.dial(ctx)
	if err != nil {
		return nil, err
	}
	served := make(chan time.Time, 1)
	go func() {
		for request(conn, kind) != "" {
			_ = poll.Sleep(ctx, requestEvery) // the connection ends with ctx
		}
		served <- c.servedBy(ctx, standbyNode)
	}()
	return served, nil
}
