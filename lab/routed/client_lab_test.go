//go:build lab

package routed

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
	"srr/lab"
)

const (
	requestEvery  = 400 * time.Millisecond
	connectWithin = 200 * time.Millisecond
	respondWithin = 5 * time.Second
)

// client keeps connecting to the service address, and notes which server responds.
type client struct {
	mu        sync.Mutex
	responses []response
}

type response struct {
	at     time.Time
	server string // "": the request has failed
}

func (b *bed) startClient() *client {
	for _, node := range b.servers {
		b.serveName(node)
	}
	c := &client{}
	var running sync.WaitGroup
	running.Go(func() {
		for range clock.Every(b.Ctx, requestEvery) {
			r := response{at: time.Now()}
			r.server = b.request()
			c.mu.Lock()
			c.responses = append(c.responses, r)
			c.mu.Unlock()
		}
	})
	b.Cleanup(running.Wait)
	return c
}

// serveName answers each connection to a node with its name.
func (b *bed) serveName(node string) {
	var l net.Listener
	b.Must(lab.InNamespace(b.Lab.NodeNamespace(node), func() (err error) {
		l, err = net.Listen("tcp4", ":80")
		return err
	}))
	b.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_, _ = io.WriteString(c, node) // the client notes a failure
			_ = c.Close()
		}
	}()
}

// request asks the kernel whether the handshake has succeeded. A dialer's timeout would also expire while this process
// waits for a CPU.
func (b *bed) request() (server string) {
	var fd int
	if err := lab.InNamespace(b.Lab.NodeNamespace("cl"), func() (err error) {
		fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		return err
	}); err != nil {
		return ""
	}
	_ = unix.Connect(fd, &unix.SockaddrInet4{Addr: address.As4(), Port: 80}) // Getpeername has the result
	c := os.NewFile(uintptr(fd), "request")
	defer c.Close()
	time.Sleep(connectWithin)
	if _, err := unix.Getpeername(fd); err != nil {
		return ""
	}
	_ = c.SetDeadline(time.Now().Add(respondWithin))
	name, _ := io.ReadAll(c) // empty after a failure
	return string(name)
}

func (b *bed) hasAddress(node string) bool {
	var all []net.Addr
	b.Must(lab.InNamespace(b.Lab.NodeNamespace(node), func() (err error) {
		all, err = net.InterfaceAddrs()
		return err
	}))
	return slices.ContainsFunc(all, func(a net.Addr) bool { return a.String() == address.String()+"/32" })
}

func (c *client) since(t time.Time) []response {
	c.mu.Lock()
	defer c.mu.Unlock()
	first, _ := slices.BinarySearchFunc(c.responses, t, func(r response, t time.Time) int { return r.at.Compare(t) })
	return slices.Clone(c.responses[first:])
}

// serversSince returns the servers in the order in which they took turns.
func (c *client) serversSince(t time.Time) (servers []string) {
	for _, r := range c.since(t) {
		if r.server != "" {
			servers = append(servers, r.server)
		}
	}
	return slices.Compact(servers)
}

// failuresSince returns the longest series of failed requests.
func (c *client) failuresSince(t time.Time) (longest int) {
	series := 0
	for _, r := range c.since(t) {
		series++
		if r.server != "" {
			series = 0
		}
		longest = max(longest, series)
	}
	return longest
}
