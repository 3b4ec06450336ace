package enforcer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/subprocess"
)

const (
	// pingInterval is how often srrd checks that the enforcer is responsive.
	lookAfter = 5 * time.Second
	// responseTimeout is how long the enforcer may take to respond.
	answerTime = 2 * time.Second
)

var errSilent = errors.New("the fence does not answer")

// supervise handles one enforcer process: it finds or starts it, sends it each list, and pings it. l is an existing
// connection, or nil.
func (f *Client) life(ctx context.Context, l *link) error {
	if l == nil && !f.needed(ctx) {
		return nil
	}
	l, err := f.reach(ctx, l)
	if err != nil {
		return err
	}
	defer l.conn.Close()
	defer context.AfterFunc(ctx, func() { l.conn.Close() })()
	heard, ended := make(chan struct{}, 1), make(chan error, 1)
	go func() { ended <- f.hear(l, heard) }()
	for has := uint64(0); ; {
		o, changed := f.order(has)
		_ = l.conn.SetWriteDeadline(time.Now().Add(answerTime)) // a long list fills the socket buffer of a frozen enforcer
		if err := l.out.Encode(o); err != nil {
			return fmt.Errorf("communicate with the fence: %w", err)
		}
		if err := answered(heard, ended); err != nil {
			return err
		}
		has = o.Number
		select {
		case <-changed:
		case <-time.After(lookAfter):
		case err := <-ended:
			return err
		}
	}
}

// needed waits for the first list, and reports false if ctx ends first. An empty list counts, too: an enforcer that is
// already running does not delay the first lease.
func (f *Client) needed(ctx context.Context) bool {
	for {
		f.mu.Lock()
		n, changed := f.number, f.changed
		f.mu.Unlock()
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
func (f *Client) order(has uint64) (o order, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o.Number = f.number
	if f.number > has {
		o.List, o.Units = true, slices.Clone(f.units)
		for i := range o.Units { // for a successor of that enforcer
			o.Units[i].Unit.At = f.board.read(o.Units[i].Cell)
		}
	}
	return o, f.changed
}

// receive processes the enforcer's messages until the connection ends.
func (f *Client) hear(l *link, heard chan<- struct{}) error {
	for {
		var n news
		if err := l.in.Decode(&n); err != nil {
			return fmt.Errorf("the fence process exited: %w", err)
		}
		if n.Unit != "" {
			f.opt.Acted(n.Unit, n.Done)
			continue
		}
		f.mu.Lock()
		f.answer(n.Number, nil)
		f.mu.Unlock()
		select {
		case heard <- struct{}{}:
		default:
		}
	}
}

// awaitResponse waits in two halves: if srrd itself was frozen, the first timeout expires before the response can be
// read.
func answered(heard <-chan struct{}, ended <-chan error) error {
	for range 2 {
		select {
		case <-heard:
			return nil
		case err := <-ended:
			return err
		case <-time.After(answerTime / 2):
		}
	}
	return errSilent
}

// connect returns a connection to an enforcer of this build. One of another build, or a hung one, is replaced: the new
// process takes over its units and then terminates it.
func (f *Client) reach(ctx context.Context, l *link) (*link, error) {
	if l == nil {
		l, _ = dial(f.path(), f.memory) // an error means that there is none, or that it hangs
	}
	if l != nil && l.is.Software == subprocess.Build(f.opt.Software) {
		return l, nil
	}
	if l != nil && l.is.Software != "" {
		// On a busy host the new enforcer takes seconds to start. The old one follows our deadlines until then.
		o, _ := f.order(0)
		_ = l.conn.SetWriteDeadline(time.Now().Add(answerTime))
		_ = l.out.Encode(o) // if that fails, it keeps the earlier deadlines
	}
	err := f.start(ctx)
	switch {
	case err != nil && l != nil && l.is.Software != "":
		f.opt.Log.Warn("the fence process of another version keeps running, because a new one could not be started", "err", err)
		return l, nil
	case l != nil:
		l.conn.Close()
	}
	if err != nil {
		return nil, err
	}
	if l, err = dial(f.path(), f.memory); err != nil && l != nil {
		l.conn.Close()
	}
	return l, err
}

// start starts an enforcer, and returns when it accepts connections.
func (f *Client) start(ctx context.Context) error {
	r := subprocess.Resident{
		Name: "fence", Purpose: "ends strict services when srrd cannot", Group: f.opt.Group, Log: f.opt.Log,
		Args: append([]string{Command, f.opt.Dir, subprocess.Build(f.opt.Software)}, f.opt.Flags...),
	}
	if f.opt.Bus != nil {
		r.Enclose = f.opt.Bus.Enclose
	}
	return r.Start(ctx)
}
