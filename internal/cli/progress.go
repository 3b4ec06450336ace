package cli

import (
	"fmt"
	"strings"
	"time"

	"srr/internal/api"
)

// progress is the state of a resync or a verification.
type progress struct {
	what        string
	done, total int64   // bytes; without a total it is unknown
	left        float64 // seconds; 0: it is unknown
	waits       string  // why it makes no progress
}

const barWidth = 20

func (p *progress) format(bar bool) string {
	parts := []string{p.what}
	if p.total > 0 {
		percent := api.Percent(p.done, p.total)
		if filled := max(percent, 0) * barWidth / 100; bar {
			parts = append(parts, "["+strings.Repeat("#", filled)+strings.Repeat(".", barWidth-filled)+"]")
		}
		parts = append(parts, fmt.Sprintf("%d %%", percent), api.ByteSize(p.done)+" of "+api.ByteSize(p.total))
	}
	if p.left > 0 {
		parts = append(parts, api.ByteSize(int64(float64(p.total-p.done)/p.left))+"/s", api.Estimate(p.left)+" left")
	}
	if p.waits != "" {
		parts = append(parts, p.waits)
	}
	return strings.Join(parts, "  ")
}

// progressEvery is the minimum time between two plain lines, unless a state changes.
const progressEvery = 10 * time.Second

// progressView redraws bars in place on a terminal and prints plain lines elsewhere. With JSON output it prints
// nothing.
type progressView struct {
	*app
	drawn  int // lines on the terminal
	at     time.Time
	states string // of the last plain lines
}

func (v *progressView) show(all []progress) {
	switch {
	case v.format == formatJSON:
	case v.OutTerminal && v.Getenv("TERM") != "dumb":
		v.clear()
		fmt.Fprint(v.Out, "\x1b[?7l") // A line that wraps could not be erased.
		for i := range all {
			v.print.line(text(all[i].format(true)))
		}
		fmt.Fprint(v.Out, "\x1b[?7h")
		v.drawn = len(all)
	default:
		states := ""
		for _, p := range all {
			states += fmt.Sprintln(p.what, p.waits, p.total > 0, p.left > 0)
		}
		if states == v.states && v.Now().Sub(v.at) < progressEvery {
			return
		}
		v.states, v.at = states, v.Now()
		for i := range all {
			v.print.line(text(all[i].format(false)))
		}
	}
}

// clear erases the bars.
func (v *progressView) clear() {
	if v.drawn > 0 {
		fmt.Fprintf(v.Out, "\x1b[%dA\x1b[J", v.drawn)
	}
	v.drawn = 0
}
