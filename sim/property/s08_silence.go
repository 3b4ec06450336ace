package property

import (
	"fmt"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// silence is S8: a reachable node whose srrd exited while holding a service still holds it, until the node or an
// operator says otherwise, or its advertised dead_after has passed.
type silence struct {
	*truth
	ended map[*host.Host]map[string]promise
}

// promise is until when a silent node may hold a service; never: 0.
type promise struct{ began, at, deadAfter time.Duration }

// detachFor is the absence that a detaching daemon announces: the lifetime of its addresses, and 2 s.
const detachFor = time.Minute + 2*time.Second

func (p *silence) see(e *host.Effect) string {
	switch {
	case e.Kind == host.DaemonEnded && p.ended[e.Host] == nil: // a daemon that exits during start-up has promised nothing
		p.end(e)
	case e.Kind == host.DaemonBegan:
		delete(p.ended, e.Host)
	case e.Kind == host.ProcessEnded:
		delete(p.ended[e.Host], e.Service)
	case e.Kind == host.AddressDisowned && isLeasedAddress(e.Host.Spec(e.Service)):
		delete(p.ended[e.Host], e.Service)
	}
	if name := startBegins(e); name != "" {
		return p.start(e, name)
	}
	return ""
}

// isLeasedAddress reports whether the end of a lease ends the service by removing its address, since it has no process.
func isLeasedAddress(s *service.Spec) bool {
	return s != nil && s.Strict && !s.Primitives[service.Start]
}

func (p *silence) end(e *host.Effect) {
	m := map[string]promise{}
	for _, s := range e.Host.Services() {
		x := p.held[e.Host][s.Name]
		if x == nil || x.released || !e.Host.Runs(s.Name) && !e.Host.Announces(s.Name) {
			continue
		}
		d := p.world.DeadAfter(&s)
		if e.Text == "detached" && d > 0 {
			d = max(d, detachFor)
		}
		m[s.Name] = promise{x.began, e.At, d}
	}
	p.ended[e.Host] = m
}

func (p *silence) start(e *host.Effect, name string) string {
	for _, o := range p.world.Hosts {
		x, held := p.ended[o][name]
		if !held || o == e.Host || p.world.Confirmed(o, name) >= x.at || x.deadAfter > 0 && e.At >= x.at+script.Shortest(x.deadAfter) || p.stoodStill(e.Host) || p.stoodStill(o) || p.world.LostPast(o) {
			continue
		}
		if p.mutual(e.Host, o, x.at) && !p.siblings(e.Host, o, name, x.began) && !p.stillHandsOver(e.Host, o, name) {
			return fmt.Sprintf("%s starts %s, %.3f s after srrd on %s ended while it held it", e.Host.Name, name, (e.At - x.at).Seconds(), o.Name)
		}
	}
	return ""
}

// stillHandsOver reports whether the other node's last record allowed a start beside it, and its flush has not reached
// this machine (seed 16883).
func (p *silence) stillHandsOver(m, other *host.Host, name string) bool {
	var last *medium.Record
	for x, r := range p.world.Records(m, other.ID) {
		if r.Instance != nil && r.Instance.Service == name && !x.MaxAge(p.world.Queue.Now()) && (last == nil || last.Version.Less(r.Version)) {
			last = r
		}
	}
	return last != nil && last.Instance.Flags.Has(medium.HandsOver)
}
