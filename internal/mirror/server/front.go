package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// Volume is the disk that programs use on the node that holds the mirror. It is a disk of package nbd.
type Volume struct {
	own      *Replica
	node     string
	identity Identity
	log      *slog.Logger
	geometry mirror.Geometry
	changed  func() // there is news for the voters, or for people

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	// io are the requests to the device of this node, which may hang; failed closes when the holder has ended.
	io     sync.WaitGroup
	failed chan struct{}

	reading, writing quota

	mu       sync.Mutex // guards the following
	holder   *mirror.Primary
	peers    map[string]netip.AddrPort
	links    map[string]*link
	first    mirror.Hello // with which this holder came to its own copy
	number   uint64       // of the last connection
	requests map[uint64]*request
	last     uint64
	told     string // what was asked of the voters when changed was called last
	over     bool
	opened   bool      // programs can use the disk
	good     []string  // nodes with good copies, as they were logged last
	acted    sync.Cond // the holder has done something
	timer    *time.Timer
	wakes    time.Duration
	cleared  chan struct{} // closes when the own copy has done the last Clear; nil: there was none

	salvaging int    // rewrites of single blocks that are under way; reads wait for them
	salvages  uint64 // how many have begun
}

// VolumeOptions are with what a Front begins.
type VolumeOptions struct {
	Node     string
	Own      *Replica
	Peers    map[string]netip.AddrPort // where other nodes serve their copies
	Identity Identity
	Log      *slog.Logger
	Epoch    uint64
	Record   mirror.Record // what the voters have
	Recorded bool          // a majority has Record, so Own may grow to its size
	Until    time.Duration // as in Renew
	Settings mirror.Settings
	Budget   *mirror.Budget // of the process
	// Changed is called when Asked, or what State says, has changed. It must not wait.
	Changed func()
}

// NewVolume takes the disk for this node. It returns when nothing of an older holder is on its way to the
// copy of this node any more.
func NewVolume(o VolumeOptions) (*Volume, error) {
	head := o.Own.disk.Head()
	if err := o.Record.MayStartFrom(o.Node, head.Generation); err != nil {
		return nil, err
	}
	now := clock.SinceBoot()
	f := &Volume{
		own: o.Own, node: o.Node, identity: o.Identity, log: o.Log, changed: o.Changed,
		number: uint64(now), // a later process begins with a higher one
		links:  map[string]*link{}, peers: o.Peers, requests: map[uint64]*request{}, failed: make(chan struct{}),
	}
	f.acted.L = &f.mu
	f.first = mirror.Hello{Mirror: head.Mirror, ID: head.ID, Epoch: o.Epoch, Number: f.number, Size: head.Size}
	if o.Recorded && o.Own.disk.Fits(o.Record.Size) == nil { // otherwise the unit follows up
		f.first.Size = max(head.Size, o.Record.Size)
	}
	_, _ = rand.Read(f.first.Key[:]) // it never fails
	w, zeros, err := o.Own.openOwn(f.first)
	if err == nil && w.Forgot { // programs that go on would take their next flush for good
		err = errors.New("a flush has failed under this lease, and what was written before may be gone")
	}
	if err != nil {
		return nil, fmt.Errorf("the replica of this node: %w", err)
	}
	f.geometry = o.Own.disk.Head().Geometry
	f.holder, err = mirror.NewPrimary(clock.SinceBoot(), mirror.Options{
		Node: o.Node, Record: o.Record, Geometry: f.geometry, Marks: w.Marks, Zeros: zeros, Generation: w.Generation,
		Settings: o.Settings, Budget: o.Budget, Until: o.Until, Wall: time.Now(),
	})
	if err != nil {
		return nil, err
	}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.mu.Lock()
	defer f.mu.Unlock()
	f.timer = time.AfterFunc(0, f.tick)
	return f, nil
}

// Close ends all connections. Requests that are open fail.
func (f *Volume) Close() {
	f.end()
	f.timer.Stop()
	f.cancel()
	f.done.Wait()
	f.abandonIO()
}

func (f *Volume) end() {
	f.with(func(h *mirror.Primary, now time.Duration) { h.End(now, errors.New("the disk was released")) })
}

