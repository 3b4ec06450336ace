package lease

import (
	"errors"
	"slices"
	"strings"
	"time"
)

// Fencing shortens the wait for the lease of a failed node; docs/internals/decisions/fencing.md gives the reasons for its rules.
// The caller provides SetFenceDevices and SetPeers, calls AgentRuns after each Tick, and reports to AgentExited.

// PeerState is what this node knows of another one, apart from the voters.
type PeerState uint8

// The peer states.
const (
	PeerUnknown           PeerState = iota
	PeerPresent                     // it is reachable, and its srrd is running
	PeerRestarting                  // it has announced a restart of srrd
	PeerLost                        // it is unreachable, without such an announcement
	PeerLostInMaintenance           // as PeerLost, but it was in maintenance mode
)

// Lost reports whether the node is unreachable, and has announced no restart.
func (s PeerState) Lost() bool { return s == PeerLost || s == PeerLostInMaintenance }

// AgentAction is the action argument of a fence agent.
type AgentAction string

// The actions.
const (
	ActionOff    AgentAction = "off"
	ActionStatus AgentAction = "status"
)

// Exit codes of fence agents.
const (
	ExitSuccess = 0 // for ActionStatus: the power is on
	ExitOff     = 2 // for ActionStatus: the power is off
	// ExitPartlyOff is no code of an agent. For ActionStatus: some of the node's devices are off, and others on.
	ExitPartlyOff = 256
)

// AgentRun asks the caller to run the fence agent of a node. The agent must not be started after the deadline, and
// must be killed at the deadline, or when Manager.AwaitsAgent turns false.
type AgentRun struct {
	ID       uint64
	Node     string
	Action   AgentAction
	Deadline time.Duration // on the boot-time clock
}

// FenceResult is the result of a fencing operation.
type FenceResult struct {
	At          time.Duration // when it ended
	Manual      bool
	Required    bool          // see fence_required.go
	Err         error         // nil: success
	Off         bool          // the device has reported "off"
	Took        time.Duration // from the start of "off" until then
	LeasesEnded bool          // a majority of the voters has ended the node's leases
	Verified    bool          // the operation has verified the device, and the voters have stored that
}

// Errors of a fencing operation, besides ErrNoQuorum.
var (
	ErrFenceAbandoned = errors.New("the node was powered on again before the voters had ended its leases")
	ErrNoDevice       = errors.New("the node has no fence device")
	ErrFenceSelf      = errors.New("a node cannot fence itself: run the command on another node")
	ErrFenceBusy      = errors.New("the node is already being fenced")
	ErrFenceRefused   = errors.New("no majority of the voters permits fencing: they are unreachable, have just restarted or run an older version, or this node is being fenced or is no longer one of them")
	ErrDeviceChanged  = errors.New("the fence device was reconfigured during the operation")
	ErrLockoutLost    = errors.New("the fence agent was stopped, because no majority of the voters has renewed the lockout")
	ErrAgentFailed    = errors.New("the fence agent failed")
	ErrAgentTimeout   = errors.New("the fence agent did not finish in time")
	ErrStillOn        = errors.New("the fence agent reported success, but the device does not report the power as off")
	ErrStillAlive     = errors.New("the device reports the power as off, but the node still responds: the device may control another host, or only one of several power supplies")
)

// fencing is the Manager's state for fencing.
type fencing struct {
	devices []*device // sorted by node
	peers   map[string]PeerState
	exempt  map[string]bool // see SetExempt
	own     hostRecord
	runs    []AgentRun
	guard   *Claim // see guardSilence; nil: none
}

func (f *fencing) device(node string) *device {
	if i := slices.IndexFunc(f.devices, func(d *device) bool { return d.Node == node }); i >= 0 {
		return f.devices[i]
	}
	return nil
}

