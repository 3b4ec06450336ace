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
	"srr/internal/base/sockets"
	"srr/internal/mirror"
	"srr/internal/transport"
)

// Volume is the disk that applications use on the primary. It implements nbd.Disk, and does the I/O of a
// mirror.Primary.
type Volume struct {
	local    *Replica
	node     string
	identity Identity
	log      *slog.Logger
	geometry mirror.Geometry
	changed  func() // called when the proposed record changes or the primary ends

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	// io tracks the requests to the local device, which may hang. abandoned is canceled when no application may wait
	// for them any more: the primary has ended, or continues without that device.
	io        sync.WaitGroup
	abandoned context.Context
	abandon   context.CancelFunc

	reading, writing quota
	// fetching and resyncing limit the concurrent reads of other replicas, and of the local one for resyncs.
	fetching, resyncing chan struct{}
	idle                idleConns
	redundant           transport.Links

	mu       sync.Mutex // guards the following
	primary  *mirror.Primary
	peers    map[string]netip.AddrPort
	links    map[string]*link
	first    mirror.Hello // the hello with which this primary opened the local replica
	number   uint64       // of the last connection
	requests map[uint64]*ioRequest
	last     uint64
	notified string // the proposed record at the last call of changed
	over     bool
	unleased bool      // srrd does not report the lease of this primary any more
	opened   bool      // applications can use the disk
	good     []string  // nodes with up-to-date replicas, as last logged
	acted    sync.Cond // signalled after each step of the primary
	timer    *time.Timer
	wakes    time.Duration
	cleared  chan struct{} // closed when the local replica has applied the last Clear; nil: there was none

	follower followerState

	salvaging int    // rewrites of single blocks that are under way; reads wait for them
	salvages  uint64 // how many have begun
}

// VolumeOptions configures a Volume.
type VolumeOptions struct {
	Node     string
	Local    *Replica
	Peers    map[string]netip.AddrPort // where other nodes serve their replicas
	Links    transport.Links
	Identity Identity
	Log      *slog.Logger
	Epoch    uint64
	Record   mirror.Record // as stored by the voters
	Recorded bool          // a majority has Record, so Local may grow to its size
	Until    time.Duration // as in Renew
	Settings mirror.Settings
	Budget   *mirror.Budget // of the process
	// Changed is called when the proposed record changes or the primary ends. It must not block.
	Changed func()
}

