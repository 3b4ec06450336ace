package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/base/clock"
	"srr/internal/base/textdiff"
	"srr/internal/status/diagnosis"
)

// changeOptions are the flags that all changes of a shared cluster take.
type changeOptions struct {
	yes, dryRun bool
	down        []string
}

func (a *app) changeFlags(cmd *cobra.Command) *changeOptions {
	o, f := &changeOptions{}, cmd.Flags()
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	f.BoolVar(&o.dryRun, "dry-run", false, "validate and show the change, but do not commit it")
	f.StringArrayVar(&o.down, "down", nil, "declare that the server `NODE` is powered off, and go on without it; repeatable")
	_ = cmd.RegisterFlagCompletionFunc("down", a.completeMembers)
	return o
}

// sendsShared makes cmd send its change of a shared cluster.
func (a *app) sendsShared(spec *command.Spec, cmd *cobra.Command) {
	o := a.changeFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		v, err := a.values(spec, cmd, given)
		if err != nil {
			return err
		}
		change, err := a.request(spec, v)
		if err != nil {
			return err
		}
		c := change.(*api.SharedChange)
		if v.Has("files") {
			c.Files, err = a.readDefinitions(v["files"])
			if err != nil {
				return err
			}
		}
		return a.changeShared(cmd.Context(), *c, o)
	}
}

var errNeedsYes = &api.Refusal{Rule: "confirmation", Text: "the change needs confirmation; nothing was changed", Advice: "repeat the command with --yes"}

// changeShared shows a change, has it confirmed, and commits it.
func (a *app) changeShared(ctx context.Context, c api.SharedChange, o *changeOptions) error {
	c.Down, c.OnBehalf = o.down, a.onBehalf()
	report := &changeReport{printer: a.print}
	if a.format == formatJSON { // Standard output has only the result.
		report.printer = printer{w: a.Err}
	}
	if o.yes && !o.dryRun {
		return a.commitShared(ctx, c, report)
	}
	c.DryRun = true
	plan, err := a.client.ChangeShared(ctx, c)
	switch {
	case err != nil && ctx.Err() != nil:
		return errors.New("interrupted; nothing was changed")
	case err != nil:
		return err
	case !plan.Changed && !plan.Pending:
		return a.printResult(&plan, report)
	case o.dryRun:
		if a.format != formatJSON {
			plan.Text = "dry run, nothing was changed: " + plan.Text
		}
		return a.printResult(&plan, report)
	}
	report.details(&plan)
	if !a.InTerminal {
		return errNeedsYes
	}
	if !a.confirm(ctx, &api.Refusal{Text: plan.Text}) {
		return &api.Refusal{Rule: "confirmation", Text: "not confirmed; nothing was changed"}
	}
	c.DryRun, c.Base = false, plan.Base
	return a.commitShared(ctx, c, report)
}

// pendingEvery is how often an unfinished command is repeated. Tests shorten it.
var pendingEvery = time.Second

// commitShared repeats a request until its command has finished.
func (a *app) commitShared(ctx context.Context, c api.SharedChange, report *changeReport) error {
	var total api.SharedResult
	before := a.addressesBefore(ctx, &c)
	for {
		r, err := a.client.ChangeShared(ctx, c)
		refusal, refused := errors.AsType[*api.Refusal](err)
		switch {
		case err != nil && ctx.Err() != nil:
			return errors.New("interrupted; srrctl status shows what has taken effect, and the same command continues")
		case refused && total.Changed: // The exit code of a refusal promises that nothing has changed.
			a.report(nil, refusal)
			return errors.New("the command was carried out in part; repeat it to continue")
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
			return fmt.Errorf("%w; the change may have been committed: see srrctl config history", err)
		case err != nil:
			return err
		}
		waitedFor := total.Text
		total = combine(&total, r)
		if !r.Pending {
			a.awaitStarts(ctx, &total)
			err := a.printResult(&total, report)
			if err == nil && len(total.Diff) > 0 {
				a.awaitFirstResponses(ctx, before)
			}
			return err
		}
		report.details(&r)
		if r.Text != waitedFor {
			report.line(text(r.Text))
		}
		report.join(r.Join)
		c.Base = ""
		c.Continues = true
		clock.Pause(ctx, pendingEvery) // If ctx has ended, the next request fails.
	}
}

// startWait is how long a command waits for services that are still starting when the daemon responds.
const startWait = 5 * time.Minute

