package config

import (
	"time"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/service"
)

// FailbackDelay is a duration, or the word never.
type FailbackDelay time.Duration

const maxFailbackDelay = 24 * time.Hour

func (f *FailbackDelay) decodeYAML(d *decoder, n ast.Node) {
	if word, _ := stringOf(n); word == "never" {
		*f = FailbackDelay(service.NeverFailBack)
		return
	}
	var delay time.Duration
	switch {
	case !d.scalar(n, &delay):
		if p := &d.l.problems[len(d.l.problems)-1]; p.Hint != "" {
			p.Hint += ", or never"
		}
	case delay < 0 || delay > maxFailbackDelay:
		d.fail(n, "to prevent failback, write never", "%s is out of range, want 0s to %s", Clip(n.GetToken().Value), DurationText(maxFailbackDelay))
	default:
		*f = FailbackDelay(delay)
	}
}

// String formats the delay as it is written in a file.
func (f FailbackDelay) String() string {
	if time.Duration(f) == service.NeverFailBack {
		return "never"
	}
	return DurationText(time.Duration(f))
}
