package votes

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/sockets"
	"srr/internal/lease"
	"srr/internal/transport"
)

// redialPause is the delay before reconnecting to a voter that did not respond.
const redialPause = 100 * time.Millisecond

// Client sends requests to voters. Each voter has a connection of its own, so that an unresponsive one delays no other.
type Client struct {
	// Links must be set before the first Send.
	Links transport.Links
	// Renumbered returns the address of a voter if that in the set may be a former one. It is set like Links, or nil.
	Renumbered func(node string) (netip.AddrPort, bool)

	node     string
	own      Voter // the local voter; nil: none
	network  sockets.Dialer
	identity Identity
	handle   ResponseHandler
	log      *slog.Logger

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	links  map[endpoint]*queue // owned by Send
	faults sync.Map            // by node: the last connection error, for display
}

// endpoint is the name and address of a voter. A removed voter keeps costing one idle goroutine.
type endpoint struct {
	node    string
	address netip.AddrPort
}

// ResponseHandler receives a batch of responses from one voter. The slice is valid until the handler returns, which it
// must do when the context ends.
type ResponseHandler func(ctx context.Context, from string, answers []lease.Response)

// NewClient returns a client that calls handle from several goroutines.
func NewClient(node string, own Voter, network sockets.Dialer, id Identity, handle ResponseHandler, log *slog.Logger) *Client {
	c := &Client{node: node, own: own, network: network, identity: id, handle: handle, log: log, links: map[endpoint]*queue{}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// Close ends all connections.
func (c *Client) Close() {
	c.cancel()
	c.done.Wait()
}

// Fault returns why the voter of a node is unreachable; nil: it is reachable, or has not been tried.
func (c *Client) Fault(node string) error {
	err, _ := c.faults.Load(node)
	fault, _ := err.(error)
	return fault
}

// SetOwn gives a client without a local voter one. It must be called in the goroutine that calls Send.
func (c *Client) SetOwn(own Voter) {
	c.own = own
	maps.DeleteFunc(c.links, func(w endpoint, _ *queue) bool { return w.node == c.node })
	c.faults.Delete(c.node)
}

// Send queues requests and never blocks. It must be called from one goroutine only.
func (c *Client) Send(envelopes []lease.Envelope) {
	for i := range envelopes {
		w := endpoint{envelopes[i].To.Node, envelopes[i].To.Address}
		q := c.links[w]
		if q == nil {
			q = newQueue()
			c.links[w] = q
			if w.node == c.node && c.own != nil {
				c.done.Go(func() { c.serveLocal(q) })
			} else {
				c.done.Go(func() { c.run(w, q) })
			}
		}
		q.add(&envelopes[i].Request)
	}
	for _, q := range c.links {
		q.flush()
	}
}

// run delivers the requests for one voter. Lost requests are repeated by the proposer.
func (c *Client) run(w endpoint, q *queue) {
	failing := false
	for c.ctx.Err() == nil {
		select {
		case <-q.ready:
			answered := false
			err := c.exchange(w, q, func() {
				if failing {
					c.log.Info("a voter answers again", "node", w.node)
				}
				answered, failing = true, false
				c.faults.Delete(w.node)
			})
			if answered || c.ctx.Err() != nil {
				continue // the connection worked, so reconnect without a pause
			}
			c.faults.Store(w.node, err)
			if !failing {
				c.log.Warn("a voter does not answer", "node", w.node, "to", w.address, "err", err)
			}
			failing = true
			q.take() // drop stale requests
			clock.Pause(c.ctx, redialPause)
		case <-c.ctx.Done():
		}
	}
}

// serveLocal passes the queued requests to the local voter.
func (c *Client) serveLocal(q *queue) {
	responses := newResponder(c.own, c.node, func(batch []lease.Response) { c.handle(c.ctx, c.node, batch) })
	c.done.Go(func() { responses.run(c.ctx) })
	for {
		select {
		case <-q.ready:
		case <-c.ctx.Done():
			return
		}
		requests := q.take()
		for i := range requests {
			responses.handle(&requests[i])
		}
		responses.flush()
	}
}

// resendWithin is the age up to which the last requests on a failed link are sent again, perhaps over another one. The next
// renewal may come too late for a short lease.
const resendWithin = time.Second

// exchange connects, and sends requests until the connection ends.
func (c *Client) exchange(w endpoint, q *queue, answered func()) error {
	conn, err := transport.Dial(c.ctx, c.network, c.addresses(w), c.identity.ClientTLSByName(w.node), Protocol)
	if err != nil {
		return err
	}
	defer conn.Close()
	ended := make(chan error, 1)
	c.done.Go(func() { ended <- c.receive(w.node, conn, answered) })
	out := bufio.NewWriterSize(conn, bufferSize)
	for {
		requests := q.take()
		sentAt := time.Now()
		for i := range requests {
			_ = write(out, requests[i].Encode) // the writer keeps its first error
		}
		if out.Flush() != nil {
			conn.Close()
			return <-ended
		}
		select {
		case <-q.ready:
		case err := <-ended:
			if errors.Is(err, syscall.ETIMEDOUT) && time.Since(sentAt) < resendWithin {
				q.putBack()
			}
			return err
		}
	}
}

// addresses prefers the new address of a voter to that in the set, which another host may have by now.
func (c *Client) addresses(w endpoint) []netip.AddrPort {
	if c.Renumbered != nil {
		if at, renumbered := c.Renumbered(w.node); renumbered && at != w.address {
			return append(c.Links.Of(w.node, at), w.address)
		}
	}
	return c.Links.Of(w.node, w.address)
}

// receive delivers the responses of a voter until its connection ends. With TLS 1.3 only the first response proves that
// this node's certificate was accepted.
func (c *Client) receive(node string, conn net.Conn, answered func()) error {
	defer conn.Close()
	r := bufio.NewReaderSize(conn, bufferSize)
	var responses []lease.Response
	for {
		b, err := read(r)
		if err != nil {
			return err
		}
		resp, err := lease.DecodeResponse(b)
		if err != nil {
			return fmt.Errorf("answer: %w", err)
		}
		if answered != nil {
			answered()
			answered = nil
		}
		responses = append(responses, resp)
		if !frameBuffered(r) {
			c.handle(c.ctx, node, responses)
			responses = responses[:0]
		}
	}
}
