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
	// lookAfter is how often srrd asks whether the fence is still there and awake.
	lookAfter = 5 * time.Second
	// answerTime is how long it may take for an answer.
	answerTime = 2 * time.Second
)

var errSilent = errors.New("the fence does not answer")

// life is that of one fence, as far as this srrd sees it: it is found or started, has the list,
// and is asked again and again. l is a connection that there is already, or nil.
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
		_ = l.conn.SetWriteDeadline(time.Now().Add(answerTime)) // a long list does not fit, and it may be frozen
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

// needed waits until there is a list, also one without anything in it, since a fence that is
// there already costs whoever gets a lease no time. It reports whether there will be one.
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

// order is the next one for a fence that has the list of that number; 0: none of ours.
func (f *Client) order(has uint64) (o order, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o.Number = f.number
	if f.number > has {
		o.List, o.Units = true, slices.Clone(f.units)
		for i := range o.Units { // for whom takes over from that fence
			o.Units[i].Unit.At = f.board.read(o.Units[i].Cell)
		}
	}
	return o, f.changed
}

// hear takes what the fence says, until the connection ends.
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

// answered waits for an answer, in two halves: after a srrd that was frozen itself, the first is
// over before the answer could be read.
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

// reach returns a connection to a fence of this build. One of another build, or one that hangs, is
// replaced: the new one takes over what it guards, and then ends it.
func (f *Client) reach(ctx context.Context, l *link) (*link, error) {
	if l == nil {
		l, _ = dial(f.path(), f.memory) // with an error: there is none, or it hangs
	}
	if l != nil && l.is.Software == subprocess.Build(f.opt.Software) {
		return l, nil
	}
	if l != nil && l.is.Software != "" {
		// On a busy host the new fence takes seconds to start. The old one follows our deadlines until then.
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

// start starts a fence, and returns when it can be reached.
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
