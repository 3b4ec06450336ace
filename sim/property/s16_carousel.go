package property

import (
	"fmt"
	"math/bits"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// carousel is S16: there are no restart loops. Without a command or a change of any machine, link or daemon, a host
// tries to start a service only a few times, and then with the exponential backoff of the last resort.
type carousel struct {
	*truth
	cause   time.Duration // time of the last external cause
	starts  map[attempt]tally
	recalls map[attempt]bool // the start asked to be called again, which is not a new attempt
}

type attempt struct {
	host    *host.Host
	service string
}

// tally counts the attempts since the first one.
type tally struct {
	first time.Duration
	times int
}

func (p *carousel) see(e *host.Effect) string {
	if e.Kind == host.CallEnded && e.Call.Primitive == service.Start {
		p.recalls[attempt{e.Host, e.Service}] = e.Result.Outcome == service.NotFinished
	}
	name := startBegins(e)
	if name == "" || p.recalls[attempt{e.Host, name}] {
		return ""
	}
	if cause := max(p.daemonChanged, p.world.Stepped(), p.world.Disturbed()); cause != p.cause {
		p.cause = cause
		clear(p.starts)
	}
	a := attempt{e.Host, name}
	x, again := p.starts[a]
	if !again {
		x.first = e.At
	}
	x.times++
	p.starts[a] = x
	if x.times <= allowed(e.At-x.first) {
		return ""
	}
	return fmt.Sprintf("%s starts %s for the %d. time within %.0f s, and nothing else has happened", e.Host.Name, name, x.times, (e.At - x.first).Seconds())
}

// allowed bounds the starts of a service on one host within a time, for one cause: one for the cause, one more because
// the others failed too, and then after 5 s, 10 s, 20 s … 5 min.
func allowed(within time.Duration) int {
	const first, longest = 5 * time.Second, 5 * time.Minute
	return 2 + bits.Len64(uint64(within/first)) + int(within/longest)
}
