package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"regexp"
	"time"

	"srr/lab"
	"srr/lab/poll"
)

const (
	namePort     = 5432
	requestEvery = 50 * time.Millisecond
)

// protocol is what a client sends to a kind of server.
type protocol struct {
	login   string // begins a connection
	quick   string // is answered with a match of servedByNode
	endless string // is never answered, like a long query; "": there is no such request
}

var (
	nameProtocol = protocol{quick: "q", endless: "w"}
	servedByNode = regexp.MustCompile(`served by (\w+)\n`)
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
		if string(b) == nameProtocol.quick {
			_, _ = fmt.Fprintln(conn, "served by", node) // the next read fails, too
		}
	}
}

// tcpClient connects with the kernel's defaults, and thus without keepalives.
type tcpClient struct {
	protocol
	namespace string
	server    netip.AddrPort
}

// dial returns a connection that ends with ctx.
func (c tcpClient) dial(ctx context.Context) (conn net.Conn, err error) {
	err = lab.InNamespace(c.namespace, func() error {
		conn, err = (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp4", c.server.String())
		return err
	})
	if err == nil {
		context.AfterFunc(ctx, func() { conn.Close() })
		_, err = io.WriteString(conn, c.login)
	}
	return conn, err
}

// request returns the node that responds; "" if the connection ends.
func request(conn net.Conn, message string) string {
	if _, err := io.WriteString(conn, message); err != nil {
		return ""
	}
	var response []byte
	for buffer := make([]byte, 1024); ; {
		n, err := conn.Read(buffer)
		if err != nil {
			return ""
		}
		response = append(response, buffer[:n]...)
		if m := servedByNode.FindSubmatch(response); m != nil {
			return string(m[1])
		}
	}
}

// ask returns the node that serves a new connection, or "".
func (c tcpClient) ask(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := c.dial(ctx)
	if err != nil {
		return ""
	}
	return request(conn, c.quick)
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

// keepOpen repeats a request until its connection breaks, and then delivers the result of servedBy for the next node.
func (c tcpClient) keepOpen(ctx context.Context, message, next string) (<-chan time.Time, error) {
	conn, err := c.dial(ctx)
	if err != nil {
		return nil, err
	}
	result := make(chan time.Time, 1)
	go func() {
		for request(conn, message) != "" {
			_ = poll.Sleep(ctx, requestEvery) // the connection ends with ctx
		}
		result <- c.servedBy(ctx, next)
	}()
	return result, nil
}
