// Package enforcer stops strict services when srrd cannot, because it was killed, is masked, is frozen or hangs. Such a
// service may run only under a lease, which srrd keeps renewing.
//
// The enforcer is a separate process of the same program. It runs as root with real-time priority, outlives srrd, and
// has a control group that is not frozen with srrd's. srrd sends it the list of units (Client.Set) and writes renewed
// deadlines into shared memory (Client.Renew). When a deadline passes, the enforcer acts on its own:
//
//	Deadlines.Stop   it withdraws the addresses and asks systemd to stop the units
//	Deadlines.Kill   it kills the processes in the control groups until none is left
//
// The kill spares the calls with which srrd stops a service and verifies that (process.IsCleanup).
//
// It does not call primitives, so it cannot end a resource that only `stop` ends and no signal does: a mount, a
// container run by another daemon, a volume group. Such a resource stays until srrd is back or the host goes down.
// For those, and for its own failure, it feeds the watchdog device by the rules of package watchdog.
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
	"srr/internal/fencing/watchdog"
	"srr/internal/lease"
)

// Options configure a Client.
type Options struct {
	Dir      string       // srrd's run directory
	Boot     [16]byte     // ID of this boot
	Group    string       // srrd's control group or slice, after which the enforcer's is named
	Bus      *systemd.Bus // nil: PID 1 is not systemd
	Software string       // an enforcer of another version is replaced
	Flags    []string     // for the enforcer's command line
	Log      *slog.Logger
	// Acted is called when the enforcer has reached a step with a unit. It must not block.
	Acted func(unit string, done Step)
	// Trouble is called when no enforcer has been running for a while, and when one runs again.
	Trouble func(lasting bool)
}

// Client is srrd's side of the enforcer. It keeps an enforcer running from the first Set on.
type Client struct {
	opt    Options
	shared *sharedDeadlines
	memory *os.File // the file of the shared deadlines
	cancel context.CancelFunc
	done   sync.WaitGroup

	unguarded []Unit        // the stored list, if Open found no enforcer
	unstored  chan struct{} // capacity 1: the list has changed since it was stored

	mu      sync.Mutex // guards the following
	cells   map[string]int
	units   []entry
	number  uint64 // sequence number of the list
	waiting map[chan error]uint64
	changed chan struct{} // closed by the next Set
	closed  bool
	restart bool // see ExpectRestart

	settings watchdog.Settings
	watchdog watchdog.Status
}

// ErrClosed is the result of a Set that no enforcer has acknowledged before Close.
var ErrClosed = errors.New("the enforcer is closed")

// Open returns a client and the units that the enforcer of a previous srrd already guards, with their deadlines and
// texts. These stay in force until the first Set. If no enforcer responds, it returns the list that the previous srrd
// has stored.
func Open(opt Options) (*Client, []Unit, error) {
	b, memory, err := newSharedDeadlines()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	f := newClient(opt, b, memory)
	f.cancel = cancel
	first, err := dial(f.path(), memory)
	if err != nil && first != nil {
		opt.Log.Error("the running enforcer does not respond; replacing it", "err", err)
	}
	var units []Unit
	if err == nil {
		units = first.hello.Units
	} else {
		units = f.load()
		f.unguarded = slices.Clone(units)
	}
	f.done.Go(func() { f.keepStored(ctx) })
	f.done.Go(func() {
		subprocess.Supervise(ctx, "enforcer", opt.Log, opt.Trouble, func(ctx context.Context) error {
			l := first
			first = nil
			return f.supervise(ctx, l)
		})
	})
	return f, units, nil
}

func newClient(opt Options, b *sharedDeadlines, memory *os.File) *Client {
	return &Client{
		opt: opt, shared: b, memory: memory, unstored: make(chan struct{}, 1),
		cells: map[string]int{}, waiting: map[chan error]uint64{}, changed: make(chan struct{}),
	}
}

func (c *Client) path() string { return filepath.Join(c.opt.Dir, socket) }

// Set replaces the list of guarded units. The channel delivers the enforcer's acknowledgement; no service may be
// started under a lease before that. While no enforcer runs, the client keeps starting one and gives it the latest
// list.
func (c *Client) Set(units []Unit) <-chan error {
	c.mu.Lock()
	defer c.mu.Unlock()
	answer := make(chan error, 1)
	if c.closed {
		answer <- ErrClosed
		return answer
	}
	next, named := make([]entry, 0, len(units)), make(map[string]bool, len(units))
	for _, u := range units {
		i, ok := c.cells[u.Name]
		if !ok {
			i = len(c.cells)
			if i == maxUnits {
				answer <- fmt.Errorf("guard %s: srrd has reached its limit of %d strict services since it started: systemctl restart srrd", u.Name, maxUnits)
				return answer
			}
			c.cells[u.Name] = i
		}
		c.write(i, u.At)
		next, named[u.Name] = append(next, entry{u, i}), true
	}
	for _, e := range c.units {
		if !named[e.Unit.Name] {
			c.shared.write(e.Cell, lease.Deadlines{})
		}
	}
	c.number++
	c.units, c.waiting[answer] = next, c.number
	close(c.changed)
	c.changed = make(chan struct{})
	c.storeSoon()
	return answer
}

// Renew moves the deadlines of a unit of the last Set. It only writes shared memory, and does not block.
func (c *Client) Renew(name string, at lease.Deadlines) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, ok := c.cells[name]; ok {
		c.write(i, at)
		c.storeSoon()
	}
}

// ExpectRestart moves each Stop deadline to Kill, from now on: systemd is about to start the next srrd,
// which on a busy host may take longer than half a lease. Only Kill matters for exclusion.
func (c *Client) ExpectRestart() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.restart = true
	for _, e := range c.units {
		c.write(e.Cell, c.shared.read(e.Cell))
	}
	c.storeSoon()
}

func (c *Client) write(cell int, at lease.Deadlines) {
	if c.restart {
		at.Stop = at.Kill
	}
	c.shared.write(cell, at)
}

// Deadlines returns the deadlines of a unit as the enforcer reads them; zero: the unit is not guarded.
func (c *Client) Deadlines(name string) (at lease.Deadlines) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, ok := c.cells[name]; ok {
		at = c.shared.read(i)
	}
	return at
}

// Close leaves the enforcer running: it exits by itself when it guards nothing, and otherwise waits for the next srrd.
func (c *Client) Close() error {
	c.cancel()
	c.done.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.acknowledge(c.number, ErrClosed)
	return c.memory.Close()
}

// acknowledge completes all calls of Set up to a sequence number.
func (c *Client) acknowledge(number uint64, err error) {
	for ch, n := range c.waiting {
		if n <= number {
			ch <- err
			delete(c.waiting, ch)
		}
	}
}
