package server

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"srr/internal/mirror"
)

// unit is one mirror on this node: its copy, and its disk while this node holds it. One goroutine does
// what may take long; leases and records come past it.
type unit struct {
	process *process
	service string
	log     *slog.Logger
	wake    chan struct{} // capacity 1
	ended   chan struct{}
	closed  chan struct{}
	stuck   time.Time      // since when an attempt waits for the copy; only step uses it
	gone    bool           // the device has vanished since the copy was opened last; only step uses it
	bare    bareMountPoint // only run uses it

	failedResync uint64 // the epoch of the last one; only step uses it

	// opening is held while the device is opened or examined: each would find it in use by the other.
	opening sync.Mutex
	stalled stalls // while it opens the device

	mu        sync.Mutex // guards the following
	node      string
	identity  Identity
	want      DesiredMirror
	mirror    string // its identity, as the voters said last
	record    string // the last Want.Data that was not empty: a new srrd orders before it has heard the voters
	problem   string // with the copy
	copy      *Replica
	unfit     bool // the copy is open, but its generation is too low or its device too small
	growth    Growth
	front     *Volume
	outlet    outlet // nil with a front: it only resyncs
	serving   uint64
	busy      bool
	suspended bool   // as in State
	left      uint64 // the epoch of a device that a process which was killed has left; 0: there is none
	why       string // it has ended, or did not begin
	tried     uint64 // the attempt that this was
}

func newUnit(p *process, service string) *unit {
	u := &unit{process: p, service: service, log: p.log.With("service", service), wake: make(chan struct{}, 1), ended: make(chan struct{}), closed: make(chan struct{})}
	u.left = p.suspended.epochs()[service]
	for epoch := range leftovers(service) {
		u.left = max(u.left, epoch)
	}
	go u.run()
	return u
}

// close lets the device go. No program uses the disk.
func (u *unit) close() {
	close(u.ended)
	<-u.closed
}

// take hears what srrd wants. What a holder waits for it gets at once.
func (u *unit) take(node string, id Identity, w *DesiredMirror) {
	u.mu.Lock()
	u.node, u.identity, u.want, u.record = node, id, *w, cmp.Or(w.Data, u.record)
	u.suspended = u.suspended && w.Suspend
	front := u.front
	u.mu.Unlock()
	if front != nil {
		front.lease(&w.Lease, w.Data)
		front.meet(w.Peers)
		front.configure(w.Settings)
		front.change(w.Change)
	}
	u.awake()
}

func (u *unit) awake() {
	select {
	case u.wake <- struct{}{}:
	default:
	}
}

func (u *unit) run() {
	for {
		select {
		case <-u.wake:
		case <-time.After(time.Second):
		case <-u.ended:
			if u.copy != nil {
				u.closeCopy()
			}
			u.bare.set("", u.log)
			close(u.closed)
			return
		}
		u.step()
		u.noteSuspended()
		u.process.changed()
	}
}

// idle reports whether no program uses the disk here.
func (u *unit) idle() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.front == nil && u.left == 0
}

// copyOf returns the copy for another node, or why it gets none; neither: this is another mirror. It does
// not ask the disk, which may hang while all mirrors of the process wait.
func (u *unit) copyOf(id, node string) (*Replica, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	r, _ := mirror.Parse(cmp.Or(u.want.Data, u.record)) // an unreadable record has no replicas
	switch {
	case u.mirror != id:
		return nil, nil
	case r.Of(node) == nil:
		return nil, fmt.Errorf("it knows of no replica of this mirror on %s, and serves only nodes that have one", node)
	case u.copy == nil:
		return nil, errors.New(cmp.Or(u.problem, "its replica is being opened"))
	}
	return u.copy, nil
}

func (u *unit) state() State {
	u.mu.Lock()
	s := State{Service: u.service, Serving: u.serving, Used: u.left, Busy: u.busy, Tried: u.tried, Ended: u.why, Problem: u.problem, Suspended: u.suspended}
	s.Hangs = u.stalled.Load() > 0 || u.copy != nil && u.copy.stalled.Load() > 0
	if u.copy != nil {
		s.Device, s.CanResync = u.copy.disk.Path(), !s.Hangs && !u.unfit
	}
	if u.serving != 0 {
		s.Growth = u.growth
		s.Growth.Size = u.front.Size()
	}
	if s.Hangs && u.front == nil { // step may be what hangs
		s.Problem = errHangs(u.want.Device).Error()
	}
	front, epoch := u.front, &s.Used
	if u.outlet == nil {
		epoch = &s.Resyncing
	}
	u.mu.Unlock()
	if front != nil {
		*epoch = front.epoch()
		s.Asked, s.Copies = front.state()
		s.Verify = front.verifyState()
	}
	return s
}

// openTime is how long programs wait for a copy that does not open: a process that was killed keeps the
// device until its last write has ended.
const openTime = 10 * time.Second