// with has the holder do something, and does what it wants then.
func (f *Volume) with(do func(h *mirror.Primary, now time.Duration)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do(f.holder, clock.SinceBoot())
	f.act()
	f.acted.Broadcast()
}

// await returns when something is true of the holder, or why it has ended.
func (f *Volume) await(is func(*mirror.Primary) bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for !is(f.holder) && f.holder.Ended() == nil {
		f.acted.Wait()
	}
	return f.holder.Ended()
}

func (f *Volume) act() {
	out := f.holder.Effects()
	for _, node := range out.Hangups {
		if l := f.links[node]; l != nil {
			l.hangUp()
		}
	}
	for i := range out.Sends {
		f.send(out.Sends[i].Node, &out.Sends[i].Op)
	}
	for _, a := range out.Responses {
		if r := f.requests[a.Request]; r != nil {
			if r.answer <- a.OK; r.data != nil {
				f.writing.give(len(r.data))
			}
			delete(f.requests, a.Request)
		}
	}
	asked := ""
	if r := f.holder.Proposed(); r != nil {
		asked = r.String()
	}
	if over := f.holder.Ended() != nil; asked != f.told || over != f.over {
		if over && !f.over {
			close(f.failed)
		}
		f.told, f.over = asked, over
		f.logGood()
		f.reach()
		f.changed()
	}
	if next := f.holder.Deadline(); next < f.wakes || f.wakes == 0 {
		f.wakes = next
		f.timer.Reset(next - clock.SinceBoot())
	}
}

// logGood tells when other copies are good than before.
func (f *Volume) logGood() {
	r := f.holder.Record()
	var good, lacking []string
	for _, c := range r.Copies {
		if c.Good {
			good = append(good, c.Node)
		} else {
			lacking = append(lacking, c.Node)
		}
	}
	if slices.Equal(good, f.good) || f.holder.Proposed() != nil {
		return
	}
	if f.good = good; lacking == nil {
		f.log.Info("all replicas of the disk are up to date", "on", good)
	} else {
		f.log.Warn("not all replicas of the disk are up to date", "on", good, "lacking", lacking)
	}
}

// open says that programs can use the disk.
func (f *Volume) open() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.opened = true
	f.reach()
}

// reach opens a way to each other copy, as soon as the voters know who has the disk. Those that have to
// catch up wait until it is mounted: each write of the journal's replay would wait behind what they get.
func (f *Volume) reach() {
	if !f.holder.Ready() {
		return
	}
	r := f.holder.Record()
	for node, l := range f.links {
		if r.Of(node) == nil {
			l.end()
			delete(f.links, node)
		}
	}
	for _, c := range r.Copies {
		if _, known := f.peers[c.Node]; known && (c.Good || f.opened) && c.Node != f.node && f.links[c.Node] == nil {
			l := newLink(f, c.Node)
			f.links[c.Node] = l
			var ctx context.Context
			ctx, l.end = context.WithCancel(f.ctx)
			f.done.Go(func() { l.run(ctx) })
		}
	}
}

// meet takes where other nodes serve their copies: there may be more than at the beginning.
func (f *Volume) meet(peers map[string]netip.AddrPort) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.peers = peers
	f.reach()
}

// address is where a node serves its copies now.
func (f *Volume) address(node string) netip.AddrPort {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.peers[node]
}

func (f *Volume) tick() {
	f.with(func(h *mirror.Primary, now time.Duration) {
		f.wakes = 0
		h.Tick(now)
	})
}

// zeroData is what a replica is sent that cannot zero a range.
var zeroData [maxData]byte

// send brings an op to a copy, with its data.
func (f *Volume) send(node string, op *mirror.Op) {
	p := parcel{op: *op, sent: func() {}}
	switch {
	case op.Kind == mirror.Write && op.Request == 0:
		p.data = zeroData[:op.Length]
	case op.Kind == mirror.Write:
		r := f.requests[op.Request]
		r.sent.Add(1)
		p.data, p.sent = r.data, r.sent.Done
	case op.Marks != nil && node != f.node:
		p.data = encodeMarks(op.Marks)
	}
	switch l := f.links[node]; {
	case node == f.node:
		f.sendOwn(p)
	case l == nil:
		p.sent()
	case op.Kind == mirror.Resync:
		over := l.current()
		f.io.Go(func() { f.fill(l, over, p) })
	default:
		l.send(l.current(), p)
	}
}

