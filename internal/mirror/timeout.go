package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// An up-to-date replica is evicted for a timeout only in favour of another one that responds. Once half of its timeout
// has passed, the others are probed. Until one of them responds, requests wait: the replicas may share a SAN or a
// hypervisor, and then return together. So a timeout may cause a failover, but never an error on the last replica.

const (
	// DefaultTimeout is how long a replica may take to respond before writes continue without it.
	DefaultTimeout = 2 * time.Second
	// localTimeout is the timeout of the primary's local replica, whose failure forces a failover.
	localTimeout = 10 * time.Second
	// departedTimeout is that of a replica whose node has shut down.
	departedTimeout = 50 * time.Millisecond
	// stallThreshold is a gap between two steps that only occurs if this process was stalled. Responses may then be
	// waiting for it, so the gap does not count against the replicas.
	stallThreshold = 500 * time.Millisecond
	// SlowRead is how long an application's read of the local replica may take before the caller reports it.
	SlowRead = time.Second
)

// Settings may change while the disk is in use. Their field names are a wire format.
type Settings struct {
	Timeout     time.Duration // as configured; see ReplicaTimeout
	VerifyEvery time.Duration // 0: never
	Tolerance   time.Duration // see package tolerance
	Successors
	Absences
}

// Absences is what the daemon knows about the nodes of other replicas.
type Absences struct {
	// Departed are the nodes that have shut down in order, whose replicas are not waited for.
	Departed []string
	// Barred is a node whose replica may have a history of its own, and gets no new connection.
	Barred string
}

// Successors is what the daemon knows about a failover of the service.
type Successors struct {
	// Ineligible are the nodes that would not take over the service, so that a failover to their replicas is useless.
	Ineligible []string
	// Standby is true while another node would start the service if this one stopped it.
	Standby bool
}

// ReplicaTimeout returns how long the replica of another node may take to respond. After the longest tolerated stall it
// still has DefaultTimeout, which also covers a reconnect.
func (s Settings) ReplicaTimeout() time.Duration {
	if s.Tolerance == 0 {
		return cmp.Or(s.Timeout, DefaultTimeout)
	}
	return max(s.Timeout, DefaultTimeout+s.Tolerance)
}

func (s Settings) localTimeout() time.Duration { return max(s.Timeout, localTimeout+s.Tolerance) }

// Configure applies new settings.
func (h *Primary) Configure(s Settings) { h.settings = s }

// Settings returns the current settings.
func (h *Primary) Settings() Settings { return h.settings }

// clock sets the current time. A stall of this process does not count toward the replicas' timeouts.
func (h *Primary) clock(now time.Duration) {
	if pause := now - h.now; pause >= stallThreshold {
		for _, p := range h.inFlight {
			p.at += pause
			if p.first != 0 {
				p.first += pause
			}
		}
		for _, p := range h.slowReads {
			p.at += pause
		}
		if h.sourcesLost != 0 {
			h.sourcesLost += pause
		}
		for _, c := range h.peers {
			if c.suspicion.since != 0 {
				c.suspicion.since += pause
			}
		}
	}
	h.now = now
}

// ReadWaits reports that an application's read of the local replica has taken SlowRead. The caller calls returned when
// the read has.
func (h *Primary) ReadWaits(now time.Duration) (returned func()) {
	h.clock(now)
	read := &pending{at: now - SlowRead}
	h.slowReads = append(h.slowReads, read)
	return func() { h.slowReads = slices.DeleteFunc(h.slowReads, func(p *pending) bool { return p == read }) }
}

// Waiting reports whether a request has been waiting for SlowRead or longer.
func (h *Primary) Waiting() bool {
	return len(h.slowReads) > 0 || slices.ContainsFunc(h.inFlight, func(p *pending) bool { return h.now-p.at >= SlowRead })
}

// wait is the request to a replica that times out first.
type wait struct {
	op              *pending // nil: there is none
	waited, timeout time.Duration
}

func (w wait) expired() bool { return w.op != nil && w.waited >= w.timeout }

// late reports whether half of the timeout has passed.
func (w wait) late() bool { return w.op != nil && w.waited >= w.timeout/2 }

