// Package enforcer ends strict services when srrd cannot: because it was killed, is masked, frozen
// or hangs for ever. Such a service may run only under a lease, which srrd renews each second.
//
// The fence is a process of its own, this program once more. It is root, outlives srrd, is in a
// control group that nobody freezes with srrd, and comes before other processes. srrd tells it
// what runs under which lease, and writes new deadlines into memory that both have. When one is
// over the fence acts, without asking:
//
//	half of the lease   addresses are withdrawn, and systemd is asked to stop units
//	85 % of it          what is in the control groups is killed, until nothing is left
//
// It knows no primitives. What only `stop` ends, and no signal, it cannot end: a mount, a
// container that somebody else runs, a volume group. Such a resource stays where it is until
// srrd is back, or the host ends. Nor can it do anything while the whole machine stands still;
// then it does it right afterwards.
package enforcer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"srr/internal/agent/systemd"
	"srr/internal/base/subprocess"
	"srr/internal/lease"
)

// Options of a Fence.
type Options struct {
	Dir      string       // srrd's run directory
	Boot     [16]byte     // ID of this boot
	Group    string       // name of srrd's control group, or slice: the fence's is called after it
	Bus      *systemd.Bus // nil: process 1 is not systemd
	Software string       // a fence of another version is replaced
	Flags    []string     // of the helper's command
	Log      *slog.Logger
	// Acted hears how far the fence has gone with a unit. It must not wait.
	Acted func(unit string, done Step)
	// Trouble hears that there has been no fence for a while, and that there is one again.
	Trouble func(lasting bool)
}

// Client is srrd's side. It keeps a fence running from the first list on.
type Client struct {
	opt    Options
	board  *board
	memory *os.File // of the board
	cancel context.CancelFunc
	done   sync.WaitGroup

	unguarded []Unit        // the stored list, if Open has found no fence
	unstored  chan struct{} // capacity 1: the list has changed since it was stored

	mu      sync.Mutex // guards the following
	cells   map[string]int
	units   []entry
	number  uint64 // of the list
	waiting map[chan error]uint64
	changed chan struct{} // closed with the next list
	closed  bool
	restart bool // see ExpectRestart
}

// ErrClosed is what a list is answered with that no fence has taken before Close.
var ErrClosed = errors.New("the fence is closed")

// Open returns srrd's side of the fence, and what a fence that an earlier srrd has left guards
// already, with its deadlines and texts. That goes on as it is until the first Set. If no fence
// answers, it returns the list that the earlier srrd has stored.
func Open(opt Options) (*Client, []Unit, error) {
	b, memory, err := newBoard()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	f := newFence(opt, b, memory)
	f.cancel = cancel
	first, err := dial(f.path(), memory)
	if err != nil && first != nil {
		opt.Log.Error("the running fence process does not respond; replacing it", "err", err)
	}
	var units []Unit
	if err == nil {
		units = first.is.Units
	} else {
		units = f.load()
		f.unguarded = slices.Clone(units)
	}
	f.done.Go(func() { f.keepStored(ctx) })
	f.done.Go(func() {
		subprocess.Supervise(ctx, "fence", opt.Log, opt.Trouble, func(ctx context.Context) error {
			l := first
			first = nil
			return f.life(ctx, l)
		})
	})
	return f, units, nil
}

func newFence(opt Options, b *board, memory *os.File) *Client {
	return &Client{
		opt: opt, board: b, memory: memory, unstored: make(chan struct{}, 1),
		cells: map[string]int{}, waiting: map[chan error]uint64{}, changed: make(chan struct{}),
	}
}

func (f *Client) path() string { return filepath.Join(f.opt.Dir, socket) }

// Set tells everything that is to be guarded. The channel answers when a fence has it: nothing
// may be started under a lease before. While there is no fence, one is started again and again,
// and the last list is given to it.
func (f *Client) Set(units []Unit) <-chan error {
	f.mu.Lock()
	defer f.mu.Unlock()
	answer := make(chan error, 1)
	if f.closed {
		answer <- ErrClosed
		return answer
	}
	next, named := make([]entry, 0, len(units)), make(map[string]bool, len(units))
	for _, u := range units {
		i, ok := f.cells[u.Name]
		if !ok {
			if i = len(f.cells); i == maxUnits {
				answer <- fmt.Errorf("guard %s: srrd has reached its limit of %d strict services since it started: systemctl restart srrd", u.Name, maxUnits)
				return answer
			}
			f.cells[u.Name] = i
		}
		f.write(i, u.At)
		next, named[u.Name] = append(next, entry{u, i}), true
	}
	for _, e := range f.units {
		if !named[e.Unit.Name] {
			f.board.write(e.Cell, lease.Deadlines{})
		}
	}
	f.number++
	f.units, f.waiting[answer] = next, f.number
	close(f.changed)
	f.changed = make(chan struct{})
	f.storeSoon()
	return answer
}

// Renew moves the deadlines of a unit that the last Set has named. It does not wait, and
// the fence finds them whenever it looks.
func (f *Client) Renew(name string, at lease.Deadlines) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i, ok := f.cells[name]; ok {
		f.write(i, at)
		f.storeSoon()
	}
}

// ExpectRestart moves each Stop deadline to Kill, from now on: systemd is about to start the next srrd,
// which on a busy host may take longer than half a lease. Only Kill matters for exclusion.
func (f *Client) ExpectRestart() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restart = true
	for _, e := range f.units {
		f.write(e.Cell, f.board.read(e.Cell))
	}
	f.storeSoon()
}

func (f *Client) write(cell int, at lease.Deadlines) {
	if f.restart {
		at.Stop = at.Kill
	}
	f.board.write(cell, at)
}

// Deadlines returns those of a unit as the fence reads them; zero: it guards no such unit.
func (f *Client) Deadlines(name string) (at lease.Deadlines) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i, ok := f.cells[name]; ok {
		at = f.board.read(i)
	}
	return at
}

// Close leaves the fence alone: it ends by itself when it guards nothing, and otherwise waits for
// the next srrd.
func (f *Client) Close() error {
	f.cancel()
	f.done.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.answer(f.number, ErrClosed)
	return f.memory.Close()
}

// answer is for all lists up to a number.
func (f *Client) answer(number uint64, err error) {
	for c, n := range f.waiting {
		if n <= number {
			c <- err
			delete(f.waiting, c)
		}
	}
}
