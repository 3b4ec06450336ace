package daemon

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
)

// shutdown is an operator's shutdown. Until the services are served elsewhere, the node only counts as drained, so that
// they can return.
type shutdown struct {
	command    api.Command
	evacuation *diagnosis.Evacuation // nil: it does not wait
	shown      api.ShutdownProgress
}

// shutDown begins a shutdown.
func (d *Daemon) shutDown(ctx context.Context, c api.Command) (reply api.Reply, err error) {
	loopErr := d.inLoop(ctx, func() {
		d.publish()
		reply, err = d.beginShutdown(c, d.snapshot.Load())
		d.publish()
	})
	return reply, cmp.Or(loopErr, err)
}

func (d *Daemon) beginShutdown(c api.Command, s *api.Snapshot) (reply api.Reply, err error) {
	if text := voteWarning(s); text != "" && c.StopRest {
		reply.Warnings = []string{text}
	} else if text != "" {
		const advice = "bring the missing voter back (srrctl quorum), wait for one that reboots, or accept that with --stop"
		return reply, &api.Refusal{Rule: "quorum", Text: text, Advice: advice}
	}
	e := cmp.Or(d.shutdown.evacuation, diagnosis.NewEvacuation(s, diagnosis.Drain))
	if c.StopRest || d.exit.shutdown || !e.AwaitsArrival() {
		reply.Text, err = d.command(c)
		return reply, status.Refused(s, err)
	}
	reply.Text, err = d.core.Command(d.host.Now(), node.Command{Verb: node.Evacuate, Author: c.Author})
	if err != nil {
		return reply, status.Refused(s, err)
	}
	d.shutdown = shutdown{command: c, evacuation: e, shown: api.ShutdownProgress{State: api.ShutdownWaiting}}
	reply.Deferred = true
	return reply, nil
}

// advanceShutdown completes or cancels a shutdown that waits. It runs in the loop, once a second.
func (d *Daemon) advanceShutdown() {
	x := &d.shutdown
	if x.evacuation == nil {
		return
	}
	d.publish()
	s := d.snapshot.Load()
	p := x.evacuation.Observe(d.host.SinceBoot(), s)
	switch err := cmp.Or(p.Err, p.Stalled); {
	case err != nil:
		d.cancelShutdown(err)
	case !d.core.Evacuates():
		d.cancelShutdown(errors.New("the node was undrained"))
	case p.AwaitsArrival:
	case voteWarning(s) != "":
		d.cancelShutdown(errors.New(voteWarning(s)))
	default:
		x.command.StopRest = true
		_, _ = d.command(x.command) // with that flag it is never refused
		*x = shutdown{shown: api.ShutdownProgress{State: api.ShutdownExiting}}
		d.publish()
	}
}

func (d *Daemon) cancelShutdown(cause error) {
	_, _ = d.core.Command(d.host.Now(), node.Command{Verb: node.Stay, Author: "srrd"}) // it is never refused
	d.shutdown = shutdown{shown: api.ShutdownProgress{State: api.ShutdownCanceled, Reason: cause.Error()}}
	d.log.Warn("the shutdown is canceled", "err", cause)
	d.record(journal.Event{Reason: "the shutdown is canceled", Detail: cause.Error()})
	d.publish()
}

// voteWarning says which services stop without the vote of this node; "": none.
func voteWarning(s *api.Snapshot) string {
	stopping := api.Truncate(strings.Join(diagnosis.StopWithoutOwnVote(s), ", "), api.MaxAuditText)
	if stopping == "" {
		return ""
	}
	return "the quorum needs the vote of " + s.Node + "; without its srrd, these strict services stop on every node: " + stopping
}
