package enforcer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/subprocess"
)

const (
	// pingInterval is how often srrd checks that the enforcer is responsive.
	pingInterval = 5 * time.Second
	// responseTimeout is how long the enforcer may take to respond.
	responseTimeout = 2 * time.Second
)

var errSilent = errors.New("the enforcer does not answer")

// supervise handles one enforcer process: it finds or starts it, sends it each list, and pings it. l is an existing
// connection, or nil.
func (c *Client) supervise(ctx context.Context, l *link) error {
	if l == nil && !c.needed(ctx) {
		return nil
	}
	l, err := c.connect(ctx, l)
	if err != nil {
		return err
	}
	defer l.conn.Close()
	defer context.AfterFunc(ctx, func() { l.conn.Close() })()
	heard, ended := make(chan struct{}, 1), make(chan error, 1)
	go func() { ended <- c.receive(l, heard) }()
	for has := uint64(0); ; {
		o, changed := c.nextRequest(has)
		if err := l.send(o); err != nil {
			return fmt.Errorf("communicate with the enforcer: %w", err)
		}
		if err := awaitResponse(heard, ended); err != nil {
			return err
		}
		has = o.Number
		select {
		case <-changed:
		case <-time.After(pingInterval):
		case err := <-ended:
			return err
		}
	}
}

// needed waits for the first list, and reports false if ctx ends first. An empty list counts, too: an enforcer that is
// already running does not delay the first lease.
func (c *Client) needed(ctx context.Context) bool {
	for {
		c.mu.Lock()
		n, changed := c.number, c.changed
		c.mu.Unlock()
		if n > 0 {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// nextRequest returns the request for an enforcer that has the list with the given number; 0: none from this srrd.
func (c *Client) nextRequest(has uint64) (o request, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	o.Number = c.number
	if c.number > has {
		o.List, o.Units, o.Watchdog = true, slices.Clone(c.units), c.settings
		for i := range o.Units { // for a successor of that enforcer
			o.Units[i].Unit.At = c.shared.read(o.Units[i].Cell)
		}
	}
	return o, c.changed
}

// receive processes the enforcer's messages until the connection ends.
func (c *Client) receive(l *link, heard chan<- struct{}) error {
	defer c.lostWatchdog()
	for {
		var n report
		if err := l.in.Decode(&n); err != nil {
			return fmt.Errorf("the enforcer exited: %w", err)
		}
		if n.Unit != "" {
			c.opt.Acted(n.Unit, n.Done)
			continue
		}
		c.mu.Lock()
		c.noteWatchdog(n.Watchdog)
		c.acknowledge(n.Number, nil)
		c.mu.Unlock()
		if n.Unasked {
			continue
		}
		select {
		case heard <- struct{}{}:
		default:
		}
	}
}

// send has a timeout, because a long list fills the socket buffer of a frozen enforcer.
func (l *link) send(o request) error {
	return within(l.conn, responseTimeout, func() error { return l.out.Encode(o) })
}

// awaitResponse waits for responseTimeout, not counting stalls of the host.
func awaitResponse(heard <-chan struct{}, ended <-chan error) error {
	ctx, cancel := clock.WithTimeout(context.Background(), responseTimeout)
	defer cancel()
	select {
	case <-heard:
		return nil
	case err := <-ended:
		return err
	case <-ctx.Done():
		return errSilent
	}
}

// connect returns a connection to an enforcer of this build. One of another build, or a hung one, is replaced: the new
// process takes over its units and then terminates it.
func (c *Client) connect(ctx context.Context, l *link) (*link, error) {
	if l == nil {
		l, _ = dial(c.path(), c.memory) // an error means that there is none, or that it hangs
	}
	if l != nil {
		c.resident().Adopt(ctx, l.conn)
	}
	if l != nil && l.hello.Software == subprocess.Build(c.opt.Software) {
		return l, nil
	}
	if l != nil && l.hello.Software != "" {
		// On a busy host the new enforcer takes seconds to start. The old one follows our deadlines until then.
		o, _ := c.nextRequest(0)
		_ = l.send(o) // if that fails, it keeps the earlier deadlines
	}
	err := c.resident().Start(ctx)
	switch {
	case err != nil && l != nil && l.hello.Software != "":
		c.opt.Log.Warn("the enforcer of another version keeps running, because a new one could not be started", "err", err)
		return l, nil
	case l != nil:
		l.conn.Close()
	}
	if err != nil {
		return nil, err
	}
	if l, err = dial(c.path(), c.memory); err != nil && l != nil {
		l.conn.Close()
	}
	return l, err
}

// resident describes the enforcer's process.
func (c *Client) resident() *subprocess.Resident {
	r := &subprocess.Resident{
		Name: "enforcer", Cgroup: "fence", Purpose: "ends strict services when srrd cannot", Group: c.opt.Group, Log: c.opt.Log,
		Args: append([]string{Command, c.opt.Dir, subprocess.Build(c.opt.Software)}, c.opt.Flags...),
	}
	if c.opt.Bus != nil {
		r.Enclose = c.opt.Bus.Enclose
	}
	return r
}
