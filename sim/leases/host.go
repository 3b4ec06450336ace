package leases

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/lease"
)

// host is a machine with a voter and a proposer. It models the shell of srrd.
type host struct {
	world   *world
	index   int
	name    string
	address netip.AddrPort
	file    []lease.Member
	drift   time.Duration // per thousand
	cut     []bool        // by host: messages to it are dropped

	on        bool
	lost      bool          // it cannot be powered on
	boot      time.Duration // when the host was switched on
	boots     int           // number of boots
	life      int           // generation of the srrd process
	frozen    time.Duration // srrd is frozen until then
	asleep    time.Duration // the whole machine is paused until then
	diskStall time.Duration // the voter's disk completes no new write until then
	slowSince time.Duration // from then on it responds ever later, but without a gap; 0: never
	writing   time.Duration // since when it has a write pending; 0: it has none

	disk       disk
	old        disk // an earlier backup
	voter      *lease.Voter
	proposer   *lease.Proposer
	client     client  // the proposer, or the manager on top of it
	fencer     *fencer // nil: no fence devices
	jobs       []*job
	replica    *storage // its replica of the mirrored disk; nil: none
	wakeAt     time.Duration
	reserved   map[string]time.Duration // by service: the true end of the voter's reservation
	reservedIn uint64                   // version of the set in which it granted those
	quiet      time.Duration            // end of the reservations from before its restart
	behind     bool                     // its disk was restored from a backup, and lacks acknowledged writes
}

// client is what the shell of srrd drives.
type client interface {
	Tick(now time.Duration)
	Deadline() time.Duration
	HandleResponse(now time.Duration, from string, resp *lease.Response)
}

// disk has the durable state, encoded.
type disk struct {
	head    lease.Head
	entries map[string][]byte
	busy    time.Duration // when the pending writes complete
}

func (d *disk) copy() disk {
	c := *d
	c.entries = map[string][]byte{}
	maps.Copy(c.entries, d.entries)
	return c
}

// clock is the boot-time clock.
func (h *host) clock() time.Duration {
	return (h.world.now() - h.boot) / 1000 * (1000 + h.drift)
}

// real is when the clock will show t, or a little later.
func (h *host) real(t time.Duration) time.Duration {
	return h.boot + (t/(1000+h.drift)+1)*1000
}

// process runs do in srrd, unless that process has exited.
func (h *host) process(life int, do func()) {
	switch {
	case !h.on || h.life != life || h.voter == nil:
	case h.world.now() < h.frozen:
		h.world.at(h.frozen, func() { h.process(life, do) })
	default:
		h.reportFitness()
		do()
		h.flush()
	}
}

// flush checks the claims, sends the proposer's requests, and schedules the next tick.
func (h *host) flush() {
	w, life := h.world, h.life
	for _, j := range slices.Clone(h.jobs) {
		j.afterStep()
	}
	if h.replica != nil {
		h.replica.afterStep()
	}
	if h.fencer != nil {
		h.fencer.afterStep()
	}
	h.checkHistory()
	for _, l := range h.proposer.Envelopes() {
		to := w.hosts[slices.IndexFunc(w.hosts, func(o *host) bool { return o.address == l.To.Address })]
		b := l.Request.Encode(nil)
		w.send(h, to, func() { to.handleRequest(h, b) })
	}
	for _, req := range h.proposer.StorageRequests() {
		h.accessWitness(req)
	}
	next := max(h.real(min(h.client.Deadline(), time.Hour)), w.now()+100*time.Microsecond)
	if h.wakeAt > w.now() && h.wakeAt <= next {
		return
	}
	h.wakeAt = next
	w.at(next, func() {
		h.process(life, func() { h.client.Tick(h.clock()) })
	})
}

