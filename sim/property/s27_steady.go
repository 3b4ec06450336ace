package property

import (
	"fmt"
	"slices"
	"time"

	"srr/sim/host"
)

// steady is S27: anycast routes do not oscillate. Without a new cause or a flapping check, a started instance announces
// its route only a few times. S16 bounds the starts.
type steady struct {
	*truth
	cause     time.Duration
	announced map[process]int // since the cause, and since the start
}

func (p *steady) see(e *host.Effect) string {
	if name := startBegins(e); name != "" {
		delete(p.announced, process{e.Host, name})
	}
	if e.Kind != host.AddressAnnounced || !isAnycast(e.Host, e.Service) {
		return ""
	}
	cause := max(p.world.Stepped(), p.world.Disturbed(), p.daemonChanged)
	if cause != p.cause || !p.quiet() || slices.ContainsFunc(p.world.Hosts, func(h *host.Host) bool { return h.CheckFlaps(e.Service) }) {
		p.cause = cause
		clear(p.announced)
	}
	const most = 3
	key := process{e.Host, e.Service}
	p.announced[key]++
	if p.announced[key] <= most {
		return ""
	}
	return fmt.Sprintf("%s has announced %s %d times since %.3f, and nothing else has happened", e.Host.Name, e.Service, p.announced[key], cause.Seconds())
}
