package fencing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/quorum"
	"srr/internal/fencing/fenceagent"
	"srr/internal/journal"
	"srr/internal/lease"
)

// commandTimeout is below the timeout of an API response. The operation of a slow device continues after it.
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
		place := "srr.yaml"
		if f.host.Config().Shared != nil {
			place = "the shared settings"
		}
		return api.Reply{}, refusal(r.Node+" has no fence device", "srrctl fence lists the devices; add one under fencing in "+place)
	case active && !(r.On && f.abandon(ctx, r.Node)):
		return api.Reply{}, refusal(r.Node+" is being fenced", "wait, then see srrctl fence")
	}
	agents, err := f.load(d)
	switch {
	case err != nil:
		return api.Reply{}, refusal(err.Error(), "")
	case r.On:
		return f.powerOn(ctx, d, agents)
	case !r.Confirmed:
		return api.Reply{}, &api.Refusal{
			Rule: "fencing", NeedsYes: true, Text: "this cuts the power of " + r.Node + " without a shutdown",
			List: consequences(f.host.Snapshot(), r.Node), Advice: "if that is intended: srrctl fence " + r.Node + " --yes",
		}
	}
	return f.powerOff(ctx, d)
}

// abandon ends the fencing of a node that is off, and reports whether it has.
func (f *Fencing) abandon(ctx context.Context, node string) (ended bool) {
	_, err := f.quorum.Begin(ctx, func(now time.Duration, m *lease.Manager) (quorum.Poll, error) {
		ended = m.AbandonFence(now, node)
		return func(time.Duration) bool { return true }, nil
	})
	return err == nil && ended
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
	list = append(list, effectOnQuorum(s.Quorum, node)...)
	if d := s.Quorum.FenceDevice(node); d != nil && !d.Verified {
		list = append(list, "the device is not verified: if its options are wrong, another host loses its power")
	}
	return append(list, node+" stays off until srrctl fence "+node+" --on")
}

func (f *Fencing) powerOff(ctx context.Context, d *device) (api.Reply, error) {
	node := d.Node
	s := status{FenceStatus: lease.FenceStatus{Node: node}}
	done, err := f.quorum.Begin(ctx, func(now time.Duration, m *lease.Manager) (quorum.Poll, error) {
		f.runner.apply(now, m)
		operation, err := m.Fence(now, node, d.timeout)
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
		return api.Reply{}, fmt.Errorf("the fencing of %s has not finished yet; srrctl events --all will show the result", node)
	}
	var slowness string
	f.host.Do(func() {
		f.readStatuses()
		f.host.Publish()
		slowness = d.slowness()
	})
	switch err := s.Last.Err; {
	case errors.Is(err, lease.ErrFenceRefused):
		return api.Reply{}, refusal(err.Error(), "srrctl quorum")
	case err != nil:
		return api.Reply{}, fmt.Errorf("fence %s: %s", node, s.explain(err))
	}
	reply := api.Reply{Text: outcome(node, &s.Last) + ". To power it on: srrctl fence " + node + " --on"}
	if !s.Last.LeasesEnded {
		reply.Warnings = []string{"the device is not verified, and the leases of " + node + " run until they expire: fence it while its srrd is running and has a fencing section, and all its devices are on"}
	}
	if slowness != "" {
		reply.Warnings = append(reply.Warnings, "the fence device of "+node+" "+slowness)
	}
	return reply, nil
}

// outcome describes a successful operation.
func outcome(node string, r *lease.FenceResult) string {
	switch {
	case r.Verified:
		return fmt.Sprintf("%s is off, and its fence device is verified; switching off took %.1fs", node, r.Took.Seconds())
	case r.LeasesEnded:
		return node + " is off, and its leases have ended"
	}
	return "the fence device of " + node + ` reports "off"`
}

// powerOn waits for switchOn, which continues after the end of ctx.
func (f *Fencing) powerOn(ctx context.Context, d *device, agents fenceagent.Set) (api.Reply, error) {
	result := make(chan error, 1)
	go func() {
		err := switchOn(f.ctx, &d.wiring, agents)
		f.host.Do(func() { f.recordPowerOn(d, err) })
		result <- err
	}()
	select {
	case <-ctx.Done():
		return api.Reply{}, fmt.Errorf("%s is still being powered on; srrctl events --all will show the result", d.Node)
	case err := <-result:
		if err != nil {
			return api.Reply{}, err
		}
	}
	return api.Reply{Text: d.Node + " is powered on"}, nil
}

// switchOn succeeds if all devices report "on" afterwards.
func switchOn(ctx context.Context, w *wiring, agents fenceagent.Set) error {
	switching, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	if err := agents.Switch(switching, fenceagent.On); err != nil {
		return err
	}
	reading, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	readings := agents.Status(reading)
	if off := readings.Off(); off != nil {
		return fmt.Errorf(`the fence agent reported success, but the device of %s still reports "off" (%s)`, w.Node, strings.Join(off, ", "))
	}
	return readings.Err()
}

func (f *Fencing) recordPowerOn(d *device, err error) {
	if err != nil {
		d.due = 0 // some of the devices may have been switched
		f.host.Record(journal.Event{Reason: "power-on failed", Detail: d.Node + ": " + err.Error()})
		return
	}
	d.notePower(f.host.SinceBoot(), fenceagent.On)
	f.host.Record(journal.Event{Reason: "powered on", Detail: d.Node})
	f.publish()
	f.host.Publish()
}

// effectOnQuorum describes the loss of a node's vote, if it has one that counts.
func effectOnQuorum(q *api.Quorum, node string) []string {
	if q == nil {
		return nil
	}
	i := slices.IndexFunc(q.Voters, func(v api.Voter) bool { return v.Name == node && v.Fault == "" })
	switch {
	case i < 0:
		return nil
	case q.Needs(&q.Voters[i]):
		return []string{"the cluster loses its quorum, so ALL strict services stop"}
	}
	return []string{fmt.Sprintf("%d of %d voters remain", q.Healthy()-1, len(q.Voters))}
}
