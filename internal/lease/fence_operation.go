package lease

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// fenceStep is the state of a FenceOperation.
//
//	automatic: lockingOut, poweringOff, confirmingOff, endingLeases
//	manual:    checkingQuorum, readingPower, observing, poweringOff, confirmingOff, awaitingSilence, endingLeases,
//	           recordingTime, recording
type fenceStep uint8

const (
	lockingOut      fenceStep = iota // repeats Lockout until a majority agrees and has chosen this node
	checkingQuorum                   // waits for a majority to accept Announce
	readingPower                     // runs "status", to learn whether the power is on
	observing                        // asks the voters for the node's leases, and whether it is alive
	poweringOff                      // runs "off"
	confirmingOff                    // runs "status"
	awaitingSilence                  // checks that the node has fallen silent
	endingLeases                     // repeats Fenced until a majority has accepted it
	recordingTime                    // writes the timing record, first, so that no slow device appears as ready
	recording                        // writes the verification record
	finished
)

const (
	// fenceInterval is how often an operation repeats its request. It bounds how late a node learns of another's proof.
	fenceInterval = 20 * time.Millisecond
	// slowFenceInterval is the limit to which that grows with the number of leases, since the messages list them all.
	slowFenceInterval = 250 * time.Millisecond
	// peerTimeout is how long the peers may take to notice that a node is off. OSPF's default dead interval is 40 s.
	peerTimeout = time.Minute
)

// FenceOperation is one attempt to power a node off and end its leases.
type FenceOperation struct {
	manager     *Manager
	device      *device
	number      uint64
	timeout     time.Duration // of each agent run of a manual or required operation
	barredUntil time.Duration // while a required agent runs, when the lockout may end; otherwise never

	step     fenceStep
	next     time.Duration // when the next request is due
	deadline time.Duration // of the step
	set      uint64        // version of the voter set that tally counts
	tally    tally         // vote.free is when the voter's lockout may end
	owners   []string      // by voter: the node that it has chosen to run the agent
	agreed   time.Duration // when a majority had first locked the node out
	run      uint64        // ID of the last AgentRun

	leases   map[string]Ballot // by service; only those reported before "off" was started
	heard    time.Duration     // when a voter last heard from the node, or earlier; 0: never
	verifies bool              // the node was alive, and all its devices on
	switched time.Duration     // when "off" was started
	proven   time.Duration     // when the device reported "off"
	record   *Amendment
	result   FenceResult
}

func (m *Manager) newOperation(d *device) *FenceOperation {
	d.operation = &FenceOperation{manager: m, device: d, number: m.proposer.number(), leases: map[string]Ballot{}, barredUntil: never}
	return d.operation
}

// Result returns the result, and whether the operation has finished. The Manager's Tick advances the operation.
func (o *FenceOperation) Result() (FenceResult, bool) { return o.result, o.step == finished }

// active reports whether there is an operation that does more than wait for a lockout.
func (o *FenceOperation) active() bool { return o != nil && o.step != lockingOut }

func (o *FenceOperation) runsAgent() bool {
	return o.step == readingPower || o.step == poweringOff || o.step == confirmingOff
}

func (o *FenceOperation) awaits(run uint64) bool { return o != nil && o.run == run && o.runsAgent() }

// continuesWith reports whether the operation outlasts an update of its device. A node that boots reports no host for a
// moment, which must not end its lockout. The proof is checked against the host.
func (o *FenceOperation) continuesWith(next *FenceDevice) bool {
	return next.Config == o.device.Config && (next.Host == o.device.Host || !o.result.Manual)
}

// enter starts a step. Responses to earlier steps no longer count.
func (o *FenceOperation) enter(now time.Duration, step fenceStep, deadline time.Duration) {
	set := &o.manager.proposer.set
	o.step, o.next, o.deadline = step, now, deadline
	o.set, o.owners = set.Version, make([]string, len(set.Members))
	o.tally.clear(len(set.Members))
}

func (o *FenceOperation) finish(now time.Duration, err error) {
	if o.record != nil {
		o.record.abandon(now)
	}
	d := o.device
	o.result.At, o.result.Err = now, cmp.Or(o.result.Err, err)
	if o.active() {
		d.last = o.result
	}
	o.step, d.operation, d.retry = finished, nil, now+o.manager.length/10
	if o.result.Required { // it may be repeated for hours
		d.retry = now + o.manager.barTime()/2
	}
}

