package network

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
)

// witness runs a prober, and keeps what it has published.
type witness struct {
	*prober
	now       time.Duration
	published map[string]medium.ProbeResults
	rounds    int
	records   int
}

func newWitness() *witness {
	return &witness{prober: newProber(), now: time.Second, published: map[string]medium.ProbeResults{}}
}

func (w *witness) run(seconds int, up, failed medium.Probes) {
	for range seconds {
		for _, name := range w.due(w.now, func(string) bool { return true }) {
			w.record(roundResult{service: name, subject: w.services[name].subject, up: up, failed: failed})
			w.rounds++
		}
		inputs, _ := w.changes()
		for _, in := range inputs {
			w.published[in.(node.ProbedOutside).Service] = in.(node.ProbedOutside).ProbeResults
			w.records++
		}
		w.now += time.Second
	}
}

func (w *witness) lost(claim uint64) bool {
	sum := medium.ProbeResults{Claim: claim}
	sum.Add(w.published["web"])
	return sum.Lost() != 0
}

func TestProber(t *testing.T) {
	none, ping, check, both := medium.Probes{}, medium.Probes{Ping: 1}, medium.Probes{Check: 1}, medium.Probes{Ping: 1, Check: 1}
	w := newWitness()
	for _, step := range []struct {
		name       string
		claim      uint64
		rounds     int
		up, failed medium.Probes
		lost       bool
	}{
		{"a firewall between the servers", 1, 30, none, both, false},
		{"only pings pass", 1, 30, ping, check, false},
		{"all pass", 1, 1, both, none, false},
		{"pings are blocked, and the check passes", 1, 30, check, ping, false},
		{"two failures", 1, 2, ping, check, false},
		{"the third failure", 1, 1, ping, check, true},
		{"a new holder that is not probed yet", 2, 1, none, none, false},
		{"the baseline outlasts the move", 2, 3, none, both, true},
		{"one success", 2, 1, both, none, false},
	} {
		w.setSubjects(map[string]subject{"web": {holder: 2, claim: step.claim, every: probeEvery}})
		for end := w.rounds + step.rounds; w.rounds < end; {
			w.run(1, step.up, step.failed)
		}
		if w.lost(step.claim) != step.lost {
			t.Fatalf("%s: %+v", step.name, w.published["web"])
		}
	}
	w.run(10, none, both)
	w.setSubjects(map[string]subject{"web": {claim: 2}})
	w.run(1, none, none)
	if w.lost(2) {
		t.Error("a node that no longer probes still publishes results")
	}
}

func TestBaselineOutlastsARestart(t *testing.T) {
	w, ping := newWitness(), medium.Probes{Ping: 1}
	w.setSubjects(map[string]subject{"web": {holder: 2, claim: 1, every: probeEvery, proven: ping}})
	w.run(5, medium.Probes{}, ping)
	if !w.lost(1) {
		t.Errorf("%+v", w.published["web"])
	}
}

func TestProberOfManyServices(t *testing.T) {
	w := newWitness()
	place := func(s subject) {
		all := map[string]subject{}
		for k := range 1000 {
			all[fmt.Sprint("s", k)] = s
		}
		w.setSubjects(all)
	}
	place(subject{holder: 2, claim: 1, every: probeEvery})
	w.run(100, medium.Probes{Ping: 1}, medium.Probes{})
	if w.rounds != 100*roundsAtOnce || w.records != 1000 {
		t.Errorf("%d rounds and %d records in 100 s", w.rounds, w.records)
	}
	place(subject{}) // this node takes all over
	w.run(10, medium.Probes{}, medium.Probes{})
	if w.records != 1000 {
		t.Errorf("a failover has flooded %d records", w.records-1000)
	}
}

func TestFailuresDuringAStartDoNotCount(t *testing.T) {
	w, check := newWitness(), medium.Probes{Check: 1}
	w.setSubjects(map[string]subject{"web": {holder: 2, claim: 1, every: probeEvery, proven: check, starting: true}})
	w.run(20, medium.Probes{}, check)
	if w.lost(1) {
		t.Errorf("%+v, want no loss before the holder's check has passed", w.published["web"])
	}
}

func TestOrderOfProbes(t *testing.T) {
	p := newProber()
	for k := range 1000 {
		p.services[fmt.Sprintf("s%03d", k)] = &observed{subject: subject{holder: 2}, begunAt: time.Duration(1000-k/2) * time.Second}
	}
	p.services["s500"].suspect = true
	p.inFlight = maxInFlight - 4
	got := p.due(time.Hour, func(name string) bool { return name != "s999" })
	if want := []string{"s500", "s998", "s996", "s997"}; !slices.Equal(got, want) {
		t.Errorf("%v are probed, want %v", got, want)
	}
	if got := p.due(time.Hour, func(string) bool { return true }); got != nil {
		t.Errorf("%v are probed, want none beyond maxInFlight", got)
	}
}
