package console

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	"srr/internal/api"
)

// when renders a time, which the page's script shows and updates as "9 min ago".
func when(t time.Time) template.HTML {
	if t.IsZero() {
		return `<span class="faint">unknown</span>`
	}
	u := t.UTC()
	return template.HTML(`<time datetime="` + u.Format(time.RFC3339Nano) + `">` + timestamp(u) + `</time>`)
}

func iso(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

func timeOfDay(t time.Time) string { return t.UTC().Format("15:04:05.000Z") }

// took is a duration to three digits or so.
func took(d time.Duration) string {
	switch {
	case d < 10*time.Millisecond:
		return d.Round(10 * time.Microsecond).String()
	case d < 10*time.Second:
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

// secondsText formats a duration for display.
func secondsText(s float64) string {
	d := time.Duration(s * float64(time.Second))
	if d == 0 {
		return ""
	}
	return took(d)
}

// flagTerms are the labels of those flags whose names in the API are no operator's terms. An empty one is not shown.
var flagTerms = map[string]string{
	"settled": "", api.FlagReleased: "", api.FlagAnnounced: "", // the normal state, or shown in its own place
	api.FlagJoinGate: "joining", api.FlagSelfDoubt: "recently stalled", api.FlagNotDurable: "cannot write its state file",
	api.FlagDrainedHard: "stops services that cannot move", api.FlagLacking: "a critical group member is inactive",
	api.FlagHeldOff: "in hold-off", api.FlagRecovering: "restarting", api.FlagHandsOver: "handing over",
	api.FlagOutOfDate: "replica out of date", api.FlagDraining: "draining connections",
	api.FlagStray: "not started by srrd", api.FlagFailing: "stopping after a failure",
}

func flagLabels(flags []string) (labels []string) {
	for _, f := range flags {
		if term, renamed := flagTerms[f]; renamed {
			f = term
		}
		if f != "" {
			labels = append(labels, f)
		}
	}
	return labels
}

// activity describes an instance's pending action.
func activity(p *api.Pending) string {
	if primitive, ok := p.Call(); ok {
		return primitive + " in progress"
	}
	return "waiting for: " + p.Action
}

// ownership explains api.Instance.Hold.
func ownership(hold string) string {
	switch hold {
	case api.Held:
		return "owns the service, so no other node may start it"
	case api.Released:
		return "does not own the service"
	}
	return "may own the service, so no other node may start it"
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	if stem, ok := strings.CutSuffix(what, "y"); ok {
		what = stem + "ie"
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func article(noun string) string {
	if strings.ContainsAny(noun[:min(1, len(noun))], "aeio") {
		return "an " + noun
	}
	return "a " + noun
}

// titled begins with a capital letter.
func titled(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// splitState gives the two halves of a state.
func splitState(s string) (config, run string) {
	config, run, _ = strings.Cut(s, "/")
	return config, run
}

// splitScope gives kind and area of "area 0.0.0.1".
func splitScope(s string) (kind, area string) {
	kind, area, _ = strings.Cut(s, " ")
	return kind, area
}

// costWord is the cost of a line, in both directions if they differ.
func costWord(there, back uint32) string {
	if there == back || back == 0 || there == 0 {
		return strconv.FormatUint(uint64(max(there, back)), 10)
	}
	return fmt.Sprintf("%d/%d", there, back)
}
