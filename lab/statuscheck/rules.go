package statuscheck

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Rule names a requirement on the status.
type Rule string

// The rules.
const (
	// Reported: no node stays green while clients are unanswered for Grace beyond the detection time.
	Reported Rule = "reported"
	// Survives: a service that is shown as protected at rest survives the loss of its holder.
	Survives Rule = "survives"
	// Green: a healthy cluster becomes green. See [Monitor.AwaitGreen].
	Green Rule = "green"
	// Steady: the status of a cluster at rest does not flap.
	Steady Rule = "steady"
)

// Rules lists them all.
var Rules = []Rule{Reported, Survives, Green, Steady}

// Grace is how long a node may take to report a fault that it has detected.
const Grace = 10 * time.Second

// Limits are those of one kind of cluster.
type Limits struct {
	Detection time.Duration // until a node notices a fault
	Rest      time.Duration // after a disturbance, until the cluster is at rest
	Failover  time.Duration // after the loss of a holder, until clients are answered again
	// Flaps are tolerated on each node between two disturbances. An overloaded host causes short faults
	// that no scenario has injected, and the nodes are right to report them.
	Flaps int
}

// Violation is a breach of a rule.
type Violation struct {
	Rule Rule
	Text string
}

func (v Violation) Error() string { return fmt.Sprintf("status rule %q: %s", v.Rule, v.Text) }

// Result is the outcome of a check, with how much there was to check.
type Result struct {
	Violations []Violation
	Samples    int
	Outages    int // that were long enough for Reported
	Failovers  int // that Survives has checked
}

func (r Result) String() string {
	return fmt.Sprintf("%d samples, %d long outages, %d protected failovers", r.Samples, r.Outages, r.Failovers)
}

func (r *Result) add(rule Rule, format string, args ...any) {
	r.Violations = append(r.Violations, Violation{rule, fmt.Sprintf(format, args...)})
}

// Check applies the rules Reported, Survives and Steady. A slow or missing sample never causes a violation.
func (h *History) Check(l Limits) Result {
	r := Result{Samples: len(h.Samples)}
	for _, o := range h.Outages {
		h.checkReported(&r, o, l.Detection+Grace)
	}
	for i, d := range h.Disturbances {
		if d.Lost != "" {
			h.checkSurvives(&r, i, l)
		}
	}
	h.checkSteady(&r, l)
	return r
}

// checkReported excuses a green node if the holder that it names reports a problem: some faults can be
// observed only there.
func (h *History) checkReported(r *Result, o Outage, limit time.Duration) {
	if o.To.Sub(o.From) < limit {
		return
	}
	r.Outages++
	byNode := h.within(o.Span)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		s, found := greenFor(byNode[node], o.Service, limit)
		if !found {
			continue
		}
		holder := s.Services[o.Service].Holder
		complains := func(node string) bool {
			return slices.ContainsFunc(byNode[node], func(s Sample) bool { return !s.green() })
		}
		if s.Services[o.Service].Anycast && slices.ContainsFunc(slices.Collect(maps.Keys(byNode)), complains) {
			continue
		}
		if holder == node || !complains(holder) {
			r.add(Reported, "%s did not answer from %s to %s, but at %s %s had been green for %v, and showed it as served by %s",
				o.Service, clock(o.From), clock(o.To), clock(s.From), node, limit, holder)
		}
	}
}

// greenFor finds the sample at which a node has been green, with the service served, for a given time.
func greenFor(samples []Sample, service string, d time.Duration) (Sample, bool) {
	first := 0
	for i, s := range samples {
		if !s.green() || s.Services[service].Holder == "" {
			first = i + 1
		} else if s.From.Sub(samples[first].To) >= d {
			return s, true
		}
	}
	return Sample{}, false
}

// checkSurvives checks the loss that is disturbance i. Only services that have a client can fail it.
func (h *History) checkSurvives(r *Result, i int, l Limits) {
	loss := h.Disturbances[i]
	others := slices.Delete(slices.Clone(h.Disturbances), i, i+1)
	var rest time.Time
	for _, d := range others {
		if end := d.To.Add(l.Rest); d.From.Before(loss.From) && end.After(rest) {
			rest = end
		}
	}
	promised := map[string]string{}
	for _, samples := range h.within(Span{rest, loss.From}) {
		last := samples[len(samples)-1]
		for service, c := range last.Services {
			if (c.Holder == loss.Lost || c.Anycast) && c.Successor != "" && loss.From.Sub(last.From) <= Grace {
				promised[service] = max(promised[service], c.Successor)
			}
		}
	}
	if len(promised) > 0 {
		r.Failovers++
	}
	failover := Span{loss.To, loss.To.Add(l.Failover)}
	if slices.ContainsFunc(others, func(d Disturbance) bool { return d.From.After(loss.From) && d.overlaps(failover) }) {
		return
	}
	for _, o := range h.Outages {
		// A client may notice the loss a little later than it happens.
		if successor := promised[o.Service]; successor != "" && o.contains(Span{failover.From.Add(l.Detection), failover.To}) {
			r.add(Survives, "%s was shown as protected by %s, but did not answer within %v after %s lost power at %s",
				o.Service, successor, l.Failover, loss.Lost, clock(loss.From))
		}
	}
}

// checkSteady counts how often a node leaves green and returns to it at rest. Leaving it for good is no
// flap: a fault may be detected late.
func (h *History) checkSteady(r *Result, l Limits) {
	for _, span := range h.atRest(max(l.Rest, l.Detection+Grace)) {
		byNode := h.within(span)
		for _, node := range slices.Sorted(maps.Keys(byNode)) {
			if found := flaps(byNode[node]); len(found) > l.Flaps {
				r.add(Steady, "the status of %s flapped without a cause (%d times), first at %s: %s",
					node, len(found), clock(found[0].From), found[0].Complaint)
			}
		}
	}
}

// atRest lists the periods without a disturbance. Each begins a given time after the last one.
func (h *History) atRest(after time.Duration) (spans []Span) {
	var from, end time.Time
	byStart := func(a, b Disturbance) int { return a.From.Compare(b.From) }
	for _, d := range slices.SortedFunc(slices.Values(h.Disturbances), byStart) {
		spans = append(spans, Span{from, d.From})
		from = later(from, d.To.Add(after))
	}
	for _, s := range h.Samples {
		end = later(end, s.To)
	}
	return append(spans, Span{from, end})
}

// flaps returns the first sample of each period that is not green between two that are.
func flaps(samples []Sample) (found []Sample) {
	var left *Sample
	for i := 1; i < len(samples); i++ {
		switch s := &samples[i]; {
		case !s.green() && samples[i-1].green():
			left = s
		case s.green() && left != nil:
			found, left = append(found, *left), nil
		}
	}
	return found
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func clock(t time.Time) string { return t.Format("15:04:05.000") }
