package property

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

const straysName = "S33 no second instance goes unnoticed"

// strays is S33: within one probe interval, a standby notices a service that another program has started. It then stops a
// strict one unless it is in maintenance, and no status shows the rest as green. No node starts a strict service that
// it knows to be a stray elsewhere.
type strays struct {
	*truth
	watch   *Watch
	changed map[*host.Host]time.Duration // when an instance last changed its state there
}

// strayNoticedWithin allows for a slow clock and for the stop.
const strayNoticedWithin = host.ProbeEvery + 3*time.Second

func (p *strays) see(e *host.Effect) string {
	switch e.Kind {
	case host.Said:
		if e.Event.From != e.Event.To {
			p.changed[e.Host] = e.At
		}
	case host.StrayBegan:
		h, name, since := e.Host, e.Service, e.At
		p.world.Queue.After(strayNoticedWithin, func() {
			if text := p.unnoticed(h, name, since); text != "" {
				p.watch.Fail(p.world.Queue.Now(), straysName, text)
			}
		})
	}
	if name := startBegins(e); name != "" && p.world.Strict(e.Host.Spec(name).Unit()) {
		return p.start(e.Host, name)
	}
	return ""
}

// unnoticed checks a stray on a standby that no fault or command has disturbed since it began.
func (p *strays) unnoticed(h *host.Host, name string, since time.Duration) string {
	if !h.HasStray(name) || !h.Awake() || h.ProbesFail(name) || p.world.Stepped() > since || p.began[h] > since || p.stoodStill(h) {
		return ""
	}
	state, _ := h.Core().State(name)
	members := p.world.Members(h.Spec(name).Unit())
	if state != service.Stopped || p.changed[h] > since {
		return ""
	}
	holder := slices.ContainsFunc(members, func(m *service.Spec) bool { return claims(h, m.Name) })
	if p.world.Strict(h.Spec(name).Unit()) && !maintained(h) && !holder {
		return fmt.Sprintf("%s has not tried to stop the strict stray %s", h.Name, name)
	}
	if p.watch.verdicts == nil {
		return ""
	}
	for _, o := range p.world.Hosts {
		informed := o == h || o.Awake() && o.Spec(name) != nil && p.mutual(o, h, since) && o.Core().Self().GateOpen && h.Core().Self().GateOpen
		if informed && !slices.ContainsFunc(p.watch.verdicts.status(o).Problems, func(text string) bool { return strings.Contains(text, name) }) {
			return fmt.Sprintf("%s is a stray on %s since %.3f, and %s shows no problem with it", name, h.Name, since.Seconds(), o.Name)
		}
	}
	return ""
}

func (p *strays) start(h *host.Host, name string) string {
	for _, o := range p.world.Hosts {
		if o == h || !o.HasStray(name) || !o.Awake() || p.stoodStill(h) {
			continue
		}
		if r, heard := p.world.Heard(h, o.ID, name); heard && r.Record.Instance.Stray && p.mutual(h, o, r.Since) && p.world.Confirmed(o, name) < 0 {
			return fmt.Sprintf("%s starts %s, which is a stray on %s", h.Name, name, o.Name)
		}
	}
	return ""
}