// NewVolume makes this node the primary. It returns when no write of an older primary is in flight to the local
// replica.
func NewVolume(o VolumeOptions) (*Volume, error) {
	head := o.Local.disk.Head()
	if err := o.Record.MayStartFrom(o.Node, head.Generation); err != nil {
		return nil, err
	}
	now := clock.SinceBoot()
	f := &Volume{
		local: o.Local, node: o.Node, identity: o.Identity, log: o.Log, changed: o.Changed, redundant: o.Links,
		number: uint64(now), // a later process begins with a higher one
		links:  map[string]*link{}, peers: o.Peers, requests: map[uint64]*ioRequest{},
	}
	f.acted.L = &f.mu
	f.follower.lostAt = now
	f.fetching, f.resyncing = make(chan struct{}, maxFetches), make(chan struct{}, maxResyncReads)
	f.abandoned, f.abandon = context.WithCancel(context.Background())
	f.first = mirror.Hello{Mirror: head.Mirror, ID: head.ID, Epoch: o.Epoch, Number: f.number, Size: head.Size}
	if o.Recorded && o.Local.disk.Fits(o.Record.Size) == nil { // otherwise the unit follows up
		f.first.Size = max(head.Size, o.Record.Size)
	}
	_, _ = rand.Read(f.first.Key[:]) // it never fails
	w, zeros, err := o.Local.openLocal(f.first)
	if err == nil && w.CacheLost { // applications that continue would trust their next flush
		err = errors.New("a flush has failed under this lease, and what was written before may be gone")
	}
	if err != nil {
		return nil, fmt.Errorf("the replica of this node: %w", err)
	}
	f.geometry = o.Local.disk.Head().Geometry
	f.primary, err = mirror.NewPrimary(clock.SinceBoot(), mirror.Options{
		Node: o.Node, Record: o.Record, Geometry: f.geometry, Bitmap: w.Bitmap, Zeros: zeros, Generation: w.Generation,
		Settings: o.Settings, Budget: o.Budget, Until: o.Until, Wall: time.Now(), WriteThrough: w.WriteThrough,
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

// Close ends all connections. Requests in flight fail.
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

// with calls the primary under the lock, and then applies its effects.
func (f *Volume) with(do func(h *mirror.Primary, now time.Duration)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := clock.SinceBoot()
	f.primary.SetWall(now, time.Now())
	do(f.primary, now)
	f.applyEffects()
	f.acted.Broadcast()
}

// await blocks until a condition holds for the primary, or returns the reason why the primary has ended.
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
	for _, stale := range out.Stale {
		f.log.Warn("the replica of another node is stale", "node", stale.Node, "err", stale.Err)
	}
	for i := range out.Sends {
		f.send(out.Sends[i].Node, &out.Sends[i].Op)
	}
	f.follower.apply(&out)
	for _, a := range out.Responses {
		if r := f.requests[a.Request]; r != nil {
			r.done <- a.OK
			if r.data != nil {
				f.writing.release(len(r.data))
			}
			delete(f.requests, a.Request)
		}
	}
	if err := f.primary.LocalFault(); err != nil && f.abandoned.Err() == nil {
		f.log.Error("the other replicas serve the disk until it has moved", "err", err)
		f.abandon()
	}
	proposed := ""
	if r := f.primary.Proposed(); r != nil {
		proposed = r.String()
	}
	if over := f.primary.Ended() != nil; proposed != f.notified || over != f.over {
		if over {
			f.abandon()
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

// logGood logs changes in the set of up-to-date replicas.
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
	f.good = good
	if lacking == nil {
		f.log.Info("all replicas of the disk are up to date", "on", good)
	} else {
		f.log.Warn("not all replicas of the disk are up to date", "on", good, "lacking", lacking)
	}
}

// open records that applications can use the disk.
func (f *Volume) open() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.opened = true
	f.updateLinks()
}

// updateLinks opens a link to each other replica, once the voters have recorded this primary. Outdated replicas wait
// until the disk is mounted: each write of the journal replay would queue behind their resync.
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

// setPeers updates the addresses of the other nodes; nodes may have been added since the start.
func (f *Volume) setPeers(peers map[string]netip.AddrPort) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.peers = peers
	f.updateLinks()
}

// address returns where a node currently serves its replicas.
func (f *Volume) address(node string) netip.AddrPort {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.peers[node]
}

// dial connects to the mirror process of a node.
func (f *Volume) dial(ctx context.Context, node string) (*transport.Conn, error) {
	to := f.redundant.Of(node, f.address(node))
	conn, err := transport.DialBulk(ctx, sockets.Host{}, to, transport.NodeTLS(f.identity, node), Protocol)
	if err == nil && len(to) > 1 {
		conn.SwitchLinkAfter(f.settings().ReplicaTimeout() / 2)
	}
	return conn, err
}

func (f *Volume) tick() {
	f.with(func(h *mirror.Primary, now time.Duration) {
		f.wakes = 0
		h.Tick(now)
	})
}

// zeroData is written to a replica that cannot zero a range.
var zeroData [maxData]byte

// send dispatches an op and its data to a replica.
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

// hello returns the first message for the next connection to a replica.
func (f *Volume) hello(node string) mirror.Hello {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.number++
	h := f.first
	h.Number = f.number
	r := f.primary.Record()
	h.ID = ""
	if r.Of(node) != nil {
		h.ID = r.Of(node).ID
	}
	return h
}

// connected handles the welcome of the replica with that ID, which may have been replaced since the hello.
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

// record returns the record that a majority of the voters has stored.
func (f *Volume) record() mirror.Record {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Record()
}

func (f *Volume) isOver() bool { return f.ended() != nil }

// ended returns the reason why all I/O fails, or nil.
func (f *Volume) ended() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Ended()
}

// localFault is as in mirror.Primary.
func (f *Volume) localFault() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.LocalFault()
}

