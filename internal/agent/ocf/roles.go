package ocf

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/ocf/crm"
	"srr/internal/agent/process"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// Promotable is an agent with roles. It runs unpromoted on every node that offers the service, and the
// service runs where it is promoted:
//
//	primitive   action
//	activate    start
//	start       promote
//	stop        demote
//	deactivate  stop
//
// The check is monitor. On an unpromoted instance it reports up if the node is the next to be promoted, and else
// standby.
type Promotable struct {
	*Agent
	crm    *session
	checks atomic.Uint64 // counts the calls of check, see pollNotifications
}

// NewPromotable wraps an agent that has roles.
func NewPromotable(a *Agent, cluster agent.Cluster, stateDir string) *Promotable {
	return &Promotable{Agent: a, crm: &session{agent: a, cluster: cluster, stateDir: stateDir}}
}

// HasRoles refuses an agent that cannot be promoted, once Validate has passed.
func HasRoles(n Name) error {
	if _, advertised := Known(n).Action("promote"); !advertised {
		return &ConfigError{What: string(n) + " has no action promote", Hint: "remove the key promotable"}
	}
	return nil
}

// Call maps a primitive to OCF actions.
func (p *Promotable) Call(ctx context.Context, req agent.Request) service.Result {
	if req.Primitive == service.Status {
		p.Print(service.Status, p.Table()+p.crm.table())
		return service.Result{}
	}
	if err := p.lock(ctx, req); err != nil {
		return process.CannotRun(err)
	}
	defer p.unlock()
	if req.Primitive == service.Activate {
		p.awaitPeers(ctx, min(req.Timeout/2, peerWait))
	}
	if err := p.crm.begin(p.promoted()); err != nil {
		return process.CannotRun(err)
	}
	res := p.call(ctx, req)
	if err := p.crm.end(); err != nil && res.Outcome == service.OK && !res.Verified {
		return process.CannotRun(err)
	}
	return res
}

func (p *Promotable) call(ctx context.Context, req agent.Request) service.Result {
	switch req.Primitive {
	case service.Activate:
		return p.startUnpromoted(ctx, req)
	case service.Deactivate:
		return p.stopAll(ctx, req)
	case service.Start:
		return p.promote(ctx, req)
	case service.Stop:
		return p.demote(ctx, req)
	case service.Check:
		return p.check(ctx, req)
	}
	return service.Result{}
}

// markerFile exists from before promote until the instance is known not to be promoted.
func (p *Promotable) markerFile() string { return filepath.Join(p.Dir(), "promoted") }

func (p *Promotable) promoted() bool {
	_, err := os.Lstat(p.markerFile())
	return !errors.Is(err, os.ErrNotExist)
}

// startUnpromoted leaves an instance alone that already runs unpromoted, as after a restart of srrd.
func (p *Promotable) startUnpromoted(ctx context.Context, req agent.Request) service.Result {
	found := p.probe(ctx, req)
	if found.Code.unpromoted() || found.Code == NoCode || found.Code.hard() {
		return found.result(found.Code.unpromoted())
	}
	if found.Code != NotRunning {
		if res := p.stopAll(ctx, req); !res.Verified {
			return process.Failure(max(res.Code, 1), res.Text)
		}
	}
	if err := p.crm.update(func(c *crm.Cluster) { c.NewLife(time.Now()) }); err != nil {
		return process.CannotRun(err)
	}
	req.Primitive = service.Start // so that its processes belong to the service, and the enforcer kills them
	var res service.Result
	p.crm.perform(ctx, req, crm.Start, func() bool {
		res = p.start(ctx, req)
		if res.Outcome == service.OK { // otherwise each check would start it again, without an alarm
			found = p.probe(ctx, req)
			res = found.result(found.Code.unpromoted())
		}
		return res.Outcome == service.OK
	})
	if res.Outcome != service.OK && ctx.Err() == nil {
		p.stopAll(ctx, req) // report the failure of start, not of stop
	}
	return res
}

func (p *Promotable) stopAll(ctx context.Context, req agent.Request) service.Result {
	req.Primitive = service.Stop
	p.checks.Add(1)
	var res service.Result
	p.crm.perform(ctx, req, crm.Stop, func() bool {
		res = p.stop(ctx, req)
		return res.Verified
	})
	if res.Verified {
		_ = os.Remove(p.markerFile()) // if it stays, the next srrd demotes once more
	}
	return res
}