// SetFenceDevices replaces the devices. The list may include this node's own, for FenceStatuses.
func (m *Manager) SetFenceDevices(now time.Duration, devices []FenceDevice) {
	f := &m.fencing
	f.devices = slices.DeleteFunc(f.devices, func(d *device) bool {
		i := slices.IndexFunc(devices, func(o FenceDevice) bool { return o.Node == d.Node })
		if d.operation != nil && (i < 0 || !d.operation.continuesWith(&devices[i])) {
			d.operation.finish(now, ErrDeviceChanged)
		}
		if i < 0 {
			d.watch.Release(now)
			d.timing.Release(now)
			d.forgetHost(now)
		}
		return i < 0
	})
	for _, c := range devices {
		if d := f.device(c.Node); d != nil {
			d.FenceDevice = c
			continue
		}
		f.devices = append(f.devices, &device{
			FenceDevice: c, watch: m.watch(now, verificationKey(c.Node)), timing: m.watch(now, timingKey(c.Node)), due: never,
		})
	}
	slices.SortFunc(f.devices, func(a, b *device) int { return strings.Compare(a.Node, b.Node) })
}

// SetPeers replaces the states of the other nodes, by name, and keeps the map. Only a PeerLost node is fenced
// before its lease has expired. Call Tick afterwards.
func (m *Manager) SetPeers(peers map[string]PeerState) { m.fencing.peers = peers }

// AgentRuns drains the agents to be run.
func (m *Manager) AgentRuns() []AgentRun {
	runs := m.fencing.runs
	m.fencing.runs = nil
	return runs
}

// AgentExited reports the exit code of a run; a negative one if the agent could not be started, or was killed. Call
// Tick afterwards.
func (m *Manager) AgentExited(now time.Duration, id uint64, code int) {
	for _, d := range m.fencing.devices {
		if o := d.operation; o.awaits(id) {
			o.agentExited(now, code)
		}
	}
}

// AwaitsAgent reports whether an operation still waits for a run.
func (m *Manager) AwaitsAgent(id uint64) bool {
	return slices.ContainsFunc(m.fencing.devices, func(d *device) bool { return d.operation.awaits(id) })
}

// FenceStatuses returns the status of each device, sorted by node.
func (m *Manager) FenceStatuses() []FenceStatus {
	var all []FenceStatus
	for _, d := range m.fencing.devices {
		all = append(all, FenceStatus{
			Node: d.Node, Verification: d.verification(), Took: d.took(), Window: m.term().fenceWindow(),
			Active: d.operation.active(), Last: d.last, InMaintenance: d.recordedHost().InMaintenance,
		})
	}
	return all
}

// Fence powers a node off on an operator's command, even if it is alive. Each run of the agent may take timeout.
//
// If the node was alive and falls silent, the device becomes Verified. The node's leases end only if it is silent and
// the device is Verified. If the node keeps responding, the device becomes Unverified.
func (m *Manager) Fence(now time.Duration, node string, timeout time.Duration) (*FenceOperation, error) {
	d := m.fencing.device(node)
	switch {
	case node == m.proposer.node:
		return nil, ErrFenceSelf
	case d == nil:
		return nil, ErrNoDevice
	case d.operation.active():
		return nil, ErrFenceBusy
	}
	o := m.newOperation(d)
	o.result.Manual, o.timeout = true, timeout
	o.enter(now, checkingQuorum, now+confirmTimeout)
	return o, nil
}

// AbandonFence ends an operator's operation that has switched a node off and waits for the voters, which may need that
// node. One that has exposed a wrong device still revokes its verification. It reports whether no operation is left.
func (m *Manager) AbandonFence(now time.Duration, node string) bool {
	d := m.fencing.device(node)
	if d == nil || !d.operation.active() {
		return true
	}
	if o := d.operation; o.result.Manual && o.result.Off && o.result.Err == nil {
		o.finish(now, ErrFenceAbandoned)
	}
	return d.operation == nil
}