// handleRequest passes a request to the voter. The response is sent when the save that it names is durable.
func (h *host) handleRequest(from *host, b []byte) {
	w, life := h.world, h.life
	q, err := lease.DecodeRequest(b)
	if err != nil {
		w.fail("codec", "%v", err)
		return
	}
	h.voter.ObserveSet(h.proposer.Set())
	h.voter.Durable(h.disk.head.Saves)
	a, save := h.voter.Handle(h.clock(), from.name, &q)
	asked := w.now()
	if w.witness != nil {
		h.reportStuckWrite(&q, &a, &save)
	}
	h.disk.busy = max(h.disk.busy, w.now(), h.diskStall)
	if save.Head != nil {
		h.disk.busy += w.between(0, 3*time.Millisecond)
		if !w.calm && w.random.IntN(40) == 0 {
			h.disk.busy += w.between(0, length/2) // it hangs for a while
		}
		w.at(h.disk.busy, func() {
			if h.life == life && h.on {
				h.disk.store(&save)
			}
		})
	}
	encoded := a.Encode(nil)
	durable := h.disk.busy
	if a.Saves <= h.disk.head.Saves {
		durable = w.now()
	}
	w.at(durable, func() {
		if h.life != life || !h.on {
			return // the response is never sent
		}
		if a.Verdict == lease.Yes && (q.Kind == lease.Prepare || q.Kind == lease.Write || q.Kind == lease.Renew) {
			w.truth.granted(h, from, &q, asked)
		}
		if w.witness != nil {
			w.checkRace(h, &q, &a)
		}
		w.send(h, from, func() {
			a, err := lease.DecodeResponse(encoded)
			if err != nil {
				w.fail("codec", "%v", err)
				return
			}
			from.client.HandleResponse(from.clock(), h.name, &a)
		})
	})
	if h.voter.Outdated() {
		w.logf("%s notices that it was put back", h.name)
		h.kill()
		h.wipe()
		h.start()
	}
}

// reportStuckWrite adds the fault of a disk that has not completed a write for long, as votes.DurableVoter does.
func (h *host) reportStuckWrite(q *lease.Request, a *lease.Response, save *lease.Save) {
	const stuckAfter = 5 * time.Second
	switch now := h.world.now(); {
	case h.voter.Head().Saves == h.disk.head.Saves:
		h.writing = 0
	case h.writing == 0 || save.Head != nil && save.Head.Saves == h.disk.head.Saves+1:
		h.writing = now
	case now >= h.writing+stuckAfter:
		a.ReportWriteFault(q, lease.StuckWrite)
	}
}

func (d *disk) entry(service string) lease.Entry {
	e, _ := lease.DecodeEntry(d.entries[service])
	return e
}

func (d *disk) store(s *lease.Save) {
	d.head, _ = lease.DecodeHead(s.Head.Encode(nil))
	for _, e := range s.Entries {
		d.entries[e.Service] = e.Encode(nil)
	}
}

func (h *host) wipe() {
	h.disk = disk{head: lease.Head{StorageID: h.world.newStorageID()}, entries: map[string][]byte{}}
	h.behind, h.reserved = false, map[string]time.Duration{}
}

func (h *host) startVoter() {
	var entries []lease.Entry
	for _, b := range h.disk.entries {
		e, err := lease.DecodeEntry(b)
		if err != nil {
			h.world.fail("codec", "%v", err)
		}
		entries = append(entries, e)
	}
	h.quiet = 0
	for _, until := range h.reserved {
		if h.reservedIn == h.disk.head.Set.Version {
			h.quiet = max(h.quiet, until)
		}
	}
	h.voter = lease.NewVoter(h.clock(), h.disk.head, entries, h.file)
}

// start starts a srrd process.
func (h *host) start() {
	w := h.world
	h.life++
	h.wakeAt, h.frozen, h.disk.busy = 0, 0, 0
	if h.disk.entries == nil {
		h.disk.entries = map[string][]byte{}
	}
	h.startVoter()
	set := h.disk.head.Set
	if set.Version == 0 {
		set.Members = h.file
	}
	h.proposer = lease.NewProposer(h.name, uint64(h.life)<<32, set)
	h.proposer.Configure(h.file, lease.Timing{Length: length})
	h.client = h.proposer
	if w.fencing != nil {
		h.startFencer()
	}
	for _, u := range w.truth.names() {
		if w.fencing == nil && w.truth.units[u].wants(h) {
			h.jobs = append(h.jobs, newJob(h, w.truth.units[u]))
		}
	}
	if h.replica != nil {
		h.replica.srrdStarts()
	}
	h.process(h.life, func() {})
}

// kill kills srrd. Its services run on until their deadline, at which the enforcer ends them.
func (h *host) kill() {
	h.life++
	h.voter, h.proposer, h.jobs = nil, nil, nil
}

func (h *host) powerOn() {
	if h.on || h.lost {
		return
	}
	h.world.logf("%s on", h.name)
	h.on, h.boot, h.asleep = true, h.world.now(), 0
	h.boots++
	h.start()
}

func (h *host) powerOff() {
	if !h.on {
		return
	}
	h.world.logf("%s off", h.name)
	h.kill()
	h.on = false
	if h.replica != nil {
		h.replica.losePower()
	}
	for _, u := range h.world.truth.units {
		u.runs[h.index] = running{}
	}
}