func (h *Primary) waitFor(c *peer) (first wait) {
	consider := func(p *pending) {
		w := wait{p, h.now - p.at, h.timeoutFor(c, p)}
		if first.op == nil || w.timeout-w.waited < first.timeout-first.waited {
			first = w
		}
	}
	for _, p := range h.inFlight {
		// A disk may take many seconds to give up on a sector, which is no fault of the target of a resync.
		if p.awaiting&^p.reading&c.bit() != 0 || c == h.local && p.reading != 0 {
			consider(p)
		}
	}
	if c == h.local && len(h.slowReads) > 0 {
		consider(h.slowReads[0])
	}
	return first
}

func (h *Primary) timeoutFor(c *peer, p *pending) time.Duration {
	if c != h.local && h.hasDeparted(c) {
		return departedTimeout
	}
	if c == h.local || c.connected && p.Kind == Zero && p.Length > MaxPiece {
		return h.settings.localTimeout()
	}
	return h.settings.ReplicaTimeout()
}

func (h *Primary) hasDeparted(c *peer) bool { return slices.Contains(h.settings.Departed, c.node) }

// expire evicts the replicas that have not responded in time.
func (h *Primary) expire() {
	for _, c := range h.peers {
		w := h.waitFor(c)
		if !w.late() || c.evicting || h.active()&c.bit() == 0 {
			c.suspicion = suspicion{}
			continue
		}
		// A replica in a resync is of no use yet. After an error of the local replica, the service stops in any case.
		if c.good && !h.local.evicting && !h.outpaced(c, w) || !w.expired() {
			continue
		}
		why := fmt.Errorf("no answer for %v", w.timeout)
		if c == h.local { // The probe has just confirmed a successor, and this step proposes the failover.
			c.evicting, c.cause, h.peersAlive = true, why, true
			return
		}
		if w.op.Kind == Compare { // It may hang on a bad sector, which a write remaps.
			c.backlog.add(w.op.Off, w.op.Length)
		}
		if h.hasDeparted(c) {
			why = errors.New("its node has shut down")
		} else if h.required()&c.bit() != 0 {
			c.backoff.timedOut(h.now, h.settings.ReplicaTimeout())
		}
		h.evict(c, why)
	}
}

// suspicion is the search for a better replica than one that is late.
type suspicion struct {
	probe *pending      // the last one; nil: none was sent
	since time.Duration // when another replica first responded to a probe; 0: none has
}

// outpaced probes the alternatives to a late replica. It reports whether that has timed out, although one of them has
// been responding for a third of the timeout: a stall does not end on all hosts at the same moment.
func (h *Primary) outpaced(c *peer, w wait) bool {
	s, others := &c.suspicion, h.alternatives(c)
	switch {
	case others == 0:
		*s = suspicion{}
		return false
	case s.probe == nil || s.probe.targets&others == 0:
		*s = suspicion{probe: h.probe(others)}
		return false
	case s.probe.targets&^s.probe.awaiting&others == 0:
		return false
	}
	s.since = cmp.Or(s.since, s.probe.first)
	valid := max(w.timeout, stallThreshold) // it must last until the next tick
	if c == h.local {                       // A failover to a replica that has failed since would leave none to start from.
		valid = stallThreshold
	}
	switch {
	case !w.expired() || h.now < s.since+w.timeout/3:
		return false
	case c == h.local && h.proposed != nil: // the local replica may yet respond before the failover can be proposed
		return false
	case h.now-s.probe.first >= valid:
		s.probe = h.probe(others)
		return false
	}
	return true
}

// alternatives returns the replicas with which the service could continue without c.
func (h *Primary) alternatives(c *peer) (others replicaSet) {
	for _, o := range h.peers {
		if o != c && o.good && !o.evicting && (c != h.local || !slices.Contains(h.settings.Ineligible, o.node)) {
			others |= o.bit()
		}
	}
	return others
}

// probe makes replicas write their headers. A flush would prove nothing: it does not reach a device without a write
// cache. The voters are not told of the generation, since their disks may be stalled too.
func (h *Primary) probe(targets replicaSet) *pending {
	h.generation++
	p := &pending{Op: Op{Kind: Advance, Generation: h.generation, Format: h.record.HeadFormat()}, targets: targets}
	p.onDone = func() { h.wake = h.now }
	h.enqueue(p)
	return p
}
