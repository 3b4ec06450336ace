package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) output() *cobra.Command {
	return &cobra.Command{
		Use: "output SERVICE [ACTION]", Short: "Show the output of a service's actions",
		Long: `Prints the output and the result of a service's actions (start, stop, check and so on)
on this node, newest last. It shows the last call of each action or, with ACTION, all
retained calls of that action. Terminal control characters are escaped.

The last results of the health check follow, except in JSON. The action "check" shows
those of all reachable servers, unless --on names one.`,
		Example: `  srrctl output web
  srrctl output web start
  srrctl output web check`,
		Args: args("SERVICE", "[ACTION]"),
		ValidArgsFunction: func(cmd *cobra.Command, given []string, word string) ([]string, cobra.ShellCompDirective) {
			if len(given) == 1 {
				return primitives, cobra.ShellCompDirectiveNoFileComp
			}
			return a.completeServices(cmd, given, word)
		},
		RunE: func(cmd *cobra.Command, given []string) error {
			primitive := ""
			if len(given) > 1 {
				primitive = given[1]
			}
			if primitive != "" && !slices.Contains(primitives, primitive) {
				return a.usage(fmt.Errorf("no action %q: there are %s", primitive, strings.Join(primitives, ", ")))
			}
			return a.showOutput(cmd.Context(), given[0], primitive)
		},
	}
}

// showOutput prints the calls of one action, or the last of each if primitive is empty.
func (a *app) showOutput(ctx context.Context, name, primitive string) error {
	var results []checkResults
	concernsCheck := primitive == "" || primitive == "check"
	outputs, err := a.client.Outputs(ctx, name, primitive)
	hasResponded := err == nil || errors.Is(err, api.ErrNotFound) // Other servers may have the service.
	if hasResponded && concernsCheck && a.format != formatJSON {
		results = a.readCheckResults(ctx, name, primitive == "check")
	}
	if err != nil && len(results) == 0 {
		return err
	}
	if primitive == "" {
		outputs = lastOfEach(outputs)
	}
	slices.Reverse(outputs)
	if a.format == formatJSON {
		return writeJSON(a.Out, outputs, "  ")
	}
	for i := range outputs {
		if i > 0 {
			fmt.Fprintln(a.Out)
		}
		a.print.printOutput(&outputs[i], a.Now())
	}
	for i, r := range results {
		if len(outputs)+i > 0 {
			fmt.Fprintln(a.Out)
		}
		a.print.printCheckResults(name, r, a.Now())
	}
	if len(outputs)+len(results) == 0 {
		a.printError("note: nothing is recorded for %s", strings.TrimSpace(name+" "+primitive))
	}
	return nil
}

var primitives = []string{
	"activate", "deactivate", "start", "stop", "reload", "restart", "join", "leave", "failed", "status", "check", "publish",
}

// lastOfEach keeps the newest call of each primitive. outputs is sorted newest first.
func lastOfEach(outputs []api.Output) []api.Output {
	seen := map[string]bool{}
	var last []api.Output
	for _, o := range outputs {
		if !seen[o.Primitive] {
			last = append(last, o)
		}
		seen[o.Primitive] = true
	}
	return last
}

func (p *printer) printOutput(o *api.Output, now time.Time) {
	outcome := in(green, o.Outcome)
	if o.Outcome != "ok" {
		outcome.style = red
	}
	why := joinFact("", o.Text)
	if o.Code != 0 {
		why = joinFact(fmt.Sprintf("code %d", o.Code), o.Text)
	}
	if why != "" {
		why = ", " + why
	}
	p.line(in(bold, o.Service+" "+o.Primitive), text("  "+p.clock(o.At, now)+"  "), outcome, text(why), in(faint, "  "+took(o.TookSeconds)))
	if o.Truncated {
		p.line(in(faint, "  (earlier output was discarded)"))
	}
	body := strings.TrimRight(escapeLines(o.Output), "\n")
	if body == "" {
		return
	}
	for line := range strings.SplitSeq(body, "\n") {
		fmt.Fprintln(p.w, "  | "+line)
	}
}
