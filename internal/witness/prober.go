package witness

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/health"
	"srr/internal/platform"
	"srr/internal/service"
)

const (
	probeEvery      = 5 * time.Second // per target; one whose failure is not confirmed yet is probed each second
	probesAtOnce    = 20              // per second, regardless of the number of targets
	responseTimeout = 900 * time.Millisecond
	silentAfter     = 3 // consecutive failures
	// askedFor is how long the targets of a server are probed after its last request.
	askedFor = time.Minute
)

// prober probes the service addresses for the servers. A witness may stand among the clients, and no anycast address is
// local to it. It learns only addresses and ports, and its results are used only for status.
type prober struct {
	platform *platform.Platform

	mu      sync.Mutex
	servers map[string]*request // by name
	targets map[netip.AddrPort]*target
}

// request is the list of one server.
type request struct {
	digest  string
	targets []netip.AddrPort
	at      time.Time
}

type target struct {
	probedAt time.Time
	failures int
	result   byte
	fault    string
}

func newProber(p *platform.Platform) *prober {
	return &prober{platform: p, servers: map[string]*request{}}
}

// report takes the list of a server, and returns its results.
func (p *prober) report(server string, q *ReportRequest, now time.Time) (r Report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	asked := p.servers[server]
	if asked == nil || asked.digest != q.Digest {
		if DigestOf(q.Targets) != q.Digest {
			return Report{Unknown: true}
		}
		asked = &request{digest: q.Digest, targets: q.Targets}
		p.servers[server] = asked
		p.collect()
	}
	asked.at = now
	results := make([]byte, len(asked.targets))
	for i, at := range asked.targets {
		results[i] = NoResult
		if t := p.targets[at]; t != nil {
			results[i] = t.result
			r.Fault = max(r.Fault, t.fault)
		}
	}
	r.Results = string(results)
	return r
}

// collect makes the targets the union of all lists. An address that is special to this host or its link is never probed.
func (p *prober) collect() {
	before := p.targets
	p.targets = map[netip.AddrPort]*target{}
	for _, asked := range p.servers {
		for _, at := range asked.targets {
			switch {
			case !at.Addr().IsGlobalUnicast() || at.Addr().Zone() != "":
			case before[at] != nil:
				p.targets[at] = before[at]
			default:
				p.targets[at] = &target{result: NoResult}
			}
		}
	}
}

// run probes until ctx ends.
func (p *prober) run(ctx context.Context) {
	for range clock.Every(ctx, time.Second) {
		var round sync.WaitGroup
		for _, at := range p.due(time.Now()) {
			round.Go(func() { p.record(at, p.probe(ctx, at)) })
		}
		round.Wait()
	}
}

// due returns the targets to probe now, the least recently probed first.
func (p *prober) due(now time.Time) (due []netip.AddrPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	servers := len(p.servers)
	maps.DeleteFunc(p.servers, func(_ string, asked *request) bool { return now.Sub(asked.at) > askedFor })
	if len(p.servers) != servers {
		p.collect()
	}
	for at, t := range p.targets {
		if now.Sub(t.probedAt) >= probeEvery {
			due = append(due, at)
		}
	}
	slices.SortFunc(due, func(a, b netip.AddrPort) int { return p.targets[a].probedAt.Compare(p.targets[b].probedAt) })
	due = due[:min(len(due), probesAtOnce)]
	for _, at := range due {
		p.targets[at].probedAt = now
	}
	return due
}

func (p *prober) probe(ctx context.Context, at netip.AddrPort) health.Result {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	if at.Port() == 0 {
		return p.platform.Ping(at.Addr()).Check(ctx)
	}
	return (&health.TCP{Network: p.platform.Sockets, Target: at.String()}).Check(ctx)
}

func (p *prober) record(at netip.AddrPort, r health.Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.targets[at]
	if t == nil {
		return
	}
	t.fault = ""
	switch {
	case r.Health == service.Up:
		t.failures = 0
		t.result = Responds
	case r.Health == service.Down || r.NoRoute:
		t.failures++
		if t.failures < silentAfter {
			t.probedAt = time.Time{}
		} else {
			t.result = Silent
		}
	default:
		t.result = NoResult
		t.fault = "the witness " + r.Text
	}
}
