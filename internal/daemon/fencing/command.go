package fencing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/daemon/quorum"
	"srr/internal/fenceagent"
	"srr/internal/journal"
	"srr/internal/lease"
)

// commandTimeout is below the timeout of an API response.
const commandTimeout = 55 * time.Second

// Fence implements apiserver.Fencer. The quorum must be Enabled.
func (f *Fencing) Fence(ctx context.Context, r api.FenceRequest) (api.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var d *device
	var active bool
	if err := f.host.InLoop(ctx, func() {
		f.host.Publish()
		d = f.device(r.Node)
		active = d != nil && d.status.Active
	}); err != nil {
		return api.Reply{}, err
	}
	switch {
	case r.Node == f.host.Config().Name:
		return api.Reply{}, refusal("a node cannot switch its own power", "run the command on another server")
	case d == nil:
		return api.Reply{}, refusal(r.Node+" has no fence device", "srrctl fence lists the devices; add one under fencing in srr.yaml")
	case active:
		return api.Reply{}, refusal(r.Node+" is being fenced", "wait, then see srrctl fence")
	}
	agent, err := f.load(d)
	switch {
	case err != nil:
		return api.Reply{}, refusal(err.Error(), "")
	case r.On:
		return f.powerOn(ctx, d, agent)
	case !r.Confirmed:
		return api.Reply{}, &api.Refusal{
			Rule: "fencing", NeedsYes: true, Text: "this cuts the power of " + r.Node + " without a shutdown",
			List: consequences(f.host.Snapshot(), r.Node), Advice: "if that is intended: srrctl fence " + r.Node + " --yes",
		}
	}
	return f.powerOff(ctx, r.Node)
}

func refusal(text, advice string) error {
	return &api.Refusal{Rule: "fencing", Text: text, Advice: advice}
}

// consequences lists what happens when a node loses its power.
func consequences(s *api.Snapshot, node string) (list []string) {
	var move, stop []string
	for i := range s.Services {
		svc := &s.Services[i]
		switch p := svc.Protected; {
		case !slices.ContainsFunc(svc.Instances, func(i api.Instance) bool { return i.Node == node && i.Runs() }):
		case p.Yes() || p != nil && p.Cause == api.CauseFencing:
			move = append(move, svc.Name+" to "+p.Node)
		default:
			stop = append(stop, svc.Name)
		}
	}
	if move != nil {
		list = append(list, "these services are interrupted and fail over: "+api.Truncate(strings.Join(move, ", "), api.MaxAuditText))
	}
	if stop != nil {
		list = append(list, "these services stop, and no node is known to take them over: "+api.Truncate(strings.Join(stop, ", "), api.MaxAuditText))
	}
	if list == nil {
		list = append(list, "no service is known to run on "+node)
	}
	if q := s.Quorum; q != nil && slices.ContainsFunc(q.Voters, func(v api.Voter) bool { return v.Name == node && v.Fault == "" }) {
		if q.Healthy()-1 > len(q.Voters)/2 {
			list = append(list, fmt.Sprintf("%d of %d voters remain", q.Healthy()-1, len(q.Voters)))
		} else {
			list = append(list, "the cluster loses its quorum, so ALL strict services stop")
		}
	}
	if d := s.Quorum.FenceDevice(node); d != nil && !d.Verified {
		list = append(list, "the device is not verified: if its options are wrong, another host loses its power")
	}
	return append(list, node+" stays off until srrctl fence "+node+" --on")
}

func (f *Fencing) powerOff(ctx context.Context, node string) (api.Reply, error) {
	var s status
	done, err := f.quorum.Begin(ctx, func(now time.Duration, m *lease.Manager) (quorum.Poll, error) {
		f.runner.apply(now, m)
		operation, err := m.Fence(now, node, agentTimeout)
		return func(time.Duration) (finished bool) {
			s.Last, finished = operation.Result()
			s.agentFault = f.runner.faults[node]
			return finished
		}, err
	})
	if err != nil {
		return api.Reply{}, refusal(err.Error(), "")
	}
	select {
	case <-done:
	case <-ctx.Done():
		return api.Reply{}, fmt.Errorf("the fencing of %s has not finished yet; srrctl events will show the result", node)
	}
	f.host.Do(func() { f.readStatuses(); f.host.Publish() })
	switch err := s.Last.Err; {
	case errors.Is(err, lease.ErrFenceRefused):
		return api.Reply{}, refusal(err.Error(), "srrctl quorum")
	case err != nil:
		return api.Reply{}, fmt.Errorf("fence %s: %s", node, s.explain(err))
	}
	reply := api.Reply{Text: outcome(node, &s.Last) + ". To power it on: srrctl fence " + node + " --on"}
	if !s.Last.LeasesEnded {
		reply.Warnings = []string{"the device is not verified, and the leases of " + node + " run until they expire: fence it while its srrd is running and has a fencing section"}
	}
	return reply, nil
}

// outcome describes a successful operation.
func outcome(node string, r *lease.FenceResult) string {
	switch {
	case r.Verified:
		return node + " is off, and its fence device is verified"
	case r.LeasesEnded:
		return node + " is off, and its leases have ended"
	}
	return "the fence device of " + node + ` reports "off"`
}

func (f *Fencing) powerOn(ctx context.Context, d *device, agent *fenceagent.Agent) (api.Reply, error) {
	if err := agent.Switch(ctx, fenceagent.On); err != nil {
		return api.Reply{}, err
	}
	switch power, err := agent.Status(ctx); {
	case err != nil:
		return api.Reply{}, err
	case power != fenceagent.On:
		return api.Reply{}, fmt.Errorf(`the fence agent reported success, but the device of %s still reports "off"`, d.Node)
	}
	f.host.Do(func() {
		d.notePower(clock.SinceBoot(), fenceagent.On)
		f.host.Record(journal.Event{Reason: "powered on", Detail: d.Node})
		f.publish()
		f.host.Publish()
	})
	return api.Reply{Text: d.Node + " is powered on"}, nil
}
