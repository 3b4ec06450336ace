package anycast

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"srr/lab"
)

const (
	sourcePorts   = 200
	queryInterval = time.Millisecond
	// answerTimeout is how long the client waits for the last answers.
	answerTimeout = 2 * time.Second
)

// query is one query of the client.
type query struct {
	at   time.Time
	node string // that answered; "": none
}

// client sends DNS queries over UDP to one address, from its source ports in turn. Query i uses port i % sourcePorts,
// and the ID i / sourcePorts.
type client struct {
	sockets []*net.UDPConn
	stop    context.CancelFunc
	sender  sync.WaitGroup
	readers sync.WaitGroup

	mu      sync.Mutex
	queries []query
}

// startClient starts to query a server from the lab's client. The caller must call finish.
func startClient(ctx context.Context, l *lab.Lab, server netip.Addr) (*client, error) {
	c := &client{}
	err := lab.InNamespace(l.NodeNamespace("cl"), func() error {
		for range sourcePorts {
			socket, err := net.ListenUDP("udp4", nil)
			if err != nil {
				return err
			}
			c.sockets = append(c.sockets, socket)
		}
		return nil
	})
	if err != nil {
		c.close()
		return nil, err
	}
	ctx, c.stop = context.WithCancel(ctx)
	for port := range c.sockets {
		c.readers.Go(func() { c.receive(port) })
	}
	c.sender.Go(func() { c.send(ctx, netip.AddrPortFrom(server, 53)) })
	return c, nil
}

func question(id uint16) *dns.Msg {
	m := new(dns.Msg).SetQuestion(nodeName, dns.TypeTXT)
	m.Id = id
	return m
}

// answeredBy returns the name of the host that sent a correct answer; "" for any other message.
func answeredBy(m *dns.Msg) string {
	if len(m.Answer) == 1 {
		if txt, ok := m.Answer[0].(*dns.TXT); ok && len(txt.Txt) == 1 {
			return txt.Txt[0]
		}
	}
	return ""
}

func (c *client) send(ctx context.Context, server netip.AddrPort) {
	began := time.Now()
	for i := 0; ctx.Err() == nil; i++ {
		time.Sleep(time.Until(began.Add(time.Duration(i) * queryInterval))) // unlike a ticker, this catches up after a stall
		c.mu.Lock()
		c.queries = append(c.queries, query{at: time.Now()})
		c.mu.Unlock()
		// A query that cannot be sent, for want of a route, counts as lost.
		if wire, err := question(uint16(i / sourcePorts)).Pack(); err == nil {
			_, _ = c.sockets[i%sourcePorts].WriteToUDPAddrPort(wire, server)
		}
	}
}

func (c *client) receive(port int) {
	buffer := make([]byte, dns.MinMsgSize)
	for {
		n, err := c.sockets[port].Read(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		var m dns.Msg
		if err != nil || m.Unpack(buffer[:n]) != nil {
			continue
		}
		c.mu.Lock()
		if i := int(m.Id)*sourcePorts + port; i < len(c.queries) {
			c.queries[i].node = answeredBy(&m)
		}
		c.mu.Unlock()
	}
}

// finish stops sending, waits for outstanding answers, and returns the result.
func (c *client) finish() loss {
	c.stop()
	c.sender.Wait()
	for !c.complete() {
		time.Sleep(waiting.Interval)
	}
	c.close()
	return lossOf(c.queries)
}

// complete reports whether every query has an answer, or has timed out.
func (c *client) complete() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !slices.ContainsFunc(c.queries, func(q query) bool { return q.node == "" && time.Since(q.at) < answerTimeout })
}

func (c *client) close() {
	for _, socket := range c.sockets {
		_ = socket.Close()
	}
	c.readers.Wait()
}

// loss is what a client saw during a step.
type loss struct {
	sent, lost int
	span       time.Duration  // from the first lost query to the last
	ports      int            // source ports that lost a query
	byNode     map[string]int // lost queries, by the node that had last answered their port
	answered   map[string]int // by node
}

func lossOf(queries []query) loss {
	l := loss{sent: len(queries), byNode: map[string]int{}, answered: map[string]int{}}
	var server [sourcePorts]string
	var first time.Time
	affected := map[int]bool{}
	for i, q := range queries {
		port := i % sourcePorts
		if q.node != "" {
			server[port] = q.node
			l.answered[q.node]++
			continue
		}
		l.lost++
		if l.lost == 1 {
			first = q.at
		}
		l.span, affected[port] = q.at.Sub(first), true
		l.byNode[server[port]]++
	}
	l.ports = len(affected)
	return l
}
