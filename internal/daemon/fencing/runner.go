package fencing

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/config"
	"srr/internal/fencing/fenceagent"
	"srr/internal/lease"
)

type agents map[string]fenceagent.Set // by node

// inputs are what the lease manager needs from the loop. They are immutable.
type inputs struct {
	devices []lease.FenceDevice
	agents  agents
	peers   map[string]lease.PeerState
	exempt  map[string]bool
}

// status is the lease manager's status of a device.
type status struct {
	lease.FenceStatus
	agentFault string // of the agent's latest run
}

// explain returns the error of an operation, with the agent's own words if there are any.
func (s *status) explain(err error) string {
	if errors.Is(err, lease.ErrAgentFailed) && s.agentFault != "" {
		return s.agentFault
	}
	if errors.Is(err, lease.ErrAgentTimeout) && (s.Last.Manual || s.Last.Required) {
		return err.Error() + "; if the device needs longer, raise timeout in its entry under fencing"
	}
	if errors.Is(err, lease.ErrDeviceChanged) {
		return err.Error() + ", so the node may be off but the device is not verified; restore the power with srrctl fence " + s.Node + " --on, then try again"
	}
	if errors.Is(err, lease.ErrStillAlive) {
		return err.Error() + "; restore the power with srrctl fence " + s.Node + " --on, then correct the options file, or add an entry for each power supply"
	}
	return err.Error()
}

// exit is the result of a lease.AgentRun.
type exit struct {
	run   lease.AgentRun
	code  int
	fault string
}

// runner runs agents for the lease manager. It implements quorum.Participant.
type runner struct {
	sinceBoot func() time.Duration
	ctx       context.Context
	wake      func() // schedules a Step
	inputs    atomic.Pointer[inputs]
	own       atomic.Pointer[lease.HostFacts] // nil: not known yet
	statuses  atomic.Pointer[[]status]
	changed   chan struct{} // capacity 1: there are new statuses
	exits     chan exit

	// The lease goroutine owns these.
	applied *inputs
	running map[uint64]context.CancelFunc // by lease.AgentRun.ID
	faults  map[string]string             // see status.agentFault
}

func newRunner(ctx context.Context, sinceBoot func() time.Duration, wake func()) *runner {
	r := &runner{sinceBoot: sinceBoot, ctx: ctx, wake: wake, changed: make(chan struct{}, 1), exits: make(chan exit, 64), applied: &inputs{}, faults: map[string]string{}}
	r.running = map[uint64]context.CancelFunc{}
	r.inputs.Store(r.applied)
	r.statuses.Store(new([]status))
	return r
}

// Configure implements quorum.Participant. The devices come from the loop, once their options have been read.
func (*runner) Configure(time.Duration, *lease.Manager, *config.Config) {}

// Step implements quorum.Participant.
func (r *runner) Step(now time.Duration, m *lease.Manager, _ bool) {
	r.startAgents(m)
	if r.apply(now, m) {
		r.wake() // for the manager's next Tick
	}
	for len(r.exits) > 0 {
		e := <-r.exits
		r.faults[e.run.Node] = e.fault
		m.AgentExited(now, e.run.ID, e.code)
		r.wake()
	}
	for id, kill := range r.running {
		if !m.AwaitsAgent(id) {
			kill()
			delete(r.running, id)
		}
	}
	if own := r.own.Load(); own != nil {
		m.SetHostFacts(now, *own)
	}
	var next []status
	for _, s := range m.FenceStatuses() {
		next = append(next, status{s, r.faults[s.Node]})
	}
	if !slices.Equal(next, *r.statuses.Load()) {
		r.statuses.Store(new(slices.Clone(next)))
		select {
		case r.changed <- struct{}{}:
		default:
		}
	}
}

// apply passes new inputs to the manager, and reports whether there were any.
func (r *runner) apply(now time.Duration, m *lease.Manager) bool {
	in := r.inputs.Load()
	if in == r.applied {
		return false
	}
	r.startAgents(m) // pending runs belong to the old devices
	r.applied = in
	m.SetFenceDevices(now, in.devices)
	m.SetPeers(in.peers)
	m.SetExempt(in.exempt)
	return true
}

func (r *runner) startAgents(m *lease.Manager) {
	for _, run := range m.AgentRuns() {
		agent := r.applied.agents[run.Node]
		ctx, kill := context.WithCancel(r.ctx)
		r.running[run.ID] = kill
		go func() {
			e := exit{run: run}
			var err error
			e.code, err = runAgent(ctx, r.sinceBoot(), agent, run)
			if err != nil {
				e.code, e.fault = -1, err.Error()
			}
			select {
			case r.exits <- e:
				r.wake()
			case <-r.ctx.Done():
			}
		}()
	}
}

func runAgent(ctx context.Context, now time.Duration, a fenceagent.Set, run lease.AgentRun) (code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, run.Deadline-now)
	defer cancel()
	if run.Action == lease.ActionOff {
		return lease.ExitSuccess, a.Switch(ctx, fenceagent.Off)
	}
	readings := a.Status(ctx)
	switch {
	case readings.Power() == fenceagent.Off:
		return lease.ExitOff, nil
	case readings.Off() != nil:
		return lease.ExitPartlyOff, readings.Err()
	}
	return lease.ExitSuccess, readings.Err()
}
