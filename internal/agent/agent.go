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
	// Kill asks for no primitive: end what is left of the service, and verify.
	Kill    bool
	Timeout time.Duration // then TERM, 2 s later KILL; a Stop is also verified
	// OwnTimeout: the operator gave no Timeout. An agent that knows what the service needs
	// goes by that.
	OwnTimeout bool
	// Interval is that at which a check is repeated.
	Interval time.Duration
	// Lease is called right before a strict service is started, and returns when it may run here, or
	// why not: its lease may have ended while this process stood still. nil: it needs none.
	Lease func(ctx context.Context) error
	// Env is added to the environment, see docs/agents.md: SRR_SERVICE,
	// SRR_ADDRESSES, SRR_NODE, SRR_PEERS, SRR_GROUP, SRR_REASON, …
	Env Env
}

// Leased waits until what the request starts may run here.
func (r *Request) Leased(ctx context.Context) error {
	if r.Lease == nil {
		return nil
	}
	return r.Lease(ctx)
}

// Env is what a primitive is told.
type Env struct {
	Addresses []netip.Addr
	Node      string   // name of this node
	RouterID  string   // of this node
	Peers     []string // router IDs of the other active instances
	Group     string
	Reason    string // why the primitive is called
	Peer      string // of join and leave: who came or went
	// Epoch is that of the lease of a strict service, which only rises; 0: it is not strict.
	Epoch uint64
}

// Event is what an agent reports.
type Event struct {
	Service string
	// Done is set when the call with this ID has ended.
	ID   uint64
	Done bool
	// Primitive is what the call was.
	Primitive service.Primitive
	Result    service.Result
	Took      time.Duration
	// Died is set when the service's main process or unit ended by itself
	// outside of any call. Text says how.
	Died bool
	Text string
}

// Found is what was found of a service when the daemon started.
type Found struct {
	Running bool   // processes of the service live in its cgroup, or its unit is active
	Text    string // what, for the operator
}

// Agent answers the primitives of one service.
type Agent interface {
	// Call runs one primitive and returns its result. It obeys req.Timeout and
	// ctx: when ctx ends, the primitive's process group is killed and Call
	// returns soon. A Stop verifies, see service.Result.
	Call(ctx context.Context, req Request) service.Result
	// Probe tells what runs, without changing anything.
	Probe(ctx context.Context) (Found, error)
	// Kill ends whatever is left of the service, by force, and reports whether
	// nothing is left afterwards.
	Kill(ctx context.Context) bool
	// Watch blocks until the service's main process or unit, running now, ends
	// by itself; it returns how. It returns "" when ctx ends.
	Watch(ctx context.Context) string
}

// Advice is what an agent proposes for the keys that the operator has left out; 0: nothing.
type Advice struct {
	Timeout       [service.NumPrimitives]time.Duration
	CheckInterval time.Duration
	NoReload      bool // it has no reload primitive
}
