package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

// verb describes one command that changes something.
type verb struct {
	verb    api.Verb
	use     string
	short   string
	long    string
	example string
	args    []string
	yes     bool // takes --yes; only confirm-stopped asks without it
	until   bool
}

// verbOptions are the flags of a verb.
type verbOptions struct {
	request api.Request
	until   string
}

// command builds the cobra command of a verb; fill copies the arguments into the request.
func (a *app) command(v verb, complete cobra.CompletionFunc, fill func(r *api.Request, given []string) error) *cobra.Command {
	o := &verbOptions{request: api.Request{Verb: v.verb}}
	cmd := &cobra.Command{
		Use: v.use, Short: v.short, Long: v.long, Example: v.example,
		Args: args(v.args...), ValidArgsFunction: complete,
	}
	f := cmd.Flags()
	f.StringVar(&o.request.Reason, "reason", "", "reason to record in the journal and show to other operators, at most 64 bytes")
	if v.yes {
		f.BoolVarP(&o.request.Confirmed, "yes", "y", false, "do not ask for confirmation")
		if v.verb != api.ConfirmStopped {
			_ = f.MarkHidden("yes")
		}
	}
	if v.until {
		f.StringVar(&o.until, "until", "", "`WHEN` the move ends: 8h, 3d, 18:30, a date; default: 8h after it began")
	}
	switch v.verb {
	case api.Drain, api.Shutdown:
		f.BoolVar(&o.request.StopRest, "stop", false, "stop the services that no other node can run")
	case api.Stop:
		f.BoolVar(&o.request.Member, "member", false, "stop only this member of a group and the members that depend on it")
	case api.ReloadConfig:
		f.BoolVar(&o.request.Pending, "pending", false, "defer changes that need an inactive service, instead of refusing them")
	}
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		if err := fill(&o.request, given); err != nil {
			return a.usage(err)
		}
		if o.until != "" {
			t, err := parseWhen(o.until, a.Now(), a.Zone, +1)
			if err != nil {
				return a.usage(err)
			}
			o.request.Until = t
		}
		return a.do(cmd.Context(), o.request)
	}
	return cmd
}

// do sends a command, and prompts for confirmation if the daemon requires it.
func (a *app) do(ctx context.Context, r api.Request) error {
	r.OnBehalf = a.onBehalf()
	reply, err := a.client.Do(ctx, r)
	if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.NeedsYes && !r.Confirmed && a.InTerminal {
		if !a.confirm(refusal) {
			return errors.New("not confirmed; nothing was done")
		}
		r.Confirmed = true
		reply, err = a.client.Do(ctx, r)
	}
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted before the response; srrctl status shows whether the command took effect")
	}
	if err != nil {
		return err
	}
	return a.printReply(reply)
}

// onBehalf returns the user who invoked sudo, if any.
func (a *app) onBehalf() string {
	if sudo := a.Getenv("SUDO_USER"); sudo != "root" {
		return sudo
	}
	return ""
}

// printReply prints the response to an accepted command.
func (a *app) printReply(reply api.Reply) error {
	if a.format == formatJSON {
		return writeJSON(a.Out, reply, "  ")
	}
	a.print.line(text(reply.Text))
	for _, w := range reply.Warnings {
		if slices.Contains(reply.Changes, w) {
			a.print.line(text("  " + w))
		} else {
			a.print.line(in(yellow, "warning: "), text(w))
		}
	}
	return nil
}

// confirm shows the risk and requires "yes" or the refusal's phrase, because "y" is typed too easily.
func (a *app) confirm(r *api.Refusal) bool {
	fmt.Fprintln(a.Err, escape(r.Text))
	for _, l := range r.List {
		fmt.Fprintf(a.Err, "  - %s\n", escape(l))
	}
	want := cmp.Or(r.Phrase, "yes")
	fmt.Fprintf(a.Err, "Type \"%s\" to continue: ", escape(want))
	line, err := bufio.NewReader(io.LimitReader(a.In, 1024)).ReadString('\n')
	return (err == nil || errors.Is(err, io.EOF)) && strings.TrimSpace(line) == want
}
