package property

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// withdrawal is S25. While nothing happens to an anycast service but failing checks, drains and restarts of srrd, and no
// record is delayed, only an unhealthy or drained instance withdraws its route, and it leaves the minimum announced.
type withdrawal struct {
	*truth
	watch *Watch
	other time.Duration // when anything else happened last
}

// upsetFor is how long any other event may cause withdrawals.
const upsetFor = 15 * time.Second

func (p *withdrawal) step(s script.Step) {
	w := strings.Fields(s.Text)
	switch {
	case len(w) == 0, w[0] == "check", w[0] == "upgrade":
	case len(w) == 3 && w[0] == "kill" && w[2] == "srrd":
	case len(w) == 3 && w[0] == "do" && (w[2] == "drain" || w[2] == "undrain"):
	case len(w) == 4 && w[0] == "do" && w[2] == "check":
	default:
		p.other = p.world.Queue.Now()
	}
}

func (p *withdrawal) see(e *host.Effect) string {
	h, name := e.Host, e.Service
	switch {
	case e.Kind == host.DaemonEnded && (e.Text != "killed" && e.Text != "detached" || e.At < p.began[h]+upsetFor):
		p.other = e.At // the addresses may expire
	case e.Kind == host.DaemonBegan && e.At > p.ended[h]+time.Second:
		p.other = e.At
	}
	if e.Kind != host.AddressWithdrawn || !isAnycast(h, name) || !p.applies(h, name) {
		return ""
	}
	if !h.FailsCheck(name) && !nodeFlag(h, medium.Drained) {
		return fmt.Sprintf("%s withdraws %s, although it is healthy and not drained", h.Name, name)
	}
	left := slices.DeleteFunc(p.partition(h, name), func(o *host.Host) bool { return !o.Announces(name) })
	if least := h.Spec(name).Anycast; len(left) < least {
		return fmt.Sprintf("%s withdraws %s, which is then announced on %s; the minimum is %d", h.Name, name, names(left), least)
	}
	return ""
}

func (p *withdrawal) applies(h *host.Host, name string) bool {
	s := h.Spec(name)
	if p.watch.calm != nil || p.world.Queue.Now() < p.other+upsetFor || !p.quiet() || !p.prompt() {
		return false
	}
	if !h.Awake() || !h.Router.HasNeighbor() || s.Primitives[service.Start] && !h.Runs(name) || nodeFlag(h, medium.DrainHard) {
		return false
	}
	return !slices.ContainsFunc(append(p.partition(h, name), h), func(o *host.Host) bool {
		return isSingleton(o, name) || !o.DiskWorks() || o.Paused() || p.stoodStill(o) || p.world.LostPast(o)
	})
}

// prompt reports whether a record crosses all links in much less than the time for which an instance waits before it
// withdraws.
func (t *truth) prompt() bool {
	var d time.Duration
	for _, l := range t.world.Net.Links() {
		d += l.Quality().Delay + l.Quality().Jitter
	}
	return d < 100*time.Millisecond
}