func (o *FenceOperation) tick(now time.Duration) {
	if o.step == recordingTime || o.step == recording {
		o.pollRecord(now)
		return
	}
	if now >= o.deadline {
		o.finish(now, o.timeoutError())
		return
	}
	if now >= o.barredUntil {
		o.finish(now, ErrLockoutLost)
		return
	}
	p := o.manager.proposer
	if o.set != p.set.Version {
		o.enter(now, o.step, o.deadline)
	}
	if now < o.next {
		return
	}
	req := Request{Claim: o.number, Ballot: Ballot{Node: o.device.Node}}
	interval := min(fenceInterval*time.Duration(1+len(o.leases)/100), slowFenceInterval)
	o.next = now + interval
	switch {
	case o.result.Required && o.step != endingLeases:
		req.Kind = Bar
		req.Wait = o.manager.barTime()
		o.next = now + max(interval, 5*fenceInterval)
		if o.runsAgent() {
			req.Kind = ExtendBar
			p.arbiter.barredUntil = now + ReservedFor(req.Wait)
		}
	case o.step == lockingOut:
		req.Kind = Lockout
	case o.step == endingLeases:
		req.Kind = Fenced
		for _, service := range slices.Sorted(maps.Keys(o.leases)) {
			req.Entries = append(req.Entries, Entry{Service: service, Record: Record{Ballot: o.leases[service]}})
		}
	case o.result.Manual:
		req.Kind, req.Wait, o.next = Announce, MinLength, now+max(interval, 5*fenceInterval)
	default:
		o.next = never
		return
	}
	req.Round = o.tally.send(now)
	for _, m := range p.set.Members {
		p.send(m, req)
	}
}

func (o *FenceOperation) timeoutError() error {
	switch {
	case o.runsAgent():
		return ErrAgentTimeout
	case o.step == checkingQuorum || o.step == observing:
		return ErrFenceRefused
	case o.step == awaitingSilence && !o.manager.fencing.peers[o.device.Node].Lost():
		return ErrStillAlive
	}
	return ErrNoQuorum
}

// handleResponse counts the response of a voter. Voters that do not know fencing never respond with Yes.
func (o *FenceOperation) handleResponse(now time.Duration, from string, resp *Response) {
	set := &o.manager.proposer.set
	voter := index(set.Members, from)
	if resp.Verdict != Yes || o.set != set.Version || voter < 0 || set.Members[voter].StorageID != resp.StorageID || !o.tally.counts(resp.Round) {
		return
	}
	sent, quorum := o.tally.sent[resp.Round%rounds], majority(set.Members)
	o.tally.agree(voter, resp.Round)
	if o.step == lockingOut || o.step == observing {
		for _, e := range resp.Entries {
			o.addLease(&e)
		}
	}
	if idle := resp.Ballot.Counter; idle > 0 && idle <= uint64(sent/time.Millisecond) {
		o.heard = max(o.heard, sent-time.Duration(idle)*time.Millisecond)
	}
	o.tally.votes[voter].free = sent + withinDrift(resp.Wait)
	if o.step == lockingOut && !o.result.Required {
		o.owners[voter] = resp.Ballot.Node
		if len(resp.Entries) == 0 { // another node has delivered the proof
			o.manager.pollWaiting(now, o.device.Node)
		}
	}
	if o.tally.agreed() >= quorum {
		o.handleMajority(now, quorum)
	}
}

func (o *FenceOperation) addLease(e *Entry) {
	if o.leases[e.Service].Compare(e.Record.Ballot) < 0 {
		o.leases[e.Service] = e.Record.Ballot
	}
}

// lockoutEnd returns until when a majority has locked the node out.
func (o *FenceOperation) lockoutEnd(quorum int) time.Duration {
	return -o.tally.nth(quorum, func(v *vote) (time.Duration, bool) { return -v.free, v.yes })
}

// handleBarred starts the agent of a required operation, or lets it continue. Each waiting node runs it for itself,
// since the voters pass no proof on.
func (o *FenceOperation) handleBarred(now, until time.Duration) {
	switch m := o.manager; {
	case o.runsAgent():
		o.barredUntil = max(o.barredUntil, until)
	case until > now+m.barTime()/4 && now >= m.fenceAt(o.device):
		o.barredUntil = until
		o.runAgent(now, poweringOff, ActionOff, now+o.timeout)
	}
}

func (o *FenceOperation) handleMajority(now time.Duration, quorum int) {
	if o.result.Required && o.step != endingLeases {
		o.handleBarred(now, o.lockoutEnd(quorum))
		return
	}
	m := o.manager
	switch o.step {
	case lockingOut:
		end := min(o.lockoutEnd(quorum), m.leasesEnd(o.device.Node)) // the lockout also covers the lease of guardSilence
		o.agreed = cmp.Or(o.agreed, now)
		if end > now+m.length/20 && len(o.leases) > 0 && o.chosen(now, quorum) && m.shouldFence(o.device) {
			o.runAgent(now, poweringOff, ActionOff, end)
		}
	case checkingQuorum:
		o.runAgent(now, readingPower, ActionStatus, now+o.timeout)
	case observing:
		alive := o.heard > 0 && now-o.heard < m.heartbeatInterval()*3/2 && m.fencing.peers[o.device.Node] == PeerPresent
		o.verifies = o.verifies && alive && o.device.Host != ""
		o.runAgent(now, poweringOff, ActionOff, now+o.timeout)
	case awaitingSilence:
		o.checkSilence(now, o.tally.since(quorum))
	case endingLeases:
		o.result.LeasesEnded = true
		for _, service := range slices.Sorted(maps.Keys(o.leases)) {
			m.proposer.noteProof(now, service, o.leases[service])
		}
		m.pollWaiting(now, o.device.Node)
		if o.verifies {
			o.store(now, recordingTime, timingKey(o.device.Node), o.device.timingData(o.result.Took))
		} else {
			o.finish(now, nil)
		}
	}
}