// step brings this node closer to what srrd wants.
func (u *unit) step() {
	u.mu.Lock()
	w, front, tried := u.want, u.front, u.tried
	u.mu.Unlock()
	if front != nil && u.outlet == nil {
		u.stepResync(front, &w, tried)
		return
	}
	serve := w.Serve && w.Lease.Epoch != 0
	if front == nil {
		err := u.releaseLeftover(w)
		if err == nil {
			err = u.tidy(&w)
		}
		if err == nil {
			err = u.openCopy(&w)
		}
		if err == nil && !w.Serve { // a takeover would be too late to find that out
			u.bare.set(w.Mount, u.log)
			err = w.Check()
			u.beginResync(&w) // also where the disk cannot be mounted
		}
		switch {
		case err == nil || !serve || tried == w.Attempt:
			u.stuck = time.Time{}
		case u.stuck.IsZero():
			u.stuck = time.Now()
		case time.Since(u.stuck) >= openTime:
			u.finish(w.Attempt, err)
		}
		if u.complain(err); err != nil {
			return
		}
	}
	switch {
	case front == nil && serve && tried != w.Attempt && !w.Suspend:
		u.setBusy(true)
		u.finish(w.Attempt, u.begin(&w))
		u.setBusy(false)
	case front != nil && (!w.Serve || w.Lease.Epoch != 0 && front.epoch() != w.Lease.Epoch):
		u.leave(front)
	case front != nil && front.ended() != nil:
		err := front.ended()
		u.leave(front)
		u.finish(w.Attempt, err)
	case front != nil:
		if err := u.outlet.fault(); err != nil {
			u.finish(w.Attempt, err) // at once: the release may wait for programs that only srrd can stop
			u.leave(front)
			u.finish(w.Attempt, err)
		} else if w.Suspend {
			u.suspend(front)
		} else {
			u.stepServing(front, &w)
		}
	}
}

// stepServing is step while programs use the disk, and are to go on.
func (u *unit) stepServing(f *Volume, w *DesiredMirror) {
	if d, is := u.outlet.(*device); is {
		d.tune(w.Settings)
	}
	u.stepGrowth(f, w)
}

// tidy removes the device of a process that was killed, unless it is still to be served under the same lease.
func (u *unit) tidy(w *DesiredMirror) error {
	keep := w.Lease.Epoch
	switch {
	case u.left == 0 || w.Serve && keep == 0: // nobody knows yet whether it does
		return nil
	case w.Serve && keep == u.left && u.tried != w.Attempt:
		return nil
	}
	u.process.suspended.drop(u.service)
	if err := abandon(u.service, 0); err != nil {
		return fmt.Errorf("clean up after a killed mirror process: %w", err)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.left = 0
	return nil
}

func (u *unit) setBusy(busy bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.busy = busy
}

// finish notes how a use has begun or ended.
func (u *unit) finish(attempt uint64, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.tried, u.why = attempt, ""; err != nil {
		u.why = err.Error()
	}
}

func (u *unit) complain(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	u.mu.Lock()
	changed := u.problem != text
	u.problem = text
	u.mu.Unlock()
	if changed && err != nil && !errors.Is(err, errUnheard) {
		u.log.Warn("the replica of this node cannot be used; it is tried again", "err", err)
	}
}

// superseded: another node takes the disk. Nothing here may use it then.
func (u *unit) superseded(epoch uint64) {
	u.mu.Lock()
	front := u.front
	u.mu.Unlock()
	if front != nil && front.epoch() < epoch {
		front.superseded(epoch)
		u.awake()
	}
}

// newFront makes this node the primary.
func (u *unit) newFront(w *DesiredMirror, r *mirror.Record) (*Volume, error) {
	u.mu.Lock()
	o := VolumeOptions{
		Node: u.node, Own: u.copy, Peers: w.Peers, Identity: u.identity, Log: u.log, Epoch: w.Lease.Epoch, Record: *r,
		Recorded: w.Lease.Recorded, Until: w.Lease.Until, Settings: w.Settings, Budget: &u.process.budget, Changed: u.process.changed,
	}
	u.mu.Unlock()
	return NewVolume(o)
}

// begin lets programs use the disk on this node.
func (u *unit) begin(w *DesiredMirror) error {
	r, err := mirror.Parse(w.Data)
	if err != nil {
		return err
	}
	f := u.front // of a resync
	if f == nil {
		if f, err = u.newFront(w, &r); err != nil {
			return err
		}
	}
	out := newOutlet(w, f, &u.process.suspended, u.log)
	u.mu.Lock()
	u.front, u.outlet = f, out
	u.mu.Unlock()
	u.process.changed()
	if err = f.ready(); err == nil {
		err = out.open(r.Make)
	}
	if err == nil && r.Make != "" {
		err = f.formatted()
	}
	if err != nil {
		u.leave(f)
		return err
	}
	f.open()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.serving, u.left, u.growth.Problem = w.Lease.Epoch, 0, ""
	return nil
}

// leave takes the disk from programs, and gives it back unless a resync goes on.
func (u *unit) leave(f *Volume) {
	u.mu.Lock()
	u.serving = 0
	out, fault := u.outlet, u.why
	u.mu.Unlock()
	u.process.changed()
	for {
		u.mu.Lock()
		force := u.want.Force || f.ended() != nil
		u.mu.Unlock()
		err := out.close(force)
		if err == nil {
			break
		}
		u.mu.Lock()
		u.why = strings.TrimPrefix(fault+"; "+err.Error(), "; ")
		u.mu.Unlock()
		u.process.changed()
		time.Sleep(again)
	}
	if !u.keepsResyncing(f) {
		f.leave()
		f.Close()
		f = nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.front, u.outlet, u.why = f, nil, ""
}