// hello is with what the next connection to a copy begins.
func (f *Volume) hello(node string) mirror.Hello {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.number++
	h := f.first
	h.Number = f.number
	r := f.holder.Record()
	if h.ID = ""; r.Of(node) != nil {
		h.ID = r.Of(node).ID
	}
	return h
}

// connected: the copy with that identity has answered a hello, since which it may have been replaced.
func (f *Volume) connected(l *link, id string, w mirror.Welcome) {
	f.with(func(h *mirror.Primary, now time.Duration) {
		r := h.Record()
		if c := r.Of(l.node); c == nil || c.ID != id {
			l.hangUp()
			return
		}
		h.Connected(now, l.node, w)
	})
}

func (f *Volume) disconnected(node string) {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Disconnected(now, node) })
}

func (f *Volume) superseded(epoch uint64) {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Superseded(now, epoch) })
}

func (f *Volume) answered(node string, a answer) {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Done(now, node, a.number, a.failed, a.sums...) })
}

// record is what a majority of the voters has.
func (f *Volume) record() mirror.Record {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.holder.Record()
}

func (f *Volume) isOver() bool { return f.ended() != nil }

// ended is why programs get nothing but errors; nil: they do not.
func (f *Volume) ended() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.holder.Ended()
}

// ready waits until the voters know who has the disk, or it has ended.
func (f *Volume) ready() error { return f.await((*mirror.Primary).Ready) }

// formatted returns when the voters know that there is a file system. Until then the next holder would
// make another one, over whatever programs have written.
func (f *Volume) formatted() error {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Edit(now, func(r *mirror.Record) { r.Make = "" }) })
	return f.await(func(h *mirror.Primary) bool { return h.Record().Make == "" })
}

func (f *Volume) epoch() uint64 { return f.first.Epoch }

// lease takes what is known of the lease, and what the voters have.
func (f *Volume) lease(l *Lease, data string) {
	if l.Epoch != f.first.Epoch {
		return
	}
	f.with(func(h *mirror.Primary, now time.Duration) {
		h.Renew(l.Until)
		if r := h.Proposed(); r != nil && l.Recorded && r.String() == data {
			h.Recorded(now)
		}
	})
}

// change has the voters told what an operator wants of a copy. It may be said again and again.
func (f *Volume) change(c mirror.Change) {
	f.with(func(h *mirror.Primary, now time.Duration) {
		r := h.Record()
		if c == (mirror.Change{}) || c.Made(&r) || h.Proposed() != nil && c.Made(h.Proposed()) {
			return
		}
		h.Edit(now, func(r *mirror.Record) {
			if !c.Made(r) {
				_ = c.Make(r) // srrd has tried it before: it became impossible meanwhile, and srrd says so
			}
		})
	})
}

func (f *Volume) configure(s mirror.Settings) {
	f.with(func(h *mirror.Primary, _ time.Duration) { h.Configure(s) })
}

func (f *Volume) verifyState() mirror.VerifyState {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.holder.VerifyState(clock.SinceBoot())
}

func (f *Volume) state() (asked string, copies []mirror.ReplicaState) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.holder.Proposed(); r != nil {
		asked = r.String()
	}
	copies = f.holder.Replicas(clock.SinceBoot())
	for i := range copies {
		if c := &copies[i]; !c.Good && !c.Connected && f.links[c.Node] != nil {
			// That a connection has ended says less than why the holder has ended it.
			if fault := f.links[c.Node].fault(); fault != errWorked.Error() || c.Problem == "" {
				c.Problem = cmp.Or(fault, c.Problem)
			}
		}
	}
	return asked, copies
}

// leaveTime is how long the end of a use may take to be clean: a copy may fall silent just then.
const leaveTime = 5 * time.Second

// leave gives the disk back, when no program uses it any more. If that is not clean, the next holder has
// to make the others equal.
func (f *Volume) leave() {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Leave(now) })
	defer time.AfterFunc(leaveTime, f.end).Stop()
	_ = f.await((*mirror.Primary).Left)
}