// chosen reports whether this node is to run the agent: a majority names it or, after the remaining voters have had
// time to respond, most do, and the lower name wins a tie. Two nodes with different responses may then both run it,
// which does no harm.
func (o *FenceOperation) chosen(now time.Duration, quorum int) bool {
	votes, best := map[string]int{}, ""
	for _, node := range o.owners {
		if node == "" { // no response
			continue
		}
		votes[node]++
		if votes[node] > votes[best] || votes[node] == votes[best] && node < best {
			best = node
		}
	}
	return best == o.manager.proposer.node && (votes[best] >= quorum || now >= o.agreed+3*fenceInterval)
}

func (o *FenceOperation) runAgent(now time.Duration, step fenceStep, action AgentAction, deadline time.Duration) {
	o.enter(now, step, deadline)
	if action == ActionOff {
		o.switched = now
		o.addUnproven()
	}
	o.run = o.manager.proposer.number()
	f := &o.manager.fencing
	f.runs = append(f.runs, AgentRun{ID: o.run, Node: o.device.Node, Action: action, Deadline: deadline})
}

// agentExited evaluates an exit code. The only proof is a successful "off" followed by a "status" that reports the
// power as off. ExitOff alone is none either, since agents also exit with 2 for invalid options.
func (o *FenceOperation) agentExited(now time.Duration, code int) {
	switch {
	case now >= o.deadline:
		o.finish(now, ErrAgentTimeout)
	case o.step == readingPower && (code == ExitSuccess || code == ExitOff || code == ExitPartlyOff):
		o.verifies = code == ExitSuccess
		o.enter(now, observing, now+confirmTimeout)
	case o.step == poweringOff && code == ExitSuccess:
		if o.result.Manual || o.result.Required {
			o.deadline = now + o.timeout
		}
		o.runAgent(now, confirmingOff, ActionStatus, o.deadline)
	case o.step == confirmingOff && code == ExitOff:
		o.handleProof(now)
	case o.step == confirmingOff && (code == ExitSuccess || code == ExitPartlyOff):
		o.finish(now, ErrStillOn)
	case code < 0:
		o.finish(now, ErrAgentFailed)
	default:
		o.finish(now, fmt.Errorf("%w with exit code %d", ErrAgentFailed, code))
	}
}

func (o *FenceOperation) handleProof(now time.Duration) {
	o.result.Off, o.proven = true, now
	o.barredUntil = never
	o.result.Took = now - o.switched
	switch {
	case o.result.Manual:
		o.enter(now, awaitingSilence, now+peerTimeout)
	case o.device.verification() == Verified:
		o.enter(now, endingLeases, now+confirmTimeout)
	default:
		o.finish(now, ErrDeviceChanged)
	}
}

// checkSilence decides whether the device has powered off the right machine. A majority has responded to requests sent
// at or after asked. Requests in flight get half a heartbeat interval to arrive; then two heartbeats must be missing.
func (o *FenceOperation) checkSilence(now, asked time.Duration) {
	every := o.manager.heartbeatInterval()
	switch {
	case o.heard > o.proven+every/2:
		o.result.Err = ErrStillAlive
		o.store(now, recording, verificationKey(o.device.Node), "")
	case asked < o.proven+every*5/2:
	case o.device.verification() == Verified, o.verifies && o.manager.fencing.peers[o.device.Node].Lost():
		o.enter(now, endingLeases, now+confirmTimeout)
	case !o.verifies: // the node may have been silent before, so the device may control another host
		o.finish(now, nil)
	}
}

// store enters a step that replaces a record.
func (o *FenceOperation) store(now time.Duration, step fenceStep, key, data string) {
	o.enter(now, step, never)
	o.record = o.manager.Amend(now, key, func(Value) (string, error) { return data, nil })
}

func (o *FenceOperation) pollRecord(now time.Duration) {
	o.next = now + fenceInterval
	done, err := o.record.Poll(now)
	switch d := o.device; {
	case !done:
	case err != nil:
		o.finish(now, fmt.Errorf("the verification of the fence device was not stored: %w", ErrNoQuorum))
	case o.step == recordingTime:
		o.showRecord(now, d.timing)
		o.store(now, recording, verificationKey(d.Node), d.fingerprint())
	default:
		o.showRecord(now, d.watch)
		o.result.Verified = o.result.Err == nil
		o.finish(now, nil)
	}
}

// showRecord gives a watch the record that has just been stored.
func (o *FenceOperation) showRecord(now time.Duration, watch *Claim) {
	watch.seen = o.record.claim.Entries()
	watch.Refresh(now, nil) // discards older responses
}
