package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// outages lists the services with an outage by subject: each under its own name, and under that of its group.
type outages map[string][]*api.Service

func outagesOf(s *api.Snapshot) outages {
	all := outages{}
	for i := range s.Services {
		svc := &s.Services[i]
		if !svc.HasOutage() {
			continue
		}
		all[svc.Name] = append(all[svc.Name], svc)
		if svc.Group != "" && svc.Critical {
			all[groupTitle(svc)] = append(all[groupTitle(svc)], svc)
		}
	}
	return all
}

func groupTitle(svc *api.Service) string { return (&api.Unit{Name: svc.Group, Group: true}).Title() }

// isCovered reports whether an outage is already followed under another subject. Status reports that of a group as the
// group's or as its members', depending on the phase.
func (w *Watcher) isCovered(p *api.Problem, down outages) bool {
	hasFailed := func(name string) bool {
		x := w.subjects[key{name: name}]
		return name != p.Subject && x != nil && x.now == failed
	}
	return diagnosis.ReportsOutage(p.Code) && slices.ContainsFunc(down[p.Subject], func(svc *api.Service) bool {
		return hasFailed(svc.Name) || hasFailed(groupTitle(svc))
	})
}

// followsShutdown reports whether a warning only restates that nodes have shut down cleanly.
func followsShutdown(p *api.Problem, s *api.Snapshot) bool {
	hasFailed := func(name string) bool {
		n := s.NodeNamed(name)
		return n == nil || !n.Has(api.FlagLeaving)
	}
	return p.Severity == api.Warning && len(p.CausedBy) > 0 && !slices.ContainsFunc(p.CausedBy, hasFailed) &&
		!diagnosis.ReportsOutage(p.Code)
}

// pastOutages reports the outages that began before this srrd started, and ended before it would have reported them.
// The node that serves does that. A failure was sent before only if a server has seen the beginning.
func (w *Watcher) pastOutages(s *api.Snapshot) (out []draft) {
	for i := range s.Services {
		svc := &s.Services[i]
		x := svc.Interruption
		if x == nil || !x.Restored || x.Lasts() || x.Planned || w.past[svc.Name] {
			continue
		}
		w.past[svc.Name] = true
		if !w.owesFailure(svc) || svc.Served.Node != s.Node {
			continue
		}
		text := fmt.Sprintf("not served for %v: %s", x.Ended.Sub(x.Began).Round(time.Second), x.Cause)
		if x.Uncertain {
			text = strings.Replace(text, "for ", "for at most ", 1)
			n := Notice{Event: Failure, Subject: svc.Name, At: x.Began, Text: text, Advice: "srrctl events"}
			out = append(out, outageDraft(n))
		}
		n := Notice{Event: Return, Subject: svc.Name, At: x.Ended, Text: "resolved: " + text}
		out = append(out, outageDraft(n))
	}
	return out
}

// Leave returns the failures that no other node will report after this one has shut down. It follows the last Step.
func (w *Watcher) Leave(s *api.Snapshot) []Notice {
	if self := s.NodeNamed(s.Node); self == nil || !self.Has(api.FlagLeaving) {
		return nil
	}
	var out []draft
	for i := range s.Services {
		svc := &s.Services[i]
		isLastWitness := w.speaker == s.RouterID || len(svc.Instances) == 1
		if x := svc.Interruption; svc.HasOutage() && !x.Uncertain && isLastWitness && w.owesFailure(svc) {
			n := Notice{Event: Failure, Subject: svc.Name, At: x.Began, Text: "not served: " + x.Cause}
			out = append(out, outageDraft(n))
		}
	}
	return condense(out)
}

// owesFailure reports whether an outage of the service is critical, and has not been reported as such.
func (w *Watcher) owesFailure(svc *api.Service) bool {
	isReported := func(name string) bool {
		x := w.subjects[key{name: name}]
		return x != nil && x.reported == failed
	}
	isCritical := svc.Group == "" || svc.Critical
	return isCritical && !isReported(svc.Name) && !isReported(groupTitle(svc))
}

func outageDraft(n Notice) draft {
	return draft{cleaned(n), alarm.NotRunning, api.Subject{Kind: api.SubjectService, Service: n.Subject}}
}