// unfitSource returns why the volume cannot resync other replicas or be resumed by another one, or nil.
func (f *Volume) unfitSource() error { return cmp.Or(f.ended(), f.localFault()) }

// ready waits until the voters have recorded this primary, or it has ended.
func (f *Volume) ready() error { return f.await((*mirror.Primary).Ready) }

// formatted returns when the voters have recorded that the file system exists. Until then the next primary would create
// another one, over the applications' data.
func (f *Volume) formatted() error {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Edit(now, func(r *mirror.Record) { r.Make = "" }) })
	return f.await(func(h *mirror.Primary) bool { return h.Record().Make == "" })
}

func (f *Volume) epoch() uint64 { return f.first.Epoch }

// lease passes the current lease and the voters' record to the primary.
func (f *Volume) lease(l *Lease, data string) {
	f.with(func(h *mirror.Primary, now time.Duration) {
		f.unleased = l.Epoch != f.first.Epoch
		if f.unleased {
			return
		}
		h.Renew(l.Until)
		if r := h.Proposed(); r != nil && l.Recorded && r.String() == data {
			h.Recorded(now)
		}
	})
}

// mayConnect returns why no new connection may be opened to the replica of a node, or nil. A primary whose history has been
// abandoned loses its lease and the bar at once, and the other replica would admit its epoch.
func (f *Volume) mayConnect(node string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case !f.peers[node].IsValid():
		return errNoVoter
	case f.primary.Settings().Barred == node:
		return errBarred
	case f.unleased:
		return errUnleased
	}
	return nil
}

// change proposes an operator's change to the voters. It is idempotent.
func (f *Volume) change(c mirror.Change) {
	f.with(func(h *mirror.Primary, now time.Duration) {
		r := h.Record()
		if c == (mirror.Change{}) || c.Made(&r) || h.Proposed() != nil && c.Made(h.Proposed()) {
			return
		}
		h.Edit(now, func(r *mirror.Record) {
			if !c.Made(r) {
				_ = c.Make(r) // srrd has validated it; if it has become impossible since, srrd reports that
			}
		})
	})
}

func (f *Volume) configure(s mirror.Settings) {
	f.with(func(h *mirror.Primary, _ time.Duration) { h.Configure(s) })
}

func (f *Volume) settings() mirror.Settings {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Settings()
}

// waiting is as in mirror.Primary.
func (f *Volume) waiting() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Waiting()
}

// isGood reports whether the voters have the replica of a node as up to date.
func (f *Volume) isGood(node string) bool {
	r := f.record()
	return r.Of(node) != nil && r.Of(node).Good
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
			// The primary's reason for closing a connection is more useful than the fact that it closed.
			fault := f.links[c.Node].fault()
			if fault != nil && (c.Problem == "" || !errors.Is(fault, errDisconnected)) {
				c.Problem = fault.Error()
			}
		}
	}
	return proposed, copies
}

// leaveTime limits a clean stop, besides the tolerance: a replica may stop responding just then.
const leaveTime = 5 * time.Second

// leave stops the primary cleanly, once no application uses the disk. If that fails, the next primary has to resync the
// other replicas.
func (f *Volume) leave() {
	f.with(func(h *mirror.Primary, now time.Duration) { h.Leave(now) })
	defer time.AfterFunc(leaveTime+f.settings().Tolerance, f.end).Stop()
	_ = f.await((*mirror.Primary).Left)
}