// promote checks the score again: the last check may predate the last update from a primary that continued alone. A
// higher score of another node is ignored now, since it may be the former primary's.
func (p *Promotable) promote(ctx context.Context, req agent.Request) service.Result {
	if why := p.crm.now.Load().Barred(); why != "" {
		return service.Result{Outcome: service.Declined, Text: why}
	}
	err := p.crm.update(func(c *crm.Cluster) { // the snapshot may be older than the decision to start here
		for i := range c.Nodes {
			c.Nodes[i].Promoted = false
		}
	})
	if err != nil {
		return process.CannotRun(err)
	}
	if err := p.crm.catchUp(ctx, req, true); err != nil { // a replica applies its backlog in "post demote"
		return service.Result{Outcome: service.Declined, Text: err.Error()}
	}
	if err := os.WriteFile(p.markerFile(), nil, 0o600); err != nil {
		return process.CannotRun(err)
	}
	var action ActionResult
	p.crm.perform(ctx, req, crm.Promote, func() bool {
		action = p.runAction(ctx, "promote", req)
		return action.Code == Success
	})
	if action.Code == Success {
		if err := p.crm.update(func(c *crm.Cluster) { c.Attributes.Term = c.Term() + 1 }); err != nil {
			return process.CannotRun(err)
		}
	}
	return action.result(action.Code == Success)
}

// demote is verified by monitor. An instance that does not run unpromoted afterwards is stopped, and started again
// after the next check.
func (p *Promotable) demote(ctx context.Context, req agent.Request) service.Result {
	req.Timeout /= 2
	if !p.promoted() && p.probe(ctx, req).Code.unpromoted() { // promote was not called
		return service.Result{Verified: true}
	}
	req.Primitive = service.Restart // its processes keep running
	var action ActionResult
	p.crm.perform(ctx, req, crm.Demote, func() bool {
		action = p.runAction(ctx, "demote", req)
		return action.Code == Success
	})
	if action.Code != Success || !p.probe(ctx, req).Code.unpromoted() {
		return p.stopAll(ctx, req)
	}
	_ = os.Remove(p.markerFile()) // as above
	return service.Result{Verified: true}
}

func (p *Promotable) check(ctx context.Context, req agent.Request) service.Result {
	promoted := p.promoted()
	if !promoted && !p.crm.peersKnown { // the agent would consider this the only node, and offer it for promotion
		return service.Result{Outcome: service.Declined, Text: "the state of the other nodes is not known yet"}
	}
	if p.crm.peersKnown {
		_ = p.crm.catchUp(ctx, req, false) // retried later; promote requires it to succeed
	}
	found := p.runAction(ctx, "monitor", req)
	if promoted {
		return found.result(found.Code == RunningPromoted || found.Code == DegradedPromoted)
	}
	if !found.Code.unpromoted() {
		return found.result(false)
	}
	req.Timeout = Known(p.name).Timeout("notify")
	go p.pollNotifications(req, p.checks.Add(1))
	if why := p.crm.whyNot(); why != "" {
		return service.Result{Outcome: service.Declined, Text: why}
	}
	return found.result(true)
}

const (
	notifyPoll = 500 * time.Millisecond
	peerWait   = 10 * time.Second
)

// awaitPeers delays a start until the state of the other nodes is known: agents set up replication in start if there is
// a primary.
func (p *Promotable) awaitPeers(ctx context.Context, limit time.Duration) {
	for end := time.Now().Add(limit); time.Now().Before(end); {
		if _, _, heard := p.crm.cluster.Peers(p.Name()); heard || !clock.Pause(ctx, 50*time.Millisecond) {
			return
		}
	}
}

// pollNotifications notifies a replica between two checks, so that it follows a new primary at once. It ends with the
// next check or stop, or when that check is due, because an agent is never closed.
func (p *Promotable) pollNotifications(req agent.Request, check uint64) {
	ctx := context.Background()
	for end := time.Now().Add(req.Interval); time.Until(end) > notifyPoll && p.checks.Load() == check; {
		time.Sleep(notifyPoll)
		if p.lock(ctx, req) != nil {
			continue
		}
		if p.checks.Load() == check && !p.promoted() && p.crm.behind() && p.crm.begin(false) == nil {
			_ = p.crm.catchUp(ctx, req, false) // the next check repeats both, and reports errors
			_ = p.crm.end()
		}
		p.unlock()
	}
}

// Probe reports whether the instance was promoted. It does not call the agent, which would delay all adoptions by a new
// srrd; activate stops an instance that was promoted externally.
func (p *Promotable) Probe(context.Context) (agent.Found, error) {
	if p.promoted() {
		return agent.Found{Running: true, Text: "it was promoted"}, nil
	}
	return agent.Found{Text: "it was not promoted"}, nil
}

// unpromoted reports whether this exit code of monitor means that the instance runs unpromoted.
func (c Code) unpromoted() bool { return c == Success || c == Degraded }
