package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// defaultEventLimit applies if neither --limit nor --since is given.
const defaultEventLimit = 50

func (a *app) events() *cobra.Command {
	var q api.EventQuery
	var since string
	var all, merged bool
	cmd := &cobra.Command{
		Use: "events [--since TIME] [--follow] [flags]", Short: "Show what happened to the cluster",
		Long: `Prints one entry for each failover, move, outage, start and command, oldest first: the
latest 50, or all since the time given with --since. An entry has the cause, the nodes, and
the duration of each phase. It is merged from the journals of all nodes that can be asked.
The time for which a service was not served counts from its last sign of service.
Servers that stop and start appear too.

--all prints every event in the journal of this node instead, including each change of
state and each alarm. --node does so for another node. With -o json, the command
prints those events, one per line, or with --timeline the merged entries.

User commands are kept for a year, even after they have left the journal. --commands
prints them, and --by prints those of one user.

TIME is a duration (90m, 8h, 3d), a time of day, a date with or without a time, or an
RFC 3339 timestamp.`,
		Example: `  srrctl events --since 1h
  srrctl events --all --since "2026-11-23 03:00" --service web
  srrctl events --by anna --since 90d
  srrctl events --follow -o json | jq -r 'select(.to == "active/failed") | .service'`,
		Args: args(),
	}
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "print every event of this node")
	f.BoolVar(&merged, "timeline", false, "print the merged entries also with -o json")
	f.StringVar(&since, "since", "", "only events at or after `TIME`")
	f.BoolVarP(&q.Follow, "follow", "f", false, "keep printing new events")
	f.StringVar(&q.Service, "service", "", "only events of this `SERVICE`")
	f.StringVar(&q.Node, "node", "", "only events of this `NODE`")
	f.BoolVar(&q.Commands, "commands", false, "only user commands, from the last year")
	f.StringVar(&q.By, "by", "", "only commands of this `USER`")
	f.IntVarP(&q.Limit, "limit", "n", 0, "only the newest `N` events")
	_ = cmd.RegisterFlagCompletionFunc("service", a.completeServices)
	_ = cmd.RegisterFlagCompletionFunc("node", a.completeNodes)
	cmd.MarkFlagsMutuallyExclusive("follow", "commands")
	cmd.MarkFlagsMutuallyExclusive("follow", "by")
	for _, journal := range []string{"all", "node", "commands", "by"} {
		cmd.MarkFlagsMutuallyExclusive("timeline", journal)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		q.Commands = q.Commands || q.By != ""
		if since != "" {
			t, err := parseWhen(since, a.Now(), a.Zone, -1)
			if err != nil {
				return a.usage(err)
			}
			q.Since = t
		} else if q.Limit == 0 {
			q.Limit = defaultEventLimit
		}
		if wantsJournal := all || q.Commands || q.Node != "" || a.format == formatJSON && !merged; !wantsJournal {
			return a.printTimeline(cmd.Context(), q)
		}
		if err := a.redirectToNode(cmd.Context(), &q); err != nil {
			return err
		}
		return a.printEvents(cmd.Context(), q)
	}
	return cmd
}

// redirectToNode switches the client to the node in q.Node, because each journal holds only its own node's events.
func (a *app) redirectToNode(ctx context.Context, q *api.EventQuery) error {
	if q.Node == "" {
		return nil
	}
	snap, err := a.client.Snapshot(ctx)
	if err != nil {
		return err
	}
	n, err := snap.FindNode(q.Node)
	switch {
	case err != nil:
		return err
	case n.Self:
		return nil
	case a.isLocal() && !a.relaysTo(&snap, n.Name):
		return fmt.Errorf("the journal of %s holds what happened there: srrctl events on %s tells what happened on that node, or from here --server HOST:PORT --on %s", snap.Node, n.Title(), n.Title())
	}
	q.Node = ""
	return a.switchTo(n.RouterID.String())
}

// usage marks an error as a usage error, although it was found after the arguments were parsed.
func (a *app) usage(err error) error {
	a.began = false
	return err
}

func (a *app) printEvents(ctx context.Context, q api.EventQuery) error {
	for e, err := range a.client.Events(ctx, q) {
		if err != nil {
			return err
		}
		if a.format == formatJSON {
			err = writeJSON(a.Out, e, "")
		} else {
			a.print.printEvent(&e, a.Now())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *printer) printEvent(e *api.Event, now time.Time) {
	subject := e.Node
	if e.Service != "" {
		subject = e.Service + " on " + e.Node
	}
	cells := []cell{in(faint, p.clock(e.Time, now)+e.Time.Format(".000")+"  "), in(bold, subject)}
	if e.To != "" {
		cells = append(cells, transition(e.From, e.To)...)
	}
	if e.Target != "" {
		cells = append(cells, text("  "+e.Origin+" -> "+e.Target))
	}
	if why := joinFact(service.ReasonWords(e.Reason), e.Detail); why != "" {
		cells = append(cells, text("  "+why))
	}
	if e.TookSeconds > 0 {
		cells = append(cells, in(faint, "  ("+took(e.TookSeconds)+")"))
	}
	p.line(cells...)
}

// transition formats a state change, or only the state if it has not changed.
func transition(from, to string) []cell {
	state := rated(diagnosis.StateLevel(to), strings.TrimPrefix(service.StateWords(to), "active/"))
	if from == to {
		return []cell{text("  "), state}
	}
	return []cell{text("  " + strings.TrimPrefix(service.StateWords(from), "active/") + " -> "), state}
}
