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
	local    *Replica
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
	primary  *mirror.Primary
	peers    map[string]netip.AddrPort
	links    map[string]*link
	first    mirror.Hello // with which this holder came to its own copy
	number   uint64       // of the last connection
	requests map[uint64]*ioRequest
	last     uint64
	notified string // what was asked of the voters when changed was called last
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
	Local    *Replica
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
	head := o.Local.disk.Head()
	if err := o.Record.MayStartFrom(o.Node, head.Generation); err != nil {
		return nil, err
	}
	now := clock.SinceBoot()
	f := &Volume{
		local: o.Local, node: o.Node, identity: o.Identity, log: o.Log, changed: o.Changed,
		number: uint64(now), // a later process begins with a higher one
		links:  map[string]*link{}, peers: o.Peers, requests: map[uint64]*ioRequest{}, failed: make(chan struct{}),
	}
	f.acted.L = &f.mu
	f.first = mirror.Hello{Mirror: head.Mirror, ID: head.ID, Epoch: o.Epoch, Number: f.number, Size: head.Size}
	if o.Recorded && o.Local.disk.Fits(o.Record.Size) == nil { // otherwise the unit follows up
		f.first.Size = max(head.Size, o.Record.Size)
	}
	_, _ = rand.Read(f.first.Key[:]) // it never fails
	w, zeros, err := o.Local.openLocal(f.first)
	if err == nil && w.CacheLost { // programs that go on would take their next flush for good
		err = errors.New("a flush has failed under this lease, and what was written before may be gone")
	}
	if err != nil {
		return nil, fmt.Errorf("the replica of this node: %w", err)
	}
	f.geometry = o.Local.disk.Head().Geometry
	f.primary, err = mirror.NewPrimary(clock.SinceBoot(), mirror.Options{
		Node: o.Node, Record: o.Record, Geometry: f.geometry, Bitmap: w.Bitmap, Zeros: zeros, Generation: w.Generation,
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
	do(f.primary, clock.SinceBoot())
	f.applyEffects()
	f.acted.Broadcast()
}

// await returns when something is true of the holder, or why it has ended.
func (f *Volume) await(is func(*mirror.Primary) bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for !is(f.primary) && f.primary.Ended() == nil {
		f.acted.Wait()
	}
	return f.primary.Ended()
}

func (f *Volume) applyEffects() {
	out := f.primary.Effects()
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
			if r.done <- a.OK; r.data != nil {
				f.writing.release(len(r.data))
			}
			delete(f.requests, a.Request)
		}
	}
	proposed := ""
	if r := f.primary.Proposed(); r != nil {
		proposed = r.String()
	}
	if over := f.primary.Ended() != nil; proposed != f.notified || over != f.over {
		if over && !f.over {
			close(f.failed)
		}
		f.notified, f.over = proposed, over
		f.logGood()
		f.updateLinks()
		f.changed()
	}
	if next := f.primary.Deadline(); next < f.wakes || f.wakes == 0 {
		f.wakes = next
		f.timer.Reset(next - clock.SinceBoot())
	}
}

// logGood tells when other copies are good than before.
func (f *Volume) logGood() {
	r := f.primary.Record()
	var good, lacking []string
	for _, c := range r.Copies {
		if c.Good {
			good = append(good, c.Node)
		} else {
			lacking = append(lacking, c.Node)
		}
	}
	if slices.Equal(good, f.good) || f.primary.Proposed() != nil {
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
	f.updateLinks()
}

// updateLinks opens a way to each other copy, as soon as the voters know who has the disk. Those that have to
// catch up wait until it is mounted: each write of the journal's replay would wait behind what they get.
func (f *Volume) updateLinks() {
	if !f.primary.Ready() {
		return
	}
	r := f.primary.Record()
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

// setPeers takes where other nodes serve their copies: there may be more than at the beginning.
func (f *Volume) setPeers(peers map[string]netip.AddrPort) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.peers = peers
	f.updateLinks()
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
	p := outgoingOp{op: *op, sent: func() {}}
	switch {
	case op.Kind == mirror.Write && op.Request == 0:
		p.data = zeroData[:op.Length]
	case op.Kind == mirror.Write:
		r := f.requests[op.Request]
		r.sent.Add(1)
		p.data, p.sent = r.data, r.sent.Done
	case op.Bitmap != nil && node != f.node:
		p.data = encodeBitmap(op.Bitmap)
	}
	switch l := f.links[node]; {
	case node == f.node:
		f.sendLocal(p)
	case l == nil:
		p.sent()
	case op.Kind == mirror.Resync:
		over := l.current()
		f.io.Go(func() { f.sendResync(l, over, p) })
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
	r := f.primary.Record()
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

func (f *Volume) handleResult(node string, a opResult) {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Done(now, node, a.number, a.failed, a.sums...) })
}

// record is what a majority of the voters has.
func (f *Volume) record() mirror.Record {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Record()
}

func (f *Volume) isOver() bool { return f.ended() != nil }

// ended is why programs get nothing but errors; nil: they do not.
func (f *Volume) ended() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Ended()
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
	return f.primary.VerifyState(clock.SinceBoot())
}

func (f *Volume) state() (proposed string, copies []mirror.ReplicaState) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.primary.Proposed(); r != nil {
		proposed = r.String()
	}
	copies = f.primary.Replicas(clock.SinceBoot())
	for i := range copies {
		if c := &copies[i]; !c.Good && !c.Connected && f.links[c.Node] != nil {
			// That a connection has ended says less than why the holder has ended it.
			if fault := f.links[c.Node].fault(); fault != errDisconnected.Error() || c.Problem == "" {
				c.Problem = cmp.Or(fault, c.Problem)
			}
		}
	}
	return proposed, copies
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