// awaitStarts completes the outcome of a change.
func (a *app) awaitStarts(ctx context.Context, r *api.SharedResult) {
	if len(r.Starting) == 0 {
		return
	}
	fmt.Fprintf(a.Err, "%s; waiting for the start of %s\n", escape(r.Text), escape(api.Truncate(strings.Join(r.Starting, ", "), 200)))
	o := diagnosis.NewOutcome(r.Starting, r.Starting)
	for began := time.Now(); time.Since(began) < startWait; {
		s, err := a.client.Snapshot(ctx)
		if err == nil && o.Observe(time.Since(began), &s) || !clock.Pause(ctx, pendingEvery/2) {
			break
		}
	}
	r.Outages, r.Starting = append(r.Outages, o.Outages...), o.Open()
	r.Unknown = append(r.Unknown, o.Unknown...)
}

// combine adds to a result what earlier requests of the same command have done.
func combine(earlier *api.SharedResult, r api.SharedResult) api.SharedResult {
	r.Changed = r.Changed || earlier.Changed
	r.Base, r.Revision, r.Join = cmp.Or(earlier.Base, r.Base), cmp.Or(r.Revision, earlier.Revision), cmp.Or(r.Join, earlier.Join)
	r.Diff, r.Effects, r.Warnings = union(earlier.Diff, r.Diff), union(earlier.Effects, r.Effects), union(earlier.Warnings, r.Warnings)
	r.Outages, r.Starting = union(earlier.Outages, r.Outages), union(earlier.Starting, r.Starting)
	r.Unknown = union(earlier.Unknown, r.Unknown)
	return r
}

func union[T comparable](a, b []T) []T {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(x T) bool { return slices.Contains(a, x) }))
}

func (a *app) printResult(r *api.SharedResult, report *changeReport) error {
	if a.format == formatJSON {
		if err := writeJSON(a.Out, r, "  "); err != nil {
			return err
		}
	} else {
		report.details(r)
		report.line(text(r.Text))
		for _, name := range r.Applying {
			report.line(text("note: " + name + " is still applying the change; srrctl status shows the progress"))
		}
		for _, why := range r.Failing {
			report.line(in(red, "failing: "), text(why))
		}
		for _, why := range r.Outages {
			report.line(in(red, "outage: "), text(why))
		}
		for _, name := range r.Starting {
			report.line(in(red, "outage: "), text(name+" ran before this change, and has not started yet"))
		}
		if len(r.Unknown) > 0 {
			names := api.Truncate(strings.Join(r.Unknown, ", "), 200)
			report.line(in(yellow, "the result is unknown: "), text("this node does not hear all nodes that may run "+names))
			report.line(text("on another server: srrctl status"))
		}
		if len(r.Outages) > 0 && len(r.Diff) > 0 && r.Previous.Number > 0 {
			report.line(textf("to undo the change: srrctl config rollback %d", r.Previous.Number))
		}
		report.join(r.Join)
	}
	if len(r.Failing)+len(r.Outages)+len(r.Starting)+len(r.Unknown) > 0 {
		return errDegraded
	}
	return nil
}

// changeReport prints the results of one command, and omits what it has printed before.
type changeReport struct {
	printer
	shown map[any]bool
}

func (p *changeReport) isNew(item any) bool {
	if p.shown == nil {
		p.shown = map[any]bool{}
	}
	seen := p.shown[item]
	p.shown[item] = true
	return !seen
}

func (p *changeReport) details(r *api.SharedResult) {
	for _, d := range r.Diff {
		if p.isNew(d) {
			p.printDiff(d)
		}
	}
	each := func(label cell, lines []string, suffix string) {
		for _, line := range lines {
			if p.isNew(label.text + line) {
				p.line(label, text(line+suffix))
			}
		}
	}
	each(text("effect: "), r.Effects, "")
	each(in(yellow, "warning: "), r.Warnings, "")
	each(in(yellow, "absent: "), r.Absent, " gets the change when it returns")
}

func (p *changeReport) join(command string) {
	if command != "" && p.isNew(command) {
		p.line(text("Run this as root on the new host. The token is a secret, and valid once."))
		p.line(text("  " + command))
	}
}

var diffStyle = map[textdiff.Kind]style{textdiff.Hunk: faint, textdiff.Removed: red, textdiff.Added: green}

func (p *printer) printDiff(d api.DocumentDiff) {
	lines := textdiff.Lines(d.Old, d.New)
	if lines == nil {
		return
	}
	header := func(mark, content string) {
		name := d.Name
		if content == "" {
			name = "/dev/null"
		}
		p.line(in(bold, mark+name))
	}
	header("--- ", d.Old)
	header("+++ ", d.New)
	for _, l := range lines {
		fmt.Fprintln(p.w, p.paint(diffStyle[l.Kind], escapeLines(l.Text)))
	}
}
