package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/base/clock"
)

// sends makes cmd send its command, and print the reply.
func (a *app) sends(spec *command.Spec, cmd *cobra.Command) {
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		v, err := a.values(spec, cmd, given)
		if err != nil {
			return err
		}
		reply, err := a.send(cmd.Context(), spec, v)
		if err != nil {
			return err
		}
		if err := a.printReply(reply); err != nil {
			return err
		}
		if reply.Pending {
			return errDegraded
		}
		return nil
	}
}

// send sends a command. If the daemon requires a confirmation, it prompts for one on a terminal, and sends it again.
func (a *app) send(ctx context.Context, spec *command.Spec, v command.Values) (api.Reply, error) {
	change, err := a.request(spec, v)
	if err != nil {
		return api.Reply{}, err
	}
	reply, err := a.whenReady(ctx, func() (api.Reply, error) { return a.client.Send(ctx, change) })
	if err != nil && ctx.Err() != nil {
		return reply, interrupted(change)
	}
	refusal, refused := errors.AsType[*api.Refusal](err)
	prompts := refused && (refusal.NeedsYes || refusal.Phrase != "") && spec.Confirmation(refusal) != nil
	if !prompts || v.On(command.Confirmed) || !a.InTerminal {
		return reply, err
	}
	if !a.confirm(ctx, refusal) {
		return reply, errors.New("not confirmed; nothing was done")
	}
	v.Set(command.Confirmed, cmp.Or(refusal.Phrase, "true"))
	return a.send(ctx, spec, v)
}

// readyWait is how long a command waits for voters and mirror processes, which may have been configured a moment ago.
const readyWait = time.Minute

// whenReady repeats a request while its refusal is transient, and shows the reason meanwhile.
func (a *app) whenReady(ctx context.Context, request func() (api.Reply, error)) (api.Reply, error) {
	view := progressView{app: a}
	defer view.clear()
	for began := time.Now(); ; {
		reply, err := request()
		refusal, refused := errors.AsType[*api.Refusal](err)
		if !refused || !refusal.Transient || time.Since(began) > readyWait {
			return reply, err
		}
		view.show([]progress{{what: "waiting:", waits: refusal.Text}})
		clock.Pause(ctx, pendingEvery) // If ctx has ended, the next request fails.
	}
}

// interrupted is the error after Ctrl-C. It does not wrap the context's error, because the command must fail: the
// daemon may or may not have carried it out.
func interrupted(change api.Change) error {
	const unknown = "interrupted before the response; "
	switch c := change.(type) {
	case *api.MirrorChange:
		return errors.New(unknown + "srrctl show " + c.Service + " shows whether it was done")
	case *api.FenceRequest:
		return errors.New(unknown + "srrctl fence shows the state of the power")
	case *api.VoterChange:
		return errors.New("interrupted; the change continues, and srrctl quorum shows the result")
	}
	return errors.New(unknown + "srrctl status shows whether the command took effect")
}

// printReply prints the response to an accepted command.
func (a *app) printReply(reply api.Reply) error {
	if a.format == formatJSON {
		return writeJSON(a.Out, reply, "  ")
	}
	if a.replyFrom != "" {
		reply.Text = a.replyFrom + ": " + reply.Text
	}
	a.print.line(text(reply.Text))
	if reply.Token != "" {
		a.print.line(text(reply.Token))
	}
	for _, w := range reply.Warnings {
		if slices.Contains(reply.Changes, w) {
			a.print.line(text("  " + w))
		} else {
			a.print.line(in(yellow, "warning: "), text(w))
		}
	}
	return nil
}
