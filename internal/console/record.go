package console

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
)

const (
	recordDay   = 24 * time.Hour
	recordMonth = 30 * recordDay
	// recordLag is how far the latest period may end before the snapshot and still be the current one.
	recordLag = 10 * time.Second
	// recentPeriods is how many periods are listed below the bars.
	recentPeriods = 8
	// nodeHues is the number of colors for nodes in the stylesheet.
	nodeHues = 6
	// minMark is the least width of a period without service, in percent, so that a short outage stays visible.
	minMark = 0.4
)

// serviceRecord shows which node served a service, and its outages, as this node has observed them.
type serviceRecord struct {
	Bars    []recordBar
	Legend  []periodStyle
	Recent  []periodView // newest first
	Trouble string       // why there is no record
}

type periodStyle struct{ Label, Class string }

var noRecord = periodStyle{"no record", "gap"}

type periodView struct {
	api.Period
	periodStyle
	Current bool
}

// Length is the duration in words.
func (p periodView) Length() string { return spanWord(p.Until.Sub(p.From).Seconds()) }

// recordBar is one span of time that ends now. Its background shows where there is no record.
type recordBar struct {
	Title, Summary string
	Marks          []recordMark
}

type recordMark struct {
	periodView
	X, Width string
}

func recordOf(s *api.Snapshot, periods []api.Period) (r serviceRecord) {
	var all []periodView
	for _, p := range periods {
		if p.Until.Before(s.At.Add(-recordMonth)) || p.From.After(s.At.Add(recordLag)) {
			continue
		}
		if n := len(all); n > 0 && p.From.After(all[n-1].Until) {
			all = append(all, periodView{Period: api.Period{From: all[n-1].Until, Until: p.From}, periodStyle: noRecord})
		}
		view := periodView{Period: p, periodStyle: styleOf(s, p)}
		all = append(all, view)
		if !slices.Contains(r.Legend, view.periodStyle) {
			r.Legend = append(r.Legend, view.periodStyle)
		}
	}
	if n := len(all); n > 0 && s.At.Sub(all[n-1].Until) <= recordLag {
		all[n-1].Current, all[n-1].Until = true, s.At
	}
	slices.SortFunc(r.Legend, func(a, b periodStyle) int { return cmp.Compare(a.Class, b.Class) })
	r.Legend = append(r.Legend, noRecord)
	r.Bars = []recordBar{barOf("Last 24 hours", all, s.At, recordDay), barOf("Last 30 days", all, s.At, recordMonth)}
	slices.Reverse(all)
	r.Recent = all[:min(len(all), recentPeriods)]
	return r
}

// styleOf gives a node the same color on the page of every service.
func styleOf(s *api.Snapshot, p api.Period) periodStyle {
	switch p.State {
	case api.PeriodDown:
		return periodStyle{"outage", "outage"}
	case api.PeriodPlanned:
		return periodStyle{"planned downtime", "planned"}
	case api.PeriodUp:
		if p.Node == "" {
			return periodStyle{"served", "node0"}
		}
		i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.Title() == p.Node })
		return periodStyle{"served by " + p.Node, fmt.Sprint("node", (i+nodeHues)%nodeHues)}
	}
	return periodStyle{"unknown to this node", "unsure"}
}

func barOf(title string, all []periodView, now time.Time, span time.Duration) recordBar {
	begin := now.Add(-span)
	offset := func(t time.Time) time.Duration { return min(max(t.Sub(begin), 0), span) }
	var served, unsure, stopped []recordMark
	var observed, down time.Duration
	outages := 0
	for _, p := range all {
		if p.periodStyle == noRecord || p.Until.Before(begin) {
			continue
		}
		length := max(offset(p.Until)-offset(p.From), 0)
		switch p.State {
		case api.PeriodUp:
			served = append(served, markOf(p, offset(p.From), length, span, 0))
		case api.PeriodDown:
			outages++
			down += length
			fallthrough
		case api.PeriodPlanned:
			stopped = append(stopped, markOf(p, offset(p.From), length, span, minMark))
		default:
			unsure = append(unsure, markOf(p, offset(p.From), length, span, minMark))
			continue
		}
		observed += length
	}
	// Later marks are drawn on top.
	return recordBar{title, barSummary(outages, down, observed, span), slices.Concat(served, unsure, stopped)}
}

func markOf(p periodView, offset, length, span time.Duration, minWidth float64) recordMark {
	width := max(100*length.Seconds()/span.Seconds(), minWidth)
	x := min(100*offset.Seconds()/span.Seconds(), 100-width)
	return recordMark{p, fmt.Sprintf("%.2f%%", x), fmt.Sprintf("%.2f%%", width)}
}

// barSummary claims nothing about the time that this node has not observed.
func barSummary(outages int, down, observed, span time.Duration) string {
	if observed == 0 && outages == 0 {
		return "not observed"
	}
	text := "no outage"
	if outages > 0 {
		text = plural(outages, "outage") + ", " + cmp.Or(spanWord(down.Seconds()), "0s") + " down"
	}
	if observed < span {
		text += " in the " + cmp.Or(spanWord(observed.Seconds()), "0s") + " observed"
	}
	return text
}
