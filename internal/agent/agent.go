// Package agent carries out the primitives of services: by Makefile targets,
// executables or systemd units. Each service's calls run one at a time, and no
// service waits for another's.
package agent

import (
	"context"
	"net/netip"
	"time"

	"srr/internal/service"
)

// Request is one call of a primitive.
type Request struct {
	ID        uint64 // chosen by the caller, unique per daemon run
	Service   string
	Primitive service.Primitive
	// Kill runs no primitive: it kills the remains of the service, and verifies that they are gone.
	Kill    bool
	Timeout time.Duration // then TERM, 2 s later KILL; a Stop is also verified
	// OwnTimeout means that the operator configured no Timeout. An agent that knows the service's own timeout uses
	// that.
	OwnTimeout bool
	// StopTimeout is when the restart of a unit kills the former processes; 0: the service's own timeout decides.
	StopTimeout time.Duration
	// EndsFormer extends that to the processes which the unit's own stop leaves behind.
	EndsFormer bool
	// JobTimeout is how long a stop first waits for a scheduled job. Timeout begins afterwards.
	JobTimeout time.Duration
	// EndsJob makes a stop end a scheduled job that could outlast the service.
	EndsJob bool
	// KillsTriggered applies the Timeout of a stop to a unit that a socket, timer or path unit only triggers.
	KillsTriggered bool
	// ByAddress means that the withdrawal of its addresses releases the service, so no node waits for its cleanup.
	ByAddress bool
	// Interval is the period of a check.
	Interval time.Duration
	// Lease is called right before a strict service is started. It blocks until the service may run here, or returns
	// why it may not: the lease may have expired while this process was stalled. nil: no lease is needed.
	Lease func(ctx context.Context) error
	// Stopped is called during a restart, when the former processes have ended and the start begins. It may be nil.
	Stopped func()
	// StoppingTriggered is called when the restart of a socket has to stop a service that systemd would leave running,
	// and that keeps its own stop timeout. It may be nil.
	StoppingTriggered func()
	// Env is added to the environment, see docs/agents.md: SRR_SERVICE,
	// SRR_ADDRESSES, SRR_NODE, SRR_PEERS, SRR_GROUP, SRR_REASON, …
	Env Env
}

// Leased blocks until the request may start the service on this node.
func (r *Request) Leased(ctx context.Context) error {
	if r.Lease == nil {
		return nil
	}
	return r.Lease(ctx)
}

// ReportStopped calls Stopped, if the request is a restart.
func (r *Request) ReportStopped() {
	if r.Stopped != nil && r.Primitive == service.Restart {
		r.Stopped()
	}
}

// Env is the context that is passed to a primitive.
type Env struct {
	Addresses []netip.Addr
	Node      string   // name of this node
	RouterID  string   // of this node
	Peers     []string // router IDs of the other active instances
	Group     string
	Reason    string // why the primitive is called
	Peer      string // for join and leave: the node that joined or left
	// Epoch is the monotonically increasing epoch of a strict service's lease; 0: not strict.
	Epoch uint64
}

// Event is the result of a call, or the death of a service.
type Event struct {
	Service string
	// Done is set when the call with this ID has ended.
	ID   uint64
	Done bool
	// Primitive is the primitive that was called.
	Primitive service.Primitive
	Result    service.Result
	Took      time.Duration
	// Died is set when the service's main process or unit ended by itself
	// outside of any call. Exit says how.
	Died bool
	Exit
}

// Start is a start of a running service that srrd has not asked for. See node.Starting for its fields.
type Start struct {
	Ago        time.Duration
	IsUp       bool
	IsStopping bool
	Invocation string
}

// Exit says how a service has ended by itself.
type Exit struct {
	Text string // for operators
	// Expired is set if it has terminated itself at its lease deadline, which is no fault of the service.
	Expired bool
	// Requested is set if somebody has asked systemd to stop it.
	Requested bool
}

// Found is the result of a probe.
type Found struct {
	Running bool // processes of the service live in its cgroup, or its unit is active
	// Unusable means that the agent is not installed or configured. It cannot have started the service, nor examine it.
	Unusable bool
	Text     string // details for the operator
}

// Agent implements the primitives of one service.
type Agent interface {
	// Call runs one primitive and returns its result. It obeys req.Timeout and
	// ctx: when ctx ends, the primitive's process group is killed and Call
	// returns soon. A Stop verifies, see service.Result.
	Call(ctx context.Context, req Request) service.Result
	// Probe reports whether the service runs, without side effects. An error means that it cannot tell. It may overlap
	// with a call, and must not delay one once ctx has ended.
	Probe(ctx context.Context) (Found, error)
	// Kill forcibly ends the remains of the service, and reports whether nothing is left.
	Kill(ctx context.Context) bool
	// Watch blocks until the service's current main process or unit ends by itself, and returns the cause. It returns
	// the zero value when ctx ends.
	Watch(ctx context.Context) Exit
}

// SlowProber is an agent whose probe has a timeout of its own.
type SlowProber interface {
	ProbeTimeout() time.Duration
}

// Screener is an agent that can rule out a start at far lower cost than a probe, by one query for all its services.
type Screener interface {
	// Screen reports whether the service may have been started since Probe last found it stopped. Calls with the same
	// round share their query.
	Screen(ctx context.Context, round time.Time) (suspect bool, err error)
}

// Advice holds an agent's defaults for keys that the operator has not set; 0: no advice.
type Advice struct {
	Timeout       [service.NumPrimitives]time.Duration
	CheckInterval time.Duration
	NoReload      bool // it has no reload primitive
}
