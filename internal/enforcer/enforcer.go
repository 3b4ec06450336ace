// Package enforcer stops strict services when srrd cannot, because it was killed, is masked, is frozen or hangs. Such a
// service may run only under a lease, which srrd renews each second.
//
// The enforcer is a separate process of the same program. It runs as root with real-time priority, outlives srrd, and
// has a control group that is not frozen with srrd's. srrd sends it the list of units (Client.Set) and writes renewed
// deadlines into shared memory (Client.Renew). When a deadline passes, the enforcer acts on its own:
//
//	50 % of the lease   it withdraws the addresses and asks systemd to stop the units
//	85 % of the lease   it kills the processes in the control groups until none is left
//
// It does not call primitives, so it cannot end a resource that only `stop` ends and no signal does: a mount, a
// container run by another daemon, a volume group. Such a resource stays until srrd is back or the host goes down.
// While the whole machine is suspended the enforcer cannot act either; it does so right afterwards.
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

// Options configure a Client.
type Options struct {
	Dir      string       // srrd's run directory
	Boot     [16]byte     // ID of this boot
	Group    string // srrd's control group or slice, after which the enforcer's is named
	Bus      *systemd.Bus // nil: PID 1 is not systemd
	Software string // an enforcer of another version is replaced
	Flags    []string // for the enforcer's command line
	Log      *slog.Logger
	// Acted is called when the enforcer has reached a step with a unit. It must not block.
	Acted func(unit string, done Step)
	// Trouble is called when no enforcer has been running for a while, and when one runs again.
	Trouble func(lasting bool)
}

// Client is srrd's side of the enforcer. It keeps an enforcer running from the first Set on.
type Client struct {
	opt    Options
	board  *board
	memory *os.File // the file of the shared deadlines
	cancel context.CancelFunc
	done   sync.WaitGroup

	unguarded []Unit // the stored list, if Open found no enforcer
	unstored  chan struct{} // capacity 1: the list has changed since it was stored

	mu      sync.Mutex // guards the following
	cells   map[string]int
	units   []entry
	number  uint64 // sequence number of the list
	waiting map[chan error]uint64
	changed chan struct{} // closed by the next Set
	closed  bool
	restart bool // see ExpectRestart
}

// ErrClosed is the result of a Set that no enforcer has acknowledged before Close.
var ErrClosed = errors.New("the fence is closed")

// Open returns a client and the units that the enforcer of a previous srrd already guards, with their deadlines and
// texts. These stay in force until the first Set. If no enforcer responds, it returns the list that the previous srrd
// has stored.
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

// Set replaces the list of guarded units. The channel delivers the enforcer's acknowledgement; no service may be
// started under a lease before that. While no enforcer runs, the client keeps starting one and gives it the latest
// list.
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

// Renew moves the deadlines of a unit of the last Set. It only writes shared memory, and does not block.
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

// Deadlines returns the deadlines of a unit as the enforcer reads them; zero: the unit is not guarded.
func (f *Client) Deadlines(name string) (at lease.Deadlines) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i, ok := f.cells[name]; ok {
		at = f.board.read(i)
	}
	return at
}

// Close leaves the enforcer running: it exits by itself when it guards nothing, and otherwise waits for the next srrd.
func (f *Client) Close() error {
	f.cancel()
	f.done.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.answer(f.number, ErrClosed)
	return f.memory.Close()
}

// acknowledge completes all calls of Set up to a sequence number.
func (f *Client) answer(number uint64, err error) {
	for c, n := range f.waiting {
		if n <= number {
			c <- err
			delete(f.waiting, c)
		}
	}
}
