package statuscheck

import (
	"slices"
	"testing"
	"time"
)

var limits = Limits{Detection: 2 * time.Second, Rest: 12 * time.Second, Failover: 12 * time.Second}

func at(second int) time.Time { return time.Unix(1e9+int64(second), 0) }
func span(from, to int) Span  { return Span{at(from), at(to)} }

// status is a sample for each second. Its letters: P green and protected, G green on a single node,
// x not green, and a dot for a failed sample. The service web is on n1.
func status(node, letters string) (all []Sample) {
	for i, c := range letters {
		s := Sample{Span: span(i, i), Node: node}
		switch c {
		case 'P':
			s.Services = map[string]Claim{"web": {Holder: "n1", Successor: "n2"}}
		case 'G':
			s.Services = map[string]Claim{"web": {Holder: "n1"}}
		case 'x':
			s.Complaint = "something is wrong"
		default:
			continue
		}
		all = append(all, s)
	}
	return all
}

func TestCheck(t *testing.T) {
	const (
		green = "PPPPPPPPPPPPPPPPPPPPPPPPPPPPPP"
		red   = "PPPPxxxxxxxxxxxxxxxxxxxxxxxxxx"
	)
	fault := func(second int) Disturbance { return Disturbance{Span: span(second, second)} }
	loss := func(second int, node string) Disturbance { return Disturbance{span(second, second), node} }
	for name, c := range map[string]struct {
		n1, n2 string
		outage Span
		events []Disturbance
		want   []Rule
	}{
		"healthy":                         {n1: green, n2: green},
		"outage is reported":              {n1: red, n2: red, outage: span(1, 29)},
		"outage is short":                 {n1: green, n2: green, outage: span(1, 12)},
		"all stay green":                  {n1: green, n2: green, outage: span(1, 13), want: []Rule{Reported, Reported}},
		"only the holder can tell":        {n1: red, n2: green, outage: span(1, 29)},
		"the holder stays green":          {n1: green, n2: red, outage: span(1, 29), want: []Rule{Reported}},
		"green with a silent holder":      {n1: "P", n2: green, outage: span(1, 29), want: []Rule{Reported}},
		"reported late":                   {n1: "PPPPPPPPPPPPPPxxxx", outage: span(1, 29), want: []Rule{Reported}},
		"green before clients reconnect":  {n1: "PxxxxxxxxxxxxxxxxxxxPPPPPPPPPP", outage: span(1, 29), events: []Disturbance{fault(1)}},
		"samples fail":                    {n1: "PPP.........................x", outage: span(1, 29)},
		"failover":                        {n2: red, outage: span(3, 8), events: []Disturbance{loss(3, "n1")}},
		"no failover":                     {n2: red, outage: span(3, 29), events: []Disturbance{loss(3, "n1")}, want: []Rule{Survives}},
		"no failover, and none promised":  {n2: "GGGGx", outage: span(3, 29), events: []Disturbance{loss(3, "n1")}},
		"promise was withdrawn":           {n2: "PPxx", outage: span(3, 29), events: []Disturbance{loss(3, "n1")}},
		"promise is old":                  {n2: "P", outage: span(15, 40), events: []Disturbance{loss(15, "n1")}},
		"another node is lost":            {n2: red, outage: span(3, 29), events: []Disturbance{loss(3, "n3")}},
		"not at rest":                     {n2: red, outage: span(3, 29), events: []Disturbance{fault(1), loss(3, "n1")}},
		"at rest again":                   {n2: "PPPPPPPPPPPPPPPPx", outage: span(15, 40), events: []Disturbance{fault(1), loss(15, "n1")}, want: []Rule{Survives}},
		"further fault":                   {n2: red, outage: span(3, 29), events: []Disturbance{loss(3, "n1"), fault(5)}},
		"repair after the limit":          {n2: red, outage: span(3, 29), events: []Disturbance{loss(3, "n1"), fault(20)}, want: []Rule{Survives}},
		"flap":                            {n1: "PPxPP", want: []Rule{Steady}},
		"flap after a fault":              {n1: "PPxPP", events: []Disturbance{fault(1)}},
		"flap long after a fault":         {n1: "PPPPPPPPPPPPPPPxP", events: []Disturbance{fault(1)}, want: []Rule{Steady}},
		"flap during a long disturbance":  {n1: "PPPPPPPPPPPPPPPxP", events: []Disturbance{fault(2), {Span: span(1, 20)}}},
		"late detection, then the repair": {n1: "PPPPPPPPPPPPPPPxxxP", events: []Disturbance{fault(1), fault(17)}},
	} {
		h := History{Samples: append(status("n1", c.n1), status("n2", c.n2)...), Outages: []Outage{{c.outage, "web"}}, Disturbances: c.events}
		var got []Rule
		for _, v := range h.Check(limits).Violations {
			got = append(got, v.Rule)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: violates %v, want %v", name, got, c.want)
		}
	}
}

func TestSlowSamplesProveNothing(t *testing.T) {
	h := History{Samples: status("n1", "PPPPPPPPPPPPPP"), Outages: []Outage{{span(1, 13), "web"}}}
	h.Samples[13].To = at(14) // it may show the state after the outage
	if r := h.Check(limits); len(r.Violations) > 0 || r.Outages != 1 {
		t.Errorf("%v: %v", r, r.Violations)
	}
}

func TestToleratedFlaps(t *testing.T) {
	for letters, want := range map[string]int{"PxPxP": 0, "PxPxPxP": 1} {
		h := History{Samples: status("n1", letters)}
		if got := h.Check(Limits{Flaps: 2}).Violations; len(got) != want {
			t.Errorf("%s: %v", letters, got)
		}
	}
}

func TestResponses(t *testing.T) {
	var r Responses
	if got := r.Outages("web", at(5)); got != nil {
		t.Errorf("before the first response: %v", got)
	}
	for _, second := range []int{10, 11, 20, 21} {
		r.Answered(at(second))
	}
	if got, want := r.Outages("web", at(30)), []Outage{{span(11, 20), "web"}, {span(21, 30), "web"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
