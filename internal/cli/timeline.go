package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/clock"
	"srr/internal/status/timeline"
)

const (
	// maxSummaryEvents is how many events of each journal make the timeline. A failover has two for each service.
	maxSummaryEvents = 10_000
	// journalTimeout is how long another node may take to send them.
	journalTimeout = 10 * time.Second
	// settleTime is how long --follow waits for the other services and nodes of an incident.
	settleTime = time.Second
)

// printTimeline prints the failovers, moves and outages of the cluster.
func (a *app) printTimeline(ctx context.Context, q api.EventQuery) error {
	began := a.Now()
	entries, missing, err := a.timeline(ctx, q)
	if err != nil {
		return err
	}
	for _, text := range missing {
		a.printError("note: %s", text)
	}
	shown := entries
	if q.Limit > 0 {
		shown = entries[max(len(entries)-q.Limit, 0):]
	}
	for i := range shown {
		if err := a.printEntry(&shown[i]); err != nil {
			return err
		}
	}
	switch {
	case q.Follow:
		return a.followTimeline(ctx, api.EventQuery{Service: q.Service, Since: began}, entries)
	case len(entries) == 0 && a.format != formatJSON:
		a.print.line(in(faint, "no failover, move or outage is recorded; --all shows every event of this node"))
	}
	return nil
}

// timeline merges the journals of all nodes that are up. Missing explains those that could not be read.
func (a *app) timeline(ctx context.Context, q api.EventQuery) (entries []timeline.Entry, missing []string, err error) {
	s, err := a.client.Snapshot(ctx)
	if err != nil {
		return nil, nil, err
	}
	q = api.EventQuery{Service: q.Service, Since: q.Since, Summary: true, Limit: maxSummaryEvents}
	own, err := summaryEvents(ctx, a.client, q)
	if err != nil {
		return nil, nil, err
	}
	others, unread := timeline.ReadOthers(s.Nodes, func(n *api.Node) ([]api.Event, error) {
		isReachable := a.isLocal() && s.Shared.Member(n.Name) != nil || !a.isLocal() && n.Console != ""
		if !isReachable {
			return nil, nil
		}
		ctx, cancel := context.WithTimeout(ctx, journalTimeout)
		defer cancel()
		return summaryEvents(ctx, a.client.Via(n.RouterID.String()), q)
	})
	for _, u := range unread {
		missing = append(missing, "the journal of "+u.Node+" is not included: "+u.Err.Error())
	}
	return timeline.Merge(append(own, others...)), missing, nil
}

// summaryEvents reads a journal. An older version rejects the filter, and is asked for all its events.
func summaryEvents(ctx context.Context, c *client.Client, q api.EventQuery) (events []api.Event, err error) {
	for e, err := range c.Events(ctx, q) {
		if rejected, is := errors.AsType[*api.Error](err); is && rejected.Kind == api.KindInvalid && q.Summary {
			q.Summary = false
			return summaryEvents(ctx, c, q)
		}
		if err != nil {
			return nil, err
		}
		events = append(events, e)
	}
	return events, nil
}

// followTimeline prints new entries whenever this node records an event for one.
func (a *app) followTimeline(ctx context.Context, q api.EventQuery, printed []timeline.Entry) error {
	changed := make(chan struct{}, 1)
	ended := make(chan error, 1)
	go func() {
		for e, err := range a.client.Events(ctx, api.EventQuery{Service: q.Service, Since: q.Since, Follow: true}) {
			if err != nil {
				ended <- err
				return
			}
			if e.IsSummary() && len(changed) == 0 {
				changed <- struct{}{}
			}
		}
		ended <- ctx.Err()
	}()
	for {
		select {
		case err := <-ended:
			return err
		case <-changed:
		}
		clock.Pause(ctx, settleTime)
		entries, _, err := a.timeline(ctx, q)
		if err != nil {
			return err
		}
		for i := range entries {
			if slices.ContainsFunc(printed, entries[i].Repeats) {
				continue
			}
			if err := a.printEntry(&entries[i]); err != nil {
				return err
			}
		}
		printed = entries
	}
}

var entryStyle = map[string]style{
	api.EventFailover: yellow, api.EventOutage: red, api.EventMove: green, timeline.Start: green, timeline.Planned: green,
	api.EventCrash: yellow, api.EventCommand: faint,
}

func (a *app) printEntry(e *timeline.Entry) error {
	if a.format == formatJSON {
		return writeJSON(a.Out, e, "")
	}
	a.print.printEntry(e, a.Now())
	return nil
}

func (p *printer) printEntry(e *timeline.Entry, now time.Time) {
	const kindWidth = len(api.EventFailover)
	at := p.clock(e.Began, now) + "  "
	p.line(in(faint, at), in(entryStyle[e.Kind], fmt.Sprintf("%-*s  ", kindWidth, e.Kind)), in(bold, e.Subject()), text("  "+e.Summary()))
	if e.Phases != "" && e.Kind != timeline.Start {
		p.line(in(faint, strings.Repeat(" ", len(at)+kindWidth+2)+e.Phases))
	}
}
