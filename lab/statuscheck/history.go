// Package statuscheck compares what the nodes of a cluster report with what its clients experience. The
// fault scripts and the journeys run it beside every scenario.
//
// A [Monitor] records a [History] in the background, and [History.Check] applies the rules to it.
package statuscheck

import (
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// Span is a period of the observer's clock. The clocks of the nodes may be wrong, and are not used.
type Span struct{ From, To time.Time }

func (s Span) contains(o Span) bool { return !o.From.Before(s.From) && !o.To.After(s.To) }
func (s Span) overlaps(o Span) bool { return !o.From.After(s.To) && !o.To.Before(s.From) }

// Sample is the status of one node at some time between request and response.
type Sample struct {
	Span
	Node string
	// Complaint is the first reason why the status is not green; "": it is green.
	Complaint string
	Services  map[string]Claim
}

// Claim is what a node reports about a service.
type Claim struct {
	Holder    string // serves it; "": it is not shown as served
	Successor string // would take over; "": it is not shown as protected
	// Anycast: Holder and Successor are only examples. Any node may serve a client, and the loss of any is survived.
	Anycast bool
}

// Outage is a period in which a client had no response from a service.
type Outage struct {
	Span
	Service string
}

// Disturbance is anything that a scenario does to the cluster: a fault, a repair or a command.
type Disturbance struct {
	Span
	Lost string // the node that loses power, if that is the disturbance
}

// History is what happened in one scenario.
type History struct {
	Samples      []Sample // for each node in the order of the responses
	Outages      []Outage
	Disturbances []Disturbance
}

// SampleOf reduces a snapshot to what the rules need. Green is no problem above a notice, and no verdict
// other than yes or not applicable.
func SampleOf(s *api.Snapshot, node string, during Span) Sample {
	sample := Sample{Span: during, Node: node, Services: map[string]Claim{}}
	if problems := diagnosis.Problems(s); diagnosis.Degraded(problems) {
		sample.Complaint = problems[0].Subject + ": " + problems[0].Text
	}
	for i := range s.Services {
		svc := &s.Services[i]
		claim := Claim{Anycast: svc.Anycast != nil}
		if svc.Served.Yes() {
			claim.Holder = svc.Served.Node
		}
		if svc.Protected.Yes() {
			claim.Successor = svc.Protected.Node
		}
		sample.Services[svc.Name] = claim
		if sample.Complaint == "" && !(svc.Served.Green() && svc.Protected.Green()) {
			sample.Complaint = fmt.Sprintf("%s: served: %s, protected: %s", svc.Name, describeVerdict(svc.Served), describeVerdict(svc.Protected))
		}
	}
	return sample
}

func describeVerdict(v *api.Verdict) string {
	switch {
	case v == nil:
		return "no verdict"
	case v.Reason == "":
		return string(v.Answer)
	}
	return fmt.Sprintf("%s (%s)", v.Answer, v.Reason)
}

func (s *Sample) green() bool { return s.Complaint == "" }

// within groups by node the samples that were certainly taken in a span.
func (h *History) within(span Span) map[string][]Sample {
	byNode := map[string][]Sample{}
	for _, s := range h.Samples {
		if span.contains(s.Span) {
			byNode[s.Node] = append(byNode[s.Node], s)
		}
	}
	return byNode
}
