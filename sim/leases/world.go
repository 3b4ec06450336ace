// Package leases is a deterministic simulator for proposers and voters, driven by a seed in one goroutine. Messages
// are lost, delayed, duplicated and reordered, clocks drift, hosts lose power, srrd is killed or frozen, disks lose
// pending writes or everything, and the voters change meanwhile. It runs the real code of package lease, including its
// codec, and checks the true state rather than the nodes' views.
package leases

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"strings"
	"time"

	"srr/internal/lease"
	"srr/sim/event"
)

// Times of a run. Faults end at healed; then the cluster must converge.
const (
	length  = lease.MinLength
	healed  = 30 * time.Second
	settled = healed + 8*length // from then on each unit has a stable holder
	ends    = settled + 6*length
)

// Violation is a property that a run has violated.
type Violation struct {
	At       time.Duration
	Property string
	Detail   string
}

func (v Violation) String() string { return fmt.Sprintf("%s at %v: %s", v.Property, v.At, v.Detail) }

type world struct {
	queue  event.Queue
	serial int // numbers events, values and requests
	random *rand.Rand
	hosts  []*host
	kind   kind

	loss                  int // per cent of the messages
	calm                  bool
	longest               time.Duration // longest lease length
	nextState             byte
	truth                 truth
	contents              contents // of the mirrored disk
	seldom                bool     // the program writes rarely
	fast                  bool     // its lease is Fast
	first                 bool     // it is created with format 1
	size                  int      // in blocks, with which it is created
	badSectors, corrupted bool     // its replicas may differ
	writeErrors           bool     // its devices may fail
	writeThrough          bool     // its replicas mostly report that they have no volatile cache, which is false
	reached               reached
	stalls                stalls        // of the mirrored disk
	follower              *follower     // of the mirrored disk; nil: none
	sites                 int           // how often replaceSite was called
	fencing               *fencingWorld // nil: no fence devices
	witness               *witnessWorld // nil: no storage witness
	tolerance             time.Duration // 0 until the stalls begin
	found                 *Violation
	mended                time.Duration // when the faults end
	ends                  time.Duration
	steps                 int
	after                 func() // called after each step; may be nil
	log                   *strings.Builder
}

// kind is the focus of a schedule. A few kinds of faults at once find more bugs than all of them.
type kind uint8

const (
	faulty     kind = iota // general faults, without those of the next two
	changing               // the voters are changed and lose their disks as well
	restored               // voters are restored from backups, with few other faults
	mirrored               // the only service is a mirrored disk
	recovering             // a majority of the voters is lost, and comes back later
	kinds

	fenced    // nodes have fence devices; TestFencingSchedules plays these
	stalling  // only stalls that must have no consequence; TestStallSchedules plays these
	surviving // one part of a pair fails for good; RunPaired plays these
	proving   // the units require fencing; TestProofSchedules plays these
	followed  // the mirrored disk has a follower; TestFollowerSchedules plays these
)

// Run runs the schedule of a seed and returns the first violation, if any. It writes a trace to log, if that is not
// nil.
func Run(seed uint64, log *strings.Builder) *Violation {
	w := newWorld(seed, log)
	w.kind = kind(seed % uint64(kinds))
	w.planKind()
	return w.play()
}

func (w *world) planKind() {
	switch w.kind {
	case surviving:
		w.planSurvival()
	case mirrored:
		w.planMirror()
	case followed:
		w.planFollower()
	case recovering:
		w.planRecovery()
	case fenced:
		w.planFencing()
	case proving:
		w.planProofs()
	case stalling:
		w.planStalls()
	default:
		w.plan()
	}
}

func newWorld(seed uint64, log *strings.Builder) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 17)), log: log, mended: healed, ends: ends, longest: 2 * length}
	w.truth = truth{units: map[string]*unit{}, promised: map[seat]lease.Ballot{}, written: map[seat]time.Duration{}}
	w.size, w.contents = blocks, newContents(blocks)
	w.writeThrough = seed%4 == 1
	var file []lease.Member
	for i := range 5 {
		h := &host{world: w, index: i, name: fmt.Sprintf("n%d", i), address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), 7070)}
		h.drift = time.Duration(w.random.IntN(41) - 20)
		h.cut = make([]bool, 5)
		w.hosts = append(w.hosts, h)
		if i < 3 {
			file = append(file, h.member())
		}
	}
	for _, h := range w.hosts {
		h.file = file
		h.wipe()
	}
	return w
}

// play runs the scheduled events.
func (w *world) play() *Violation {
	for _, u := range w.truth.units {
		u.epochs = make([]uint64, len(u.services))
	}
	for _, h := range w.hosts {
		h.powerOn()
		w.heartbeat(h)
	}
	// The first event at or after w.ends is the last one.
	if !w.queue.Run(math.MaxInt64, w.finishStep) {
		w.fail("progress", "time stands still")
	}
	switch {
	case w.found != nil, w.kind == surviving:
	case w.kind == mirrored:
		w.checkReplicas()
	case w.kind == followed:
		w.checkReplicas()
		w.follower.checkEnd()
	default:
		w.checkEnd()
		w.checkLost()
		w.checkPairRestored()
	}
	return w.found
}

// finishStep checks the state after an event.
func (w *world) finishStep() (isLast bool) {
	w.check()
	w.steps++
	if w.after != nil {
		w.after()
	}
	return w.now() >= w.ends || w.found != nil
}

func (w *world) logf(f string, args ...any) {
	if w.log != nil {
		fmt.Fprintf(w.log, "%9.4f ", w.now().Seconds())
		fmt.Fprintf(w.log, f+"\n", args...)
	}
}

func (w *world) fail(property, f string, args ...any) {
	if w.found == nil {
		w.found = &Violation{w.now(), property, fmt.Sprintf(f, args...)}
		w.logf("VIOLATION of %v", w.found)
	}
}

func (w *world) now() time.Duration { return w.queue.Now() }

func (w *world) at(t time.Duration, do func()) {
	w.serial++
	w.queue.At(t, do)
}

func (w *world) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.random.Int64N(int64(b-a)+1))
}

// newStorageID returns a unique ID.
func (w *world) newStorageID() lease.StorageID {
	w.nextState++
	return lease.StorageID{w.nextState}
}

// send delivers a message between hosts, subject to loss and delay.
func (w *world) send(from, to *host, deliver func()) {
	if from != to && (from.cut[to.index] || w.random.IntN(100) < w.loss) {
		return
	}
	copies := 1
	if !w.calm && w.random.IntN(20) == 0 {
		copies = 2
	}
	for range copies {
		d := w.between(100*time.Microsecond, 5*time.Millisecond)
		switch {
		case from == to:
			d = 10 * time.Microsecond
		case !w.calm && w.random.IntN(30) == 0:
			d = w.between(0, 2*length) // long enough to arrive in a later phase
		}
		if from != to && from.slowSince > 0 {
			d += w.now() - from.slowSince
		}
		w.at(w.now()+d, func() { to.process(to.life, deliver) })
	}
}