// stepFencing starts, advances and abandons operations.
func (m *Manager) stepFencing(now time.Duration) {
	for _, d := range m.fencing.devices {
		d.due = m.fenceAt(d)
		switch o := d.operation; {
		case o == nil && now >= max(d.retry, d.due):
			o = m.newOperation(d)
			o.result.Required = m.awaitsProof(d.Node, false)
			o.timeout = d.Timeout
			o.enter(now, lockingOut, never)
		case o == nil || o.active():
		case now < d.due || o.result.Required != m.awaitsProof(d.Node, false):
			d.operation = nil
		}
		if now >= d.due {
			d.due = never
		}
		if d.operation != nil {
			d.operation.tick(now)
		}
	}
}

// shouldFence reports whether this node waits for a lease of a lost node, whose device is verified. A slow
// device is tried too, since it often cuts the power long before it reports that.
func (m *Manager) shouldFence(d *device) bool {
	gainsByFencing := func(u *unitLease) bool { // A Fast unit is taken over sooner without.
		return u.waitsFor(d.Node) && u.want.Free && !u.want.Fast && !u.want.Unreached
	}
	isLost := m.fencing.peers[d.Node] == PeerLost && d.Node != m.proposer.node && d.Host != ""
	return isLost && slices.ContainsFunc(m.sorted, gainsByFencing) && d.verification() == Verified
}

// silenceKey names the record of guardSilence.
func silenceKey(node string) string { return "silence." + node }

// guardSilence keeps this node from being fenced while its services would survive. Voters of all versions permit a lockout
// after half of the node's longest lease, which a long tolerance exceeds if the lease has a stop time. The node then holds
// a further lease, for no service, whose half is long enough.
func (m *Manager) guardSilence(now time.Duration) {
	f, length := &m.fencing, m.term().equivalent()
	isNeeded := len(f.devices) > 0 && length > m.length && m.proposer.set.Version > 0
	switch {
	case f.guard != nil && f.guard.End() != NotOver:
		f.guard = nil
	case f.guard != nil && !isNeeded:
		f.guard.Release(now)
	}
	if f.guard == nil && isNeeded {
		f.guard = m.proposer.Claim(now, ClaimSpec{Services: []string{silenceKey(m.proposer.node)}, Length: length, Guard: true})
	}
}

// leasesEnd returns when the last lease of a node expires that this one waits for.
func (m *Manager) leasesEnd(node string) (end time.Duration) {
	for _, u := range m.sorted {
		if u.waitsFor(node) {
			end = max(end, u.last.Free)
		}
	}
	return end
}

// fenceAt returns from when a node is to be fenced, according to the last renewal that the voters have reported. The
// voters check that too, but those of 1.0.0 lock a node out after a quarter of its lease.
func (m *Manager) fenceAt(d *device) time.Duration {
	if m.mustFence(d) {
		return 0
	}
	if !m.shouldFence(d) {
		return never
	}
	var at time.Duration
	for _, u := range m.sorted {
		if !u.waitsFor(d.Node) {
			continue
		}
		renewed := u.last.Free - ReservedFor(u.last.holderLength)
		holder := term{length: u.last.holderLength}
		if holder.length == m.length {
			holder = m.term()
		}
		at = max(at, renewed+fenceAfter(holder.equivalent()))
	}
	return at
}

func (u *unitLease) waitsFor(node string) bool { return u.wanted && u.last.Holder == node }

// pollWaiting makes the units that wait for a node poll the voters, because its leases have ended.
func (m *Manager) pollWaiting(now time.Duration, node string) {
	for _, u := range m.sorted {
		waits := u.waitsFor(node) || u.last.Unproven == node
		if waits && u.claim != nil && u.nextPoll == never {
			u.freeSince, u.nextPoll = now, now
		}
	}
}

// fencingDeadline returns when stepFencing is next due.
func (m *Manager) fencingDeadline() time.Duration {
	next := never
	for _, d := range m.fencing.devices {
		next = min(next, d.due)
		if o := d.operation; o != nil {
			next = min(next, o.next, o.deadline, o.barredUntil)
		}
	}
	return next
}
